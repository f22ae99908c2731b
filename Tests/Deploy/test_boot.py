"""Machines run the user data that the Terraform module gave a pretended AWS. The tests build on each other.

Real are the package, systemd, the volumes' file systems, and Debian's awscli, which is led to moto with invented keys.
The two agents of AWS would ask the machine's metadata service: empty packages take their place.
"""

import base64
import json
import os
import ssl
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from applied import Module
from machines import HOST, Machine, Site, new_site, take_address
from pretended import REGION, account
from trading import trade

AWS = """#!/bin/sh
export AWS_ACCESS_KEY_ID=nobody AWS_SECRET_ACCESS_KEY=nothing AWS_SESSION_TOKEN=none AWS_EC2_METADATA_DISABLED=true
exec /usr/bin/aws --endpoint-url {} "$@"
"""
ENVIRONMENT = """[Manager]
DefaultEnvironment=AWS_ENDPOINT_URL={} AWS_EC2_METADATA_DISABLED=true
DefaultEnvironment=AWS_ACCESS_KEY_ID=nobody AWS_SECRET_ACCESS_KEY=nothing
"""
CURL = r"""#!/bin/bash
set -e
[[ ${*: -1} == https://*.amazonaws.com/*.deb ]] || exec /usr/bin/curl "$@"
name=$(basename "${@: -1}" .deb)
cd "$(mktemp -d)"
chmod 755 .
mkdir -p DEBIAN "opt/aws/$name"/{bin,etc}
ln -s /bin/true "opt/aws/$name/bin/$name-ctl"
printf '%s\n' "Package: $name" "Version: 1" "Architecture: all" "Maintainer: none" "Description: none" >DEBIAN/control
until [[ $1 == --output ]]; do shift; done
dpkg-deb --build . "$2"
"""
# In a container systemd passes over the devices of /etc/fstab. This mounts them as early as it would.
FSTAB = "[Service]\nExecStartPost=/bin/mount --all\n"
# The rest of the module takes minutes, and no machine needs it (test_moto).
NEEDED = ("aws_instance.node", "aws_launch_template.reader", "aws_s3_object.members",
          "aws_s3_bucket_object_lock_configuration.backups", "aws_iam_role_policy.restore_from")
HEADERS = "Authorization: Bearer $(token)\nX-Scope: castle"
SETTINGS = {"trace-url": "http://127.0.0.1:1", "trace-headers-file": "/etc/castle/secrets/trace.headers"}


class Cloud:
    """Does what EC2 would: gives a machine its address, its volume and its user data."""

    def __init__(self, module: Module, site: Site) -> None:
        self.module, self.site = module, site
        self.volumes: dict[str, str] = {}
        self.nodes: dict[str, Machine] = {}

    def launch(self, name: str, address: str, user_data: str, *options: str) -> Machine:
        machine = self.nodes[name] = self.site.machine(address, *options)
        url = self.module.aws.url
        machine.write("/usr/local/bin/aws", AWS.format(url), 0o755)
        machine.write("/usr/local/bin/curl", CURL, 0o755)
        machine.write("/etc/systemd/system.conf.d/aws.conf", ENVIRONMENT.format(url))
        machine.write("/etc/systemd/system/systemd-remount-fs.service.d/fstab.conf", FSTAB)
        machine.write("/srv/user-data", user_data, 0o700)
        machine.start()
        return machine

    def launch_node(self, node: str) -> Machine:
        instance, volume = self.module.made("aws_instance")[node], self.module.made("aws_ebs_volume")[node]["id"]
        if node not in self.volumes:
            self.volumes[node] = self.site.volume()
        device = f"/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_{volume.replace('-', '')}"
        return self.launch(node, instance["private_ip"], instance["user_data"], f"--bind={self.volumes[node]}:{device}")

    def trust(self) -> ssl.SSLContext:
        return ssl.create_default_context(cadata=self.nodes["1"].shell("cat /etc/castle/issuer.pem"))


def boot(machine: Machine) -> None:
    """As cloud-init does it: in a service, without a terminal or a login."""
    machine.shell("systemd-run --wait --collect --property KillMode=process /srv/user-data")


@pytest.fixture(scope="module")
def cloud(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cloud]:
    take_address()
    folder = tmp_path_factory.mktemp("boot")
    with account(HOST) as aws, new_site(folder) as site:
        aws.aws("ssm", "put-parameter", "--type", "SecureString", "--name", "/castle/trace.headers", "--value", HEADERS)
        module = Module(aws, folder, package=os.environ["CASTLE_DEB"], settings=SETTINGS, branding="branding")
        (module.folder / "branding").mkdir()
        (module.folder / "branding" / "branding.conf").write_text("name = Harbour\n")
        made = Cloud(module, site)
        made.module.apply(*NEEDED)
        yield made


