"""The package on three machines, set up as its examples say, with its units as they are. The tests build on each other.

Not here: the machines of the Terraform module (test_boot).
"""

import json
import secrets
from collections.abc import Iterator

import pytest

from machines import Machine, Site, new_site, run
from trading import trade

EXAMPLES = "/usr/share/doc/castle/examples"
SECRET, TOKEN = secrets.token_hex(32), secrets.token_hex(32)
Nodes = dict[int, Machine]
RECEIVER = """
import http.server, os
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/srv/received", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\\n")
        self.send_response(410 if os.path.exists("/srv/gone") else 204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 8089), Receiver).serve_forever()
"""


def admin_urls(members: list[int]) -> str:
    return ",".join(f"https://10.71.0.{member}:7081" for member in members)


def install(site: Site, node: int, members: list[int], state: str) -> Machine:
    machine = site.machine(f"10.71.0.{node}")
    machine.write("/etc/profile.d/castle.sh",
                  f"export CASTLE_ADMIN_URLS={admin_urls(members)} CASTLE_ADMIN_TOKEN_FILE=/etc/castle/admin.token\n"
                  "export CASTLE_CA=/etc/castle-admin-ca.pem\n")
    machine.start()
    peers = ",".join(f"{member}=10.71.0.{member}:9081" for member in members)
    machine.shell(f"""
        apt-get install -y --no-install-recommends /srv/castle.deb
        cd /etc/castle
        sed -e 's/^id = .*/id = {node}/; s/node1/node{node}/; s/^peers = .*/peers = {peers}/' \\
          -e 's/^# admin-listen = .*/admin-listen = {machine.address}:7081/; s/^# public-url/public-url/' \\
          -e 's/^# cluster-state = .*/cluster-state = {state}/' {EXAMPLES}/castle.conf >castle.conf
        (umask 077; echo {SECRET} >cluster.secret; echo {TOKEN} >admin.token; chown castle: cluster.secret admin.token)
        exctl genesis >genesis.json
        exnode config check castle.conf
        systemctl start castle""")
    return machine


def share_certificates(nodes: Nodes) -> None:
    certificates = "".join(machine.shell("cat /etc/castle/admin-tls.pem") + "\n" for machine in nodes.values())
    for machine in nodes.values():
        machine.shell(f"echo '{certificates}' >/etc/castle-admin-ca.pem")


def shown(machine: Machine, name: str) -> str:
    return machine.shell(f"systemctl show --value --property {name} castle")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with new_site(tmp_path_factory.mktemp("units")) as made:
        yield made


@pytest.fixture(scope="module")
def nodes(site: Site) -> Nodes:
    made = {node: install(site, node, [1, 2, 3], "new") for node in (1, 2, 3)}
    share_certificates(made)
    made[1].shell("exctl health --wait 120; exctl account create early")
    return made


def test_a_node_runs_confined(nodes: Nodes) -> None:
    """In a container systemd leaves out what it cannot set up, and the other tests would then prove less."""
    process = shown(nodes[1], "MainPID")
    status = nodes[1].shell(f"cat /proc/{process}/status")
    assert "CapBnd:\t0000000000000000" in status and "NoNewPrivs:\t1" in status
    # The container has filters of its own.
    filters = nodes[1].shell(f"grep -h Seccomp_filters /proc/{{1,{process}}}/status | cut -f2").split()
    assert int(filters[1]) > int(filters[0])
    assert nodes[1].shell(f"stat -c %U /proc/{process}") == "castle"
    assert nodes[1].shell(f"findmnt --task {process} -no VFS-OPTIONS /").startswith("ro,")
    assert "subset=pid" in nodes[1].shell(f"findmnt --task {process} -no OPTIONS /proc")


def test_reload_changes_settings_without_a_restart(nodes: Nodes) -> None:
    before = shown(nodes[1], "MainPID")
    nodes[1].shell("echo 'request-weight-per-minute = 7000' >>/etc/castle/castle.conf; systemctl reload castle")
    nodes[1].wait("journalctl -u castle | grep 'settings reloaded: request-weight-per-minute'")
    assert shown(nodes[1], "MainPID") == before


def test_an_access_log_has_a_place(nodes: Nodes) -> None:
    nodes[1].shell("sed -i 's/^# access-log/access-log/' /etc/castle/castle.conf; systemctl reload castle")
    nodes[1].wait("test -f /var/log/castle/access.log")


def test_a_node_comes_back_after_a_kill_and_after_a_reboot(nodes: Nodes) -> None:
    nodes[3].shell("systemctl kill --signal KILL castle")
    nodes[3].wait("systemctl show castle | grep -x NRestarts=1 && exctl health")
    nodes[3].stop()
    nodes[3].start()
    nodes[3].shell("exctl health --wait 120")


def test_a_node_with_a_wrong_setting_says_so_once_and_starts_when_it_is_mended(nodes: Nodes) -> None:
    nodes[3].shell("systemctl stop castle")
    assert shown(nodes[3], "Result") == "success"
    nodes[3].shell("echo 'priority = no' >>/etc/castle/castle.conf; systemctl start castle || true")
    nodes[3].wait("journalctl -u castle | grep 'castle.conf line .* is not a number'")
    # One that is to be tried again is "auto-restart".
    assert shown(nodes[3], "SubState") == "dead"
    nodes[3].shell("sed -i '$d' /etc/castle/castle.conf; systemctl start castle; exctl health --wait 120")


