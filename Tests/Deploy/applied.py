"""The Terraform module, applied to a pretended AWS in the order that docs/operating/aws.md gives."""

import json
from pathlib import Path
from typing import Any

from pretended import REGION, Account, copy, terraform

DOMAIN = "castle.example"
# A bucket's name cannot stand in front of an address, and a call that moto lacks gets no better by repetition.
# S3 Control always puts the account in front of a name, which nobody resolves here: moto is its own proxy for that.
PROVIDER = """provider "aws" {{
  s3_use_path_style       = true
  skip_metadata_api_check = true
  max_retries             = 2
  http_proxy              = "{0}"
  https_proxy             = "{0}"
  endpoints {{
    s3control = "http://s3-control.invalid"
  }}
}}
"""


class Module:
    """A copy of deploy/aws whose secrets are applied. `variables` are those of its next plan."""

    def __init__(self, aws: Account, folder: Path, **variables: Any) -> None:
        self.aws, self.folder = aws, copy(folder)
        zone = aws.aws("route53", "create-hosted-zone", "--name", DOMAIN, "--caller-reference", "once",
                       "--query", "HostedZone.Id").rpartition("/")[2]
        # moto has no image of Debian.
        image = aws.aws("ec2", "describe-images", "--owners", "amazon", "--query", "Images[0].ImageId")
        self.variables = {
            "region": REGION, "package": "castle_0.0.0_amd64.deb", "domain": {"zone_id": zone, "name": DOMAIN},
            "nodes": {"1": "a", "2": "b", "3": "c"}, "readers": {"min": 1, "max": 2}, "history_days": 30,
            "fix": True, "reserves": True, "ami_id": image, **variables}
        for root in (self.folder / "secrets", self.folder):
            (root / "override.tf").write_text(PROVIDER.format(aws.url))
            terraform(root, "init", env=aws.env)
        terraform(self.folder / "secrets", "apply", "-auto-approve", f"-var=region={REGION}", env=aws.env)

    def terraform(self, *words: str) -> str:
        (self.folder / "terraform.tfvars.json").write_text(json.dumps(self.variables))
        return terraform(self.folder, *words, env=self.aws.env)

    def plan(self) -> dict[str, dict[str, Any]]:
        """Each change that is due, by the name of its resource in the module."""
        self.terraform("plan", "-input=false", "-out=plan")
        changes = json.loads(self.terraform("show", "-json", "plan"))["resource_changes"]
        return {one["address"].removeprefix("module.castle."): one["change"]
                for one in changes if one["change"]["actions"] not in (["no-op"], ["read"])}

    def apply(self, *only: str) -> None:
        """Applies all, or the resources named and what they need. Many at a time, as most of them only wait."""
        targets = [f"-target=module.castle.{name}" for name in only]
        self.terraform("apply", "-input=false", "-auto-approve", "-parallelism=30", *targets)

    def made(self, kind: str) -> dict[str | int | None, dict[str, Any]]:
        """The attributes of the resources of one type, by their keys."""
        resources = json.loads((self.folder / "terraform.tfstate").read_text())["resources"]
        return {one.get("index_key"): one["attributes"]
                for resource in resources if resource["type"] == kind for one in resource["instances"]}