def test_three_machines_found_an_exchange_on_their_volumes(cloud: Cloud) -> None:
    machines = [cloud.launch_node(node) for node in "123"]
    with ThreadPoolExecutor(3) as threads:
        list(threads.map(boot, machines))
    for machine in machines:
        machine.shell("mountpoint /var/lib/castle; grep -x 'cluster-state = existing' /etc/castle/castle.conf")
        # The agent sends this file.
        machine.wait("grep exnode /var/log/syslog")
    machines[0].shell("exctl health; exctl account create early")


def test_what_the_timers_start_does_its_work(cloud: Cloud) -> None:
    machine, aws = cloud.nodes["1"], cloud.module.aws
    before = machine.shell("cat /etc/castle/tls.pem")
    for name in ("report", "certificate", "members"):
        machine.shell(f"systemctl is-active castle-{name}.timer; systemctl start castle-{name}.service")
    assert machine.shell("cat /etc/castle/tls.pem") != before
    machine.shell("systemctl is-active castle-backup")
    # Another node may be the one that saves.
    machine.wait("aws cloudwatch list-metrics --namespace Castle | grep Backups")
    names = aws.aws("cloudwatch", "list-metrics", "--namespace", "Castle", "--query", "Metrics[].MetricName")
    assert {"Leader", "FreeBytes", "Trouble"} <= set(names.split())
    machine.shell('aws s3 cp --recursive "$BACKUPS" /srv/backup; exctl snapshot verify /srv/backup')


def named(machine: Machine, name: str) -> str:
    """Returns a command that succeeds if the node's site has this name."""
    return f"curl -fsS --cacert $CASTLE_CA https://{machine.address}:8081/ | grep -F '<title>{name}'"


def test_the_branding_and_the_backup_schedule_reach_a_running_machine(cloud: Cloud) -> None:
    machine = cloud.nodes["1"]
    machine.shell(named(machine, "Harbour"))
    (cloud.module.folder / "branding" / "branding.conf").write_text("name = Haven\naccent = green\n")
    cloud.module.variables["snapshot_days"] = 7
    cloud.module.apply("aws_s3_object.branding", "aws_s3_object.members")
    machine.wait("systemctl start castle-branding; grep Haven /etc/castle/branding/branding.conf")
    machine.shell("systemctl restart castle; exctl health --wait 120; " + named(machine, "Haven"))
    machine.wait("systemctl start castle-members; systemctl status --full castle-backup | grep 'every 7d --keep 37d'")
    # Unlike S3, moto cannot change the lock of a bucket that has objects.
    del cloud.module.variables["snapshot_days"]


def check_history(cloud: Cloud, machine: Machine) -> None:
    """The node knows its bucket and its region."""
    bucket = cloud.module.made("aws_s3_bucket")[0]["bucket"]
    machine.shell(f"grep -x 'history-archive = s3://{bucket}/history' /etc/castle/castle.conf")
    process = machine.shell("systemctl show --value --property MainPID castle")
    told = dict(line.split("=", 1) for line in machine.shell(f"tr '\\0' '\\n' </proc/{process}/environ").splitlines())
    assert (told["AWS_ENDPOINT_URL"], told["AWS_REGION"]) == (cloud.module.aws.url, REGION)


def test_a_node_is_configured_for_its_old_history(cloud: Cloud) -> None:
    check_history(cloud, cloud.nodes["1"])


def test_a_node_outlives_a_second_run_and_a_reboot(cloud: Cloud) -> None:
    machine = cloud.nodes["3"]
    boot(machine)
    machine.stop()
    machine.start()
    machine.shell("mountpoint /var/lib/castle; exctl health --wait 120")


def test_a_new_system_keeps_what_is_on_the_volume(cloud: Cloud) -> None:
    cloud.nodes["3"].shell("touch /var/lib/castle/kept")
    cloud.nodes["3"].stop()
    boot(cloud.launch_node("3"))
    cloud.nodes["3"].shell("test -f /var/lib/castle/kept; exctl health --wait 120")


def test_a_lost_machine_is_replaced(cloud: Cloud) -> None:
    cloud.nodes.pop("2").stop()
    cloud.module.variables["nodes"]["4"] = "b"
    cloud.module.apply(*NEEDED)
    boot(cloud.launch_node("4"))
    cloud.nodes["1"].shell("exctl member replace 2 --with 4 --wait 600")
    members = json.loads(cloud.nodes["4"].shell("exctl member list -o json"))
    assert sorted(member["id"] for member in members) == [1, 3, 4]
    del cloud.module.variables["nodes"]["2"]
    cloud.module.apply("aws_s3_object.members")
    for machine in cloud.nodes.values():
        machine.wait("systemctl start castle-members; grep '^peers = 1=[^,]*,3=[^,]*,4=' /etc/castle/castle.conf")
        # upgrade.sh asks this of old and new nodes alike.
        machine.shell("systemctl restart castle; exctl health --wait 120; exctl verify; exctl account show early")