def test_a_node_whose_address_comes_late_is_tried_until_it_starts(nodes: Nodes) -> None:
    """It ends with the same code as for a wrong setting."""
    nodes[3].shell("systemctl stop castle")
    address = (f"{nodes[3].address}/16", "dev", "eth0")
    run("ip", "-n", nodes[3].name, "address", "delete", *address)
    nodes[3].shell("systemctl start castle")
    nodes[3].wait("test $(journalctl -u castle | grep -c 'Main process exited, code=exited, status=1/') -ge 2")
    run("ip", "-n", nodes[3].name, "address", "add", *address)
    nodes[3].shell("exctl health --wait 120")


def test_a_node_gets_the_variables_of_an_object_store(nodes: Nodes) -> None:
    nodes[3].write("/etc/castle/castle.env", "AWS_REGION=nowhere\n", 0o600)
    nodes[3].shell("systemctl restart castle; exctl health --wait 120")
    nodes[3].shell(f"grep -zx AWS_REGION=nowhere /proc/{shown(nodes[3], 'MainPID')}/environ")


def test_a_new_package_restarts_no_node(nodes: Nodes) -> None:
    before = shown(nodes[3], "MainPID")
    nodes[3].shell("dpkg --install /srv/castle.deb")
    assert shown(nodes[3], "MainPID") == before
    nodes[3].shell("exctl node drain 3; systemctl restart castle; exctl health --wait 120")


def test_the_backup_unit_saves_what_can_be_restored(nodes: Nodes) -> None:
    nodes[1].shell(f"""
        install -d -o castle /srv/backups
        install -m 600 -o castle {EXAMPLES}/backup.conf /etc/castle
        sed -i -e 's|^BACKUP_TO=.*|BACKUP_TO=/srv/backups|; s/10\\.0\\.0/10.71.0/g' /etc/castle/backup.conf
        systemctl enable --now castle-backup""")
    nodes[1].wait("exctl snapshot verify /srv/backups")
    nodes[1].shell("systemctl stop castle-backup; exctl snapshot restore /srv/backups --data-dir /srv/node9 --id 9")
    assert nodes[1].shell("systemctl show --value --property Result castle-backup") == "success"


def set_up(machine: Machine, user: str, example: str, name: str, role: str) -> None:
    """Copies a service's example settings, and gives it a token."""
    machine.shell(f"""
        apt-get install -y --no-install-recommends curl jq python3 openssl
        cd /etc/{user}
        sed 's/10\\.0\\.0/10.71.0/g' {EXAMPLES}/{example}.conf >{name}.conf
        exctl service create {name} --role {role} -o json | jq -r .token |
          install -m 600 -o {user} /dev/stdin {name}.token""")
    assert "Permission denied" in machine.attempt(f"runuser -u {user} -- cat /etc/castle/cluster.secret").stderr


def test_the_identity_unit_runs_only_an_adapted_copy(nodes: Nodes) -> None:
    set_up(nodes[1], "castle-identity", "identity", "identity", "identity")
    nodes[1].shell("systemctl enable --now castle-identity")
    nodes[1].wait("systemctl is-failed castle-identity")
    nodes[1].shell("cp /usr/lib/castle/kyc.py /etc/castle-identity; systemctl start castle-identity")
    nodes[1].wait("systemctl is-failed castle-identity && journalctl -u castle-identity | grep 'set PROVIDER'")
    nodes[1].shell("""
        sed -i 's/^PROVIDER.*/PROVIDER = Simulation()/' /etc/castle-identity/kyc.py
        systemctl start castle-identity""")
    # Only a node that has accepted the service's token calls a link invalid.
    nodes[1].wait("curl -s http://127.0.0.1:8088/verify?token=none | grep 'This link is invalid'")


def test_the_exporter_unit_resumes_after_a_kill_and_stays_down_after_an_error(nodes: Nodes) -> None:
    machine = nodes[1]
    set_up(machine, "castle-export", "export", "books", "reporting")
    machine.write("/srv/receiver.py", RECEIVER)
    machine.shell("""
        systemd-run python3 /srv/receiver.py
        cd /etc/castle-export
        sed -i 's|https://books.example.com|http://127.0.0.1:8089|' books.conf
        echo whsec_$(openssl rand -base64 32) | install -m 600 -o castle-export /dev/stdin books.secret
        exctl deposit early USDT 11 --id before
        systemctl enable --now castle-export@books""")
    machine.wait("grep -F '\"11.0' /srv/received && test -s /var/lib/castle-export/books/position")
    machine.shell("systemctl kill --signal KILL castle-export@books; exctl deposit early USDT 12 --id after")
    machine.wait("grep -F '\"12.0' /srv/received")
    machine.shell("touch /srv/gone; exctl deposit early USDT 13 --id last")
    machine.wait("systemctl is-failed castle-export@books")


def test_a_purge_stops_the_node_and_leaves_its_data(nodes: Nodes) -> None:
    nodes[2].shell("dpkg --purge castle; test -s /var/lib/castle/node2/identity; test -s /etc/castle/cluster.secret")
    assert shown(nodes[2], "MainPID") == "0"


def test_a_lost_machine_is_replaced(site: Site, nodes: Nodes) -> None:
    nodes.pop(2).stop()
    nodes[4] = install(site, 4, [1, 3, 4], "existing")
    share_certificates(nodes)
    nodes[4].shell("exctl member replace 2 --with 4 --wait 120; exctl health --wait 120; exctl verify")
    assert sorted(member["id"] for member in json.loads(nodes[4].shell("exctl member list -o json"))) == [1, 3, 4]
    nodes[4].shell(f"CASTLE_ADMIN_URLS={admin_urls([4])} exctl account show early")


def test_customers_log_in_and_trade(nodes: Nodes) -> None:
    trade(list(nodes.values()))
