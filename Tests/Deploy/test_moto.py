"""The life of the Terraform module in a pretended AWS: it is applied, grows and shrinks. The tests build on each other.

Not here: what the machines do with their user data (test_boot).
"""

import json
from collections.abc import Iterator
from typing import Any

import pytest

from applied import Module
from pretended import REGION, account

OF_A_NODE = ("aws_instance.node", "aws_ebs_volume.node", "aws_volume_attachment.node",
             "aws_lb_target_group_attachment.node", "aws_cloudwatch_metric_alarm.hangs")
# The list from which the other machines learn of it, and the readers' user data, which names the nodes, too.
NEW_LIST = {"aws_s3_object.members": "update", "aws_launch_template.reader[0]": "update",
            "aws_autoscaling_group.readers[0]": "update"}
# moto cannot renew the machines of a group, so later changes of the readers are only planned.
APPLIED = (*OF_A_NODE, "aws_lb_target_group_attachment.fix", "aws_s3_object.members")
# What moto does not give back as it was told, so that each plan wants to set it again.
FORGOTTEN = {
    "aws_instance": {"vpc_security_group_ids"},
    "aws_autoscaling_group": {"capacity_reservation_specification", "default_instance_warmup"},
    "aws_autoscaling_policy": {"enabled", "predictive_scaling_configuration"},
    "aws_vpc_security_group_egress_rule": {"description"},
    "aws_vpc_security_group_ingress_rule": {"description"},
}


@pytest.fixture(scope="module")
def module(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Module]:
    with account() as aws:
        made = Module(aws, tmp_path_factory.mktemp("moto"))
        made.apply()
        yield made


def actions(plan: dict[str, dict[str, Any]]) -> dict[str, str]:
    """What a plan does to each resource, but for what moto forgot."""
    found = {}
    for name, change in plan.items():
        if change["actions"] != ["update"]:
            found[name] = " ".join(change["actions"])
            continue
        keys = {key for key, value in change["before"].items() if change["after"].get(key) != value}
        for key in keys - FORGOTTEN.get(name.partition(".")[0], set()):
            print(f"{name}: {key} was {change['before'][key]!r:.200}, becomes {change['after'].get(key)!r:.200}")
            found[name] = "update"
    return found


def fix_targets(node: str, action: str) -> dict[str, str]:
    return {f'aws_lb_target_group_attachment.fix["{port}-{node}"]': action for port in ("fix", "fix-market")}


def zones(module: Module) -> dict[str, str]:
    """The letter of the zone of each node that runs, as the account tells it."""
    lines = module.aws.aws(
        "ec2", "describe-instances", "--filters", "Name=instance-state-name,Values=running",
        "Name=tag:Name,Values=castle-?",
        "--query", "Reservations[].Instances[].[Tags[?Key=='Name'].Value | [0], Placement.AvailabilityZone]")
    return dict(line.split() for line in lines.replace("castle-", "").replace(REGION, "").splitlines())


def test_three_nodes_stand_in_three_zones_and_a_second_plan_is_empty(module: Module) -> None:
    assert zones(module) == {"1": "a", "2": "b", "3": "c"}
    assert actions(module.plan()) == {}


def test_a_fourth_node_touches_no_other_and_founds_nothing(module: Module) -> None:
    module.variables["nodes"]["4"] = "b"
    new = {f'{name}["4"]': "create" for name in OF_A_NODE}
    assert actions(module.plan()) == new | fix_targets("4", "create") | NEW_LIST
    module.apply(*APPLIED)
    assert zones(module) == {"1": "a", "2": "b", "3": "c", "4": "b"}
    assert "\nSTATE='existing'\n" in module.made("aws_instance")["4"]["user_data"]


def test_a_node_that_goes_takes_only_its_own_along(module: Module) -> None:
    del module.variables["nodes"]["2"]
    with pytest.raises(AssertionError, match="Instance cannot be destroyed"):
        module.plan()
    module.terraform("state rm", 'module.castle.aws_ebs_volume.node["2"]')
    gone = {f'{name}["2"]': "delete" for name in OF_A_NODE if name != "aws_ebs_volume.node"}
    assert actions(module.plan()) == gone | fix_targets("2", "delete") | NEW_LIST
    module.apply(*APPLIED)
    assert zones(module) == {"1": "a", "3": "c", "4": "b"}


def test_old_history_never_expires_and_no_plan_takes_it_away(module: Module, monkeypatch: pytest.MonkeyPatch) -> None:
    bucket = module.made("aws_s3_bucket")[0]["bucket"]
    assert bucket.startswith("castle-history-")
    assert module.aws.aws("s3api", "get-bucket-versioning", "--bucket", bucket, "--query", "Status") == "Enabled"
    with pytest.raises(AssertionError, match="NoSuchLifecycleConfiguration"):
        module.aws.aws("s3api", "get-bucket-lifecycle-configuration", "--bucket", bucket)
    monkeypatch.setitem(module.variables, "history_days", 0)
    with pytest.raises(AssertionError, match="Instance cannot be destroyed"):
        module.plan()


def test_no_lifecycle_rule_expires_a_backup_that_exctl_has_kept(module: Module) -> None:
    bucket = json.loads(module.terraform("output", "-json", "castle"))["backups"]
    rules = module.aws.aws("s3api", "get-bucket-lifecycle-configuration", "--bucket", bucket, "--query",
                           "Rules[].[Expiration.Days, NoncurrentVersionExpiration.NoncurrentDays]")
    assert rules.split() == ["None", "1"]


def test_no_state_holds_a_secret(module: Module) -> None:
    states = {file: file.read_text() for file in module.folder.rglob("terraform.tfstate*")}
    assert {file.parent.name for file in states} == {"aws", "secrets"}
    for name in ("cluster", "admin"):
        secret = module.aws.aws(
            "ssm", "get-parameter", "--with-decryption", "--name", f"/castle/{name}", "--query", "Parameter.Value")
        assert len(secret) == 64
        assert [file for file, text in states.items() if secret in text] == []