def published(machine: Machine, text: str) -> str:
    """Returns a command that succeeds if the node's summary of the proof of liabilities contains the text."""
    return f"curl -fsS --cacert $CASTLE_CA https://{machine.address}:8081/castle/v1/reserves | grep -F '{text}'"


def test_every_node_serves_a_proof_that_one_has_uploaded(cloud: Cloud) -> None:
    for amount in (5, 7):
        cloud.nodes["1"].shell(f"""
            exctl deposit early BTC {amount} --id proof{amount}
            cd /var/lib/castle
            exctl reserves build --file new.proof --scratch .
            aws s3 cp new.proof "$FILES/reserves/reserves.proof"
            rm new.proof""")
        for machine in cloud.nodes.values():
            machine.shell("systemctl is-active castle-reserves.timer")
            machine.wait("systemctl start castle-reserves; " + published(machine, f'"{5 if amount == 5 else 12}.0000'))
            assert machine.shell("stat -c %a /var/lib/castle/reserves/reserves.proof") == "600"


def test_a_secret_changes_only_on_request(cloud: Cloud) -> None:
    machine, file = cloud.nodes["1"], SETTINGS["trace-headers-file"]
    parameter = ("ssm", "put-parameter", "--overwrite", "--type", "SecureString", "--name", "/castle/trace.headers")
    cloud.module.aws.aws(*parameter, "--value", "X-Scope: new")
    assert machine.shell(f"/usr/local/lib/castle/secrets.sh; cat {file}") == HEADERS
    assert machine.shell(f"/usr/local/lib/castle/secrets.sh trace.headers >/dev/null; cat {file}") == "X-Scope: new"
    assert "uses no secret 'typo'" in machine.attempt("/usr/local/lib/castle/secrets.sh typo").stderr
    cloud.module.aws.aws(*parameter, "--value", HEADERS)


def test_a_reader_joins_by_itself(cloud: Cloud) -> None:
    user_data = base64.b64decode(cloud.module.made("aws_launch_template")[0]["user_data"]).decode()
    reader = cloud.launch("reader", "10.71.128.77", user_data)
    boot(reader)
    reader.wait(f'curl --fail --cacert "$CASTLE_CA" https://{reader.address}:7081/health/ready')
    check_history(cloud, reader)
    reader.shell(named(reader, "Haven"))
    reader.shell(published(reader, '"12.0000'))
    assert reader.shell(f"cat {SETTINGS['trace-headers-file']}") == HEADERS
    for port in (9000, 9001):
        reader.shell(f"openssl s_client -verify_return_error -CAfile $CASTLE_CA {reader.address}:{port}")


def test_customers_log_in_and_trade(cloud: Cloud) -> None:
    trade(list(cloud.nodes.values()), cloud.trust())


def test_a_backup_is_restored_to_three_new_nodes(cloud: Cloud) -> None:
    restore = ('export AWS_ACCESS_KEY_ID=restorer AWS_SECRET_ACCESS_KEY=nothing AWS_EC2_METADATA_DISABLED=true '
               f'AWS_ENDPOINT_URL={cloud.module.aws.url}; /usr/local/lib/castle/restore.sh "$BACKUPS" --closed '
               '--successor')
    first = cloud.nodes["1"]
    assert "running and empty" in first.attempt(restore).stderr
    first.shell("exctl account create last")
    committed = max(status["commitIndex"] for status in json.loads(first.shell("exctl status -o json")))
    first.wait(f"curl -fsS --cacert $CASTLE_CA https://{first.address}:7081/metrics |"
               f" awk '$1 == \"castle_archived_index\" && $2 >= {committed}' | grep .")
    while cloud.nodes:
        cloud.nodes.popitem()[1].stop()

    cloud.module.terraform("state rm", "module.castle.aws_ebs_volume.node")
    cloud.module.variables["nodes"] = {"5": "a", "6": "b", "7": "c"}
    lock = cloud.module.made("aws_s3_bucket_object_lock_configuration")[None]
    cloud.module.variables["restore_from"] = lock["bucket"]
    cloud.module.apply(*NEEDED)
    machines = [cloud.launch_node(node) for node in "567"]
    with ThreadPoolExecutor(3) as threads:
        list(threads.map(boot, machines))
    assert "run this on node 5" in machines[1].attempt(restore).stderr
    machines[0].shell(restore)
    members = json.loads(machines[2].shell("exctl member list -o json"))
    assert [(member["id"], member["standing"]) for member in members] == [(5, "voter"), (6, "voter"), (7, "voter")]
    machines[2].shell("exctl verify; exctl account show last; exctl restore confirm access; exctl restore open")
    # The restored exchange is backed up again.
    machines[0].wait(f"curl -fsS --cacert $CASTLE_CA https://{machines[0].address}:7081/metrics |"
                     " awk '$1 == \"castle_archived_index\" && $2 > 0' | grep .")
