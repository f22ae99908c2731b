#!/usr/bin/env bash
# secrets.sh [KEY ...]: copies the parameters /NAME/KEY to the files that castle.conf names. Runs at the first boot.
#
# An existing file is replaced only if its key is given, so that a changed parameter cannot surprise a running node.
set -euo pipefail
cd /etc/castle
. ./node.env
export AWS_DEFAULT_REGION
install -d -m 755 secrets
umask 077

declare -A files=([cluster]=cluster.secret [admin]=admin.token)
! grep -q '^[^#]*/etc/castle/mail\.password' castle.conf || files[mail]=mail.password
while read -r key; do
  files[$key]+=" secrets/$key"
done < <(sed -nE 's|^[^#]*=[ "]*/etc/castle/secrets/([[:alnum:]_.-]+).*|\1|p' castle.conf)

for key in "$@"; do
  [[ -n ${files[$key]:-} ]] || { echo "castle.conf uses no secret '$key'; it uses: ${!files[*]}" >&2 && exit 1; }
done
for key in "${!files[@]}"; do
  for file in ${files[$key]}; do
    [[ ! -s $file || " $* " == *" $key "* ]] || continue
    aws ssm get-parameter --with-decryption --name "/$NAME/$key" --query Parameter.Value --output text >"$file.new" ||
      { echo "cannot read the parameter /$NAME/$key for /etc/castle/$file; create it as a SecureString" >&2 && exit 1; }
    chown castle:castle "$file.new"
    mv "$file.new" "$file"
    echo "wrote /etc/castle/$file"
  done
done
