# boot.sh: makes a new machine a node (user data; the module puts the settings above this line). May run again.
#
# Not here: what goes on afterwards (the other scripts beside this file, which services.sh schedules).
set -euo pipefail
exec > >(logger --tag castle-boot --stderr) 2>&1
export AWS_DEFAULT_REGION=$REGION DEBIAN_FRONTEND=noninteractive HOME=/root

# -- a shell by Session Manager first, so that whatever fails below can be looked at

architecture=$(dpkg --print-architecture)
from_aws() { # from_aws URL: installs a package that Debian does not have
  local file
  file=/tmp/$(basename "$1")
  curl --fail --silent --show-error --retry 10 --retry-connrefused --output "$file" "$1"
  apt-get install -y -q "$file"
}
apt-get update -q
apt-get install -y -q curl
dpkg -s amazon-ssm-agent >/dev/null 2>&1 ||
  from_aws "https://s3.$REGION.amazonaws.com/amazon-ssm-$REGION/latest/debian_$architecture/amazon-ssm-agent.deb"
apt-get install -y -q awscli jq openssl rsyslog

# -- a reader has no volume of its own, and learns its address here

is_reader=
if [[ -z $VOLUME ]]; then
  is_reader=yes
  ADDRESS=$(hostname -I | cut -d' ' -f1)
  ID=reader-$ADDRESS
  ADMINS=https://$ADDRESS:7081,$ADMINS
fi

# -- the volume: it comes after the machine has started, and is formatted only if it holds no file system

# A new encrypted volume can read as random data, so this looks for signatures instead of zeros.
format_if_new() { # format_if_new DEVICE
  local found status=0
  found=$(blkid --probe --output export "$1") || status=$?
  grep -qx TYPE=ext4 <<<"$found" && return
  # Status 2 means no signature. Random data often passes for an Atari partition table, which has no magic number.
  if ((status != 0 && status != 2)) || grep -qE '^TYPE=|^PTTYPE=(dos|gpt|PMBR)$' <<<"$found"; then
    echo "$1 is not an ext4 or blank volume (blkid: ${found//$'\n'/ }, status $status); attach the right volume"
    return 1
  fi
  # blkid also returns 2 for an unreadable device, and for ext4 with a corrupt primary superblock.
  head --bytes=4M "$1" >/dev/null || return
  if dumpe2fs -h -o superblock=32768 -o blocksize=4096 "$1" 2>/dev/null | grep -q '^Filesystem UUID'; then
    echo "$1 holds ext4 with a corrupt superblock; repair it with e2fsck, or replace the node under a new id"
    return 1
  fi
  mkfs.ext4 -q -F -m 0 "$1"
}

mount_volume() {
  local device second
  device=/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_${VOLUME/-/}
  for ((second = 0; second < 600; second++)); do
    [[ -b $device ]] && break
    sleep 1
  done
  [[ -b $device ]] || { echo "timed out waiting for volume $VOLUME to be attached" && exit 1; }
  format_if_new "$device"
  grep -q " /var/lib/castle " /etc/fstab || echo "$device /var/lib/castle ext4 noatime,nofail 0 2" >>/etc/fstab
  mountpoint -q /var/lib/castle || mount /var/lib/castle
}
mkdir -p /var/lib/castle
[[ -n $is_reader ]] || mount_volume

# -- the package

mkdir -p /etc/castle /usr/local/lib/castle
aws s3 cp --only-show-errors "$FILES/$PACKAGE" "/tmp/$PACKAGE"
echo "$SHA256  /tmp/$PACKAGE" | sha256sum --check --quiet
apt-get install -y -q "/tmp/$PACKAGE"
aws s3 cp --only-show-errors --recursive "$FILES/node/" /usr/local/lib/castle/
chmod 755 /usr/local/lib/castle/*.sh
chown castle:castle /var/lib/castle
chmod 700 /var/lib/castle

# -- secrets, certificate, settings

cat >/etc/castle/node.env <<END
NAME=$NAME
ID=$ID
ADDRESS=$ADDRESS
FILES=$FILES
BACKUPS=$BACKUPS
AWS_DEFAULT_REGION=$REGION
CASTLE_ADMIN_URLS=$ADMINS
CASTLE_ADMIN_TOKEN_FILE=/etc/castle/admin.token
CASTLE_CA=/etc/castle/issuer.pem
END
# The node reaches the history bucket with the instance role.
[[ -z $HISTORY ]] || echo "AWS_REGION=$REGION" >/etc/castle/castle.env
# For whoever opens a shell.
sed 's/^/export /' /etc/castle/node.env >/etc/profile.d/castle.sh
if [[ ! -s /etc/castle/castle.conf ]]; then
  if [[ -s /usr/local/lib/castle/genesis.json ]]; then
    cp /usr/local/lib/castle/genesis.json /etc/castle/genesis.json
  else
    exctl genesis | sed "s/castle-demo/$NAME/" >/etc/castle/genesis.json
  fi
  {
    printf '%s\n' "$CONFIGURATION" "cluster-state = $STATE" "data-dir = /var/lib/castle/node$ID" \
      "peer-listen = $ADDRESS:9081" "admin-listen = $ADDRESS:7081"
    [[ -n $is_reader ]] || printf '%s\n' "id = $ID" "zone = $ZONE"
  } >/etc/castle/castle.conf
fi
/usr/local/lib/castle/secrets.sh
/usr/local/lib/castle/certificate.sh

/usr/local/lib/castle/services.sh
# A new read replica must have the proof and the branding before it serves customers.
systemctl start castle-reserves
systemctl start castle-branding || echo "cannot download the branding; its timer will try again"

# -- the node; once its exchange lives, it founds no other one, whatever disks are lost

systemctl enable castle
systemctl restart castle
if grep -q '^cluster-state = new$' /etc/castle/castle.conf; then
  set -a && . /etc/castle/node.env && set +a
  exctl health --wait 3600
  sed -i 's/^cluster-state = new$/cluster-state = existing/' /etc/castle/castle.conf
fi

# -- the system's log, with the node's, goes to CloudWatch; last, as the exchange does not need it

store=https://amazoncloudwatch-agent-$REGION.s3.$REGION.amazonaws.com
dpkg -s amazon-cloudwatch-agent >/dev/null 2>&1 ||
  from_aws "$store/debian/$architecture/latest/amazon-cloudwatch-agent.deb"
cat >/opt/aws/amazon-cloudwatch-agent/etc/castle.json <<END
{"logs": {"logs_collected": {"files": {"collect_list": [
  {"file_path": "/var/log/syslog", "log_group_name": "/$NAME/nodes", "log_stream_name": "node-$ID"}]}}}}
END
/opt/aws/amazon-cloudwatch-agent/bin/amazon-cloudwatch-agent-ctl -a fetch-config -m ec2 -s \
  -c file:/opt/aws/amazon-cloudwatch-agent/etc/castle.json
echo "node $ID is set up"
