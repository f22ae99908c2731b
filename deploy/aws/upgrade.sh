#!/usr/bin/env bash
# upgrade.sh: installs the package and scripts that `terraform apply` uploaded, one node after another, the leader last.
#
# A node hands over and gets no customers before it stops, and the next one follows only when it serves again. The first
# that does not ends this, with the others untouched: look at it (docs/operating/upgrades.md), then run this again.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
command -v jq >/dev/null || { echo "upgrade: jq is missing" >&2 && exit 1; }
castle=$(terraform output -json castle)
read_output() { jq -r "$1" <<<"$castle"; }
AWS_DEFAULT_REGION=$(read_output .upgrade.region)
export AWS_DEFAULT_REGION
mapfile -t groups < <(read_output '.upgrade.target_groups[]')

on_node() { # on_node ID COMMAND: runs it as root, by Systems Manager, and prints what it said
  local machine command result
  local -a told
  machine=$(read_output ".instances[\"$1\"]")
  command=$(aws ssm send-command --instance-ids "$machine" --document-name AWS-RunShellScript --timeout-seconds 600 \
    --parameters "$(jq -n --arg line "set -e; . /etc/profile.d/castle.sh; $2" '{commands: [$line]}')" \
    --query Command.CommandId --output text)
  # It is not known at once, and takes as long as the machine needs.
  told=(aws ssm get-command-invocation --command-id "$command" --instance-id "$machine" --output json)
  until result=$("${told[@]}" 2>/dev/null) &&
    ! grep -qE '"Status": "(Pending|InProgress|Delayed)"' <<<"$result"; do sleep 2; done
  jq -r '.StandardOutputContent' <<<"$result"
  [[ $(jq -r .Status <<<"$result") == Success ]] || { jq -r '.StandardErrorContent' <<<"$result" >&2 && return 1; }
}

balancers() { # balancers ID register|deregister: and waits until it has happened
  local group machine wait=target-in-service
  machine=$(read_output ".instances[\"$1\"]")
  [[ $2 == register ]] || wait=target-deregistered
  for group in "${groups[@]}"; do aws elbv2 "$2-targets" --target-group-arn "$group" --targets "Id=$machine"; done
  for group in "${groups[@]}"; do aws elbv2 wait "$wait" --target-group-arn "$group" --targets "Id=$machine"; done
}

mapfile -t ids < <(read_output '.instances | keys[]')
on_node "${ids[0]}" "exctl health && exctl verify"
leader=$(on_node "${ids[0]}" "exctl leader -o json" | jq .id)
file=$(read_output .upgrade.package)
install="aws s3 cp --only-show-errors s3://$(read_output .upgrade.files)/$file /tmp/$file
  echo '$(read_output .upgrade.sha256)  /tmp/$file' | sha256sum --check --quiet
  DEBIAN_FRONTEND=noninteractive apt-get install -y -q /tmp/$file >/dev/null
  aws s3 cp --only-show-errors --recursive s3://$(read_output .upgrade.files)/node/ /usr/local/lib/castle/
  chmod 755 /usr/local/lib/castle/*.sh
  /usr/local/lib/castle/certificate.sh
  /usr/local/lib/castle/services.sh
  systemctl restart castle
  exctl health --wait 120"
for id in $(printf '%s\n' "${ids[@]}" | grep -vx "$leader") "$leader"; do
  echo "node $id: $file"
  # A single node has no other node to send its customers to.
  ((${#ids[@]} == 1)) || on_node "$id" "exctl node drain $id"
  balancers "$id" deregister
  on_node "$id" "$install"
  balancers "$id" register
done
# Nodes of release 0.6 without a domain had no TLS, so the tools can switch only now.
secure="if grep -q =http:// /etc/castle/node.env; then
  sed -i 's|http://|https://|g; \$a CASTLE_CA=/etc/castle/issuer.pem' /etc/castle/node.env
  sed 's/^/export /' /etc/castle/node.env >/etc/profile.d/castle.sh
  systemctl restart castle-backup
fi"
for id in "${ids[@]}"; do on_node "$id" "$secure"; done
on_node "${ids[0]}" "exctl verify"
