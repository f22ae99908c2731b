#!/usr/bin/env bash
# certificate.sh: gives this node a certificate for its private address, for 90 days (at boot, then every week).
#
# The balancer asks for TLS and does not check who answers; exctl and Prometheus do. The issuer is one of the exchange's
# own: the first node draws it into the Parameter Store, and the others find it there.
set -euo pipefail
cd /etc/castle
. ./node.env
export AWS_DEFAULT_REGION
umask 077
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

issuer() { aws ssm get-parameter --with-decryption --name "/$NAME/issuer" --query Parameter.Value --output text; }
curve=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)

if ! issuer >"$work/issuer" 2>"$work/error"; then
  grep -q ParameterNotFound "$work/error" || { cat "$work/error" >&2 && exit 1; }
  openssl req -x509 "${curve[@]}" -days 7300 -subj "/CN=$NAME issuer" -keyout "$work/key" -out "$work/issuer" \
    2>/dev/null
  # Another node may have been faster: its issuer counts. Simultaneous writes fail with TooManyUpdates.
  attempts=0
  until aws ssm put-parameter --type SecureString --name "/$NAME/issuer" --value "$(cat "$work/key" "$work/issuer")" \
    >/dev/null 2>"$work/error" || grep -q ParameterAlreadyExists "$work/error"; do
    if ! grep -q TooManyUpdates "$work/error" || ((++attempts == 10)); then cat "$work/error" >&2 && exit 1; fi
    sleep $((1 + RANDOM % 3))
  done
  issuer >"$work/issuer"
fi

openssl req "${curve[@]}" -subj "/CN=$NAME node $ID" -keyout "$work/tls.key" -out "$work/request" 2>/dev/null
openssl x509 -req -in "$work/request" -CA "$work/issuer" -CAkey "$work/issuer" -days 90 \
  -set_serial "0x$(openssl rand -hex 16)" -extfile <(echo "subjectAltName=IP:$ADDRESS") -out "$work/tls.pem" 2>/dev/null
openssl x509 -in "$work/issuer" -out "$work/issuer.pem"
chmod 644 "$work/issuer.pem"
chown --reference=admin.token "$work"/tls.*
# The node reads both again within a second, and keeps the old pair until they belong together.
mv "$work/issuer.pem" "$work/tls.pem" "$work/tls.key" .

# Without a domain, only the admin port has TLS. These are variables because release 0.6 rejects the settings in a file.
grep -qs -e ^tls-certificate -e ^EXNODE_ADMIN_TLS castle.conf castle.env ||
  printf 'EXNODE_ADMIN_TLS_%s\n' CERTIFICATE=/etc/castle/tls.pem KEY=/etc/castle/tls.key >>castle.env
