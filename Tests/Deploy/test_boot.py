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
          "aws_s3_bucket_object_lock_configuration.backups")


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
        made = Cloud(Module(aws, folder, package=os.environ["CASTLE_DEB"]), site)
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


def test_an_upgrade_replaces_the_backup_timer_of_release_0_3(cloud: Cloud) -> None:
    machine = cloud.nodes["2"]
    machine.shell(r"""
        systemctl disable --now castle-backup
        cd /etc/systemd/system
        printf '[Service]\nType=oneshot\nExecStart=/bin/true\n' >castle-backup.service
        printf '[Timer]\nOnCalendar=*:0/10\n[Install]\nWantedBy=timers.target\n' >castle-backup.timer
        systemctl daemon-reload
        systemctl enable --now castle-backup.timer
        /usr/local/lib/castle/services.sh
        systemctl is-active castle-backup
        systemctl is-enabled castle-backup""")
    assert "castle-backup" not in machine.shell("systemctl list-timers --all")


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


def test_a_reader_joins_by_itself(cloud: Cloud) -> None:
    user_data = base64.b64decode(cloud.module.made("aws_launch_template")[0]["user_data"]).decode()
    reader = cloud.launch("reader", "10.71.128.77", user_data)
    boot(reader)
    reader.wait(f'curl --fail --cacert "$CASTLE_CA" https://{reader.address}:7081/health/ready')
    check_history(cloud, reader)


def test_customers_log_in_and_trade(cloud: Cloud) -> None:
    trade(list(cloud.nodes.values()), cloud.trust())
