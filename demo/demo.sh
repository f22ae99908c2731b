#!/usr/bin/env bash
# demo.sh: a cluster of three nodes on this machine, with two funded accounts and a market maker (make run, exctl demo).
#
# It stands in the sources, whose programs it builds, or where install.sh has put it; data/demo is then below the folder
# where it was started.
# Ports and folder: CASTLE_CLIENT_PORT (8081, and the next two), CASTLE_SHARED_PORT (8080, which leads to whichever node
# runs), CASTLE_PEER_PORT (9081), CASTLE_ADMIN_PORT (7081), CASTLE_FIX_PORT (9000; each node takes two ports),
# CASTLE_DEMO_DIR (data/demo). Everything is kept in the folder; a second run finds it again. CASTLE_BUILD names a
# folder with programs that were built before, CASTLE_GENESIS a genesis file in place of the standard one; it must have
# BTCUSDT and ETHUSDT. CASTLE_CHAIN=regtest adds real Litecoin (regtest.sh), and CASTLE_CHAIN=ethereum an Ethereum
# test chain (ethereum.sh).
#
# A new demo starts with generated trades, and sign-up is open. This script, not the nodes, funds the new customers.
#
# `demo.sh code NAME` prints what the authenticator app of ada or ann would show now.
set -euo pipefail
here=$(dirname "$(realpath -- "${BASH_SOURCE[0]}")")
scripts=$here
[[ ! -f $here/../Package.swift ]] || scripts=$here/../scripts
# shellcheck source=common.sh
. "$scripts/common.sh"
if [[ -f $here/../Package.swift ]]; then
  cd "$here/.."
  bin=${CASTLE_BUILD:-$PWD/.build/release}
  web=$PWD/.build/web-vendor
  demo=demo/demo.sh
  wallet=demo/wallet.py
else
  bin=$(realpath -- "$here/../../bin")
  web=$(realpath -- "$here/../../share/castle/web")
  CASTLE_BUILD=$bin
  demo='exctl demo'
  wallet=$here/wallet.py
fi

client=${CASTLE_CLIENT_PORT:-8081}
peer=${CASTLE_PEER_PORT:-9081}
admin=${CASTLE_ADMIN_PORT:-7081}
fix=${CASTLE_FIX_PORT:-9000}
folder=${CASTLE_DEMO_DIR:-data/demo}
# The other demos keep ETH and USDT in the simulated wallet, so this one has its own data.
[[ ${CASTLE_CHAIN:-} != ethereum ]] || folder=${CASTLE_DEMO_DIR:-data/demo-ethereum}
genesis=${CASTLE_GENESIS:+$(realpath -- "$CASTLE_GENESIS")}
nodes=(1 2 3)
maker_pid=
small_maker_pid=
witness_pid=
plugs_pid=
welcome_pid=
wallet_pid=
stopping=
has_fix=yes
chain_pids=()
# shellcheck source=../demo/introduce.sh
. "$here/introduce.sh"
case ${CASTLE_CHAIN:-} in
  '') ;;
  regtest)
    # shellcheck source=../demo/regtest.sh
    . "$here/regtest.sh"
    ;;
  ethereum)
    # shellcheck source=../demo/ethereum.sh
    . "$here/ethereum.sh"
    ;;
  *) die "unknown chain '$CASTLE_CHAIN'; use regtest, ethereum, or none for the simulated wallet alone" ;;
esac

for port in "$client" "$peer" "$admin" "$fix" ${CASTLE_SHARED_PORT:+"$CASTLE_SHARED_PORT"}; do
  [[ $port =~ ^[0-9]+$ ]] && ((port > 0 && port <= 65533)) ||
    die "'$port' is not a valid port; use a number from 1 to 65533"
done
shared=${CASTLE_SHARED_PORT:-$((client > 1 ? client - 1 : 4))}

# The process id of node $1 if it runs, whoever started it.
node_pid() {
  local pid
  pid=$(cat "$folder/node$1.pid" 2>/dev/null) || return 1
  # /proc names the program without links; .build/release is one.
  [[ $pid =~ ^[0-9]+$ && $(readlink "/proc/$pid/exe") == "$(realpath -- "$bin")/exnode"* ]] || return 1
  echo "$pid"
}

stop_all() {
  local code=$? node pid pids=() left
  [[ -z $stopping ]] || return
  stopping=yes
  trap '' INT TERM
  rm -rf "${folder:?}/drill"
  [[ -z $plugs_pid ]] || kill -TERM "$plugs_pid" 2>/dev/null || true
  [[ -z $welcome_pid ]] || kill -TERM "$welcome_pid" 2>/dev/null || true
  [[ -z $witness_pid ]] || kill -TERM "$witness_pid" 2>/dev/null || true
  [[ -z $wallet_pid ]] || kill -TERM "$wallet_pid" 2>/dev/null || true
  ((${#chain_pids[@]} == 0)) || kill -TERM "${chain_pids[@]}" 2>/dev/null || true
  for node in "${nodes[@]}"; do
    if pid=$(node_pid "$node"); then pids+=("$pid"); fi
  done
  ((${#pids[@]} == 0)) || echo "Stopping"
  [[ -z $small_maker_pid ]] || kill -TERM "$small_maker_pid" 2>/dev/null || true
  [[ -z $maker_pid ]] || kill -TERM "$maker_pid" 2>/dev/null || true
  ((${#pids[@]} == 0)) || kill -TERM "${pids[@]}" 2>/dev/null || true
  for left in {1..80}; do
    kill -0 "${pids[@]}" 2>/dev/null || break
    sleep 0.1
  done
  ((${#pids[@]} == 0)) || kill -KILL "${pids[@]}" 2>/dev/null || true
  for node in "${nodes[@]}"; do rm -f "$folder/node$node.pid"; done
  wait || true
  exit "$code"
}

check_ports() {
  local node port
  for node in "${nodes[@]}"; do
    if node_pid "$node" >/dev/null; then
      die "node $node of $folder is already running (process $(node_pid "$node")); stop it first"
    fi
  done
  for port in {"$client","$peer","$admin"}+{0,1,2} "$shared" ${CASTLE_CHAIN:+"$chain_port"}; do
    port=$((port))
    if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
      die "port $port is in use; choose other ports with CASTLE_CLIENT_PORT, CASTLE_SHARED_PORT," \
        "CASTLE_PEER_PORT or CASTLE_ADMIN_PORT${CASTLE_CHAIN:+, and CASTLE_CHAIN_PORT for the chain}"
    fi
  done
}

# Creates the FIX ports' certificate and the Ed25519 key of the account demo. Fails if the demo must run without FIX,
# which it does rather than compete with another demo for the default ports.
prepare_fix() {
  local port
  for port in "$fix"+{0..5}; do
    if (exec 3<>"/dev/tcp/127.0.0.1/$((port))") 2>/dev/null; then
      echo "port $((port)) is in use; choose other ports with CASTLE_FIX_PORT" >&2
      return 1
    fi
  done
  (
    umask 077
    [[ -s $folder/fix-private.pem ]] || openssl genpkey -algorithm ed25519 -out "$folder/fix-private.pem" || exit
    [[ -s $folder/fix-ca.pem ]] && openssl x509 -checkend 86400 -in "$folder/fix-ca.pem" >/dev/null ||
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj '/CN=Castle demo' \
        -addext subjectAltName=IP:127.0.0.1,DNS:localhost -keyout "$folder/fix-tls.key" -out "$folder/fix-ca.pem"
  )
}

# Prints the lines of nodeN.sh that open the FIX ports of node $1, unless its environment configures FIX or TLS.
fix_settings() {
  [[ -n $has_fix ]] || return 0
  cat <<END
[ -n "\${EXNODE_FIX_LISTEN:-}\${EXNODE_FIX_MARKET_LISTEN:-}\${EXNODE_TLS_CERTIFICATE:-}\${EXNODE_CONFIG:-}" ] ||
  export EXNODE_FIX_LISTEN=127.0.0.1:$((fix + 2 * $1 - 2)) EXNODE_FIX_MARKET_LISTEN=127.0.0.1:$((fix + 2 * $1 - 1)) \\
    EXNODE_TLS_CERTIFICATE="$folder/fix-ca.pem" EXNODE_TLS_KEY="$folder/fix-tls.key" EXNODE_TLS_PORTS=fix
END
}

register_fix_key() {
  [[ -n $has_fix && ! -s $folder/fix.json ]] || return 0
  openssl pkey -in "$folder/fix-private.pem" -pubout -out "$folder/fix-public.pem" &&
    "$bin/exctl" key create demo --permission trade --public-key "$folder/fix-public.pem" -o json >"$folder/fix.new" &&
    mv "$folder/fix.new" "$folder/fix.json"
}

# A new file of mode 0600 with 64 random hexadecimal digits, unless it is there.
secret_file() {
  [[ -s $1 ]] || (umask 077 && head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' >"$1.new" && mv "$1.new" "$1")
}

# Creates the nodes' data directories with generated trades. If that fails, the nodes bootstrap an empty cluster.
seed_history() {
  local problem
  echo "Generating 90 days of trades"
  if problem=$("$bin/exbench" seed-demo --dir "$folder/seed" ${genesis:+--genesis "$genesis"} 2>&1); then
    mv "$folder"/seed/node{1,2,3} "$folder"
  else
    echo "The demo starts without past trades: ${problem#Error: }"
  fi
  rm -rf "${folder:?}/seed"
}

# Writes nodeN.sh, which starts node N by itself too, and starts it.
start_node() {
  local node=$1 i=$(($1 - 1)) founding=${genesis:+"--genesis \"$genesis\" "}
  local peers="1=127.0.0.1:$peer,2=127.0.0.1:$((peer + 1)),3=127.0.0.1:$((peer + 2))"
  cat >"$folder/node$node.sh" <<END
#!/bin/sh
# Starts node $node of the demo in place of this shell; its log goes to node$node.log.
echo \$\$ >"$folder/node$node.pid"
export EXNODE_DRILL_DEMO="$folder/drill"
$(fix_settings "$node")
exec "$bin/exnode" --id $node --data-dir "$folder/node$node" \\
  --client-listen 127.0.0.1:$((client + i)) --shared-listen 127.0.0.1:$shared --peer-listen 127.0.0.1:$((peer + i)) \\
  --admin-listen 127.0.0.1:$((admin + i)) --peers $peers \\
  --admin-token-file "$folder/admin.token" --cluster-secret-file "$folder/cluster.secret" \\
  --web-vendor-dir "$web" --node-urls $CASTLE_URLS \\
  $founding\\
  >>"$folder/node$node.log" 2>&1
END
  chmod 700 "$folder/node$node.sh"
  [[ ! -f $folder/node$node.log ]] || mv "$folder/node$node.log" "$folder/node$node.log.1"
  "$folder/node$node.sh" &
  node_pids[node]=$!
}

# Waits until all nodes are ready; ends the demo if one dies first.
wait_ready() {
  local who= code=0
  "$bin/exctl" health --wait 60 >/dev/null 2>"$folder/health.txt" &
  local health=$!
  wait -n -p who "$health" "${node_pids[@]}" || code=$?
  if [[ $who == "$health" ]]; then
    ((code == 0)) || die "the nodes are not ready after 60 s: $(tail -n 1 "$folder/health.txt")"
    rm -f "$folder/health.txt"
    return
  fi
  kill "$health" 2>/dev/null || true
  local node
  for node in "${nodes[@]}"; do
    [[ ${node_pids[node]} != "$who" ]] || die "node $node did not start: $(tail -n 1 "$folder/node$node.log")"
  done
}

# Creates account $1 with further options, unless its key is known; the key goes to $1.json.
account() {
  local name=$1 file=$folder/$1.json
  shift
  [[ ! -s $file ]] || return 0
  (
    umask 077
    "$bin/exctl" account create "$name" "$@" -o json >"$file.new" 2>"$file.error" ||
      "$bin/exctl" key create "$name" -o json >"$file.new" ||
      die "cannot create account $name: $(cat "$file.error")"
  ) || exit 1
  mv "$file.new" "$file"
  rm -f "$file.error"
}

# Member $2 of the key of account $1.
member() { sed -n "s/.*\"$2\": \"\([^\"]*\)\".*/\1/p" "$folder/$1.json"; }

# Member $1 of the JSON on standard input.
text_of() { sed -n "s/.*\"$1\": *\"\([^\"]*\)\".*/\1/p"; }

# Invites $1 with further options, and prints the link.
invite() {
  local name=$1 answer
  shift
  answer=$("$bin/exctl" person invite "$name" "$@" -o json) ||
    answer=$("$bin/exctl" person password-link "$name" -o json) || return
  text_of link <<<"$answer"
}

# The secret of the second factor of $1; empty: there is none.
factor() { sed -n 's/^otpauth:.*[?&]secret=\([A-Z2-7]*\).*/\1/p' "$folder/$1.txt"; }

draw_password() { od -An -tx2 -N12 /dev/urandom | sed 's/^ //; s/ /-/g'; }

# The present code of the authenticator app (RFC 6238) with the secret $1.
app_code() {
  local key counter digest start
  key=$(printf %s "$1" | base32 -d | od -An -v -tx1 | tr -d ' \n')
  printf -v counter %016x $(($(date +%s) / 30))
  # shellcheck disable=SC2059
  digest=$(printf "$(sed 's/../\\x&/g' <<<"$counter")" | openssl dgst -sha1 -mac HMAC -macopt "hexkey:$key" -r)
  start=$((16#${digest:39:1} * 2))
  printf %06d $(((16#${digest:start:8} & 0x7FFFFFFF) % 1000000))
}

# Lets an operator in, who accepts as people do. Password and second factor go to ann.txt.
let_operator_in() {
  local file=$folder/ann.txt link password shown
  [[ ! -s $file ]] || return 0
  password=$(draw_password)
  link=$(invite ann --role admin,risk,treasury,support) &&
    shown=$("$bin/exctl" accept "$link" -o json <<<"$password") &&
    "$bin/exctl" accept "$link" --setup "$(text_of setup <<<"$shown")" \
      --code "$(app_code "$(text_of secret <<<"$shown")")" <<<"$password" >/dev/null &&
    (umask 077 && printf '%s\n' "$password" "$(text_of uri <<<"$shown")" >"$file")
}

# Asks as a customer, who is logged in by a cookie: PATH BODY.
as_customer() {
  curl -fsS -b "$folder/cookie" -c "$folder/cookie" -H "X-Castle-CSRF: $csrf" -d "$2" \
    "http://127.0.0.1:$client/castle/v1/$1"
}

# Gives the account demo an owner, who logs in at the page, with an address that her money can go to. Password and
# second factor go to ada.txt.
let_customer_in() {
  local file=$folder/ada.txt link password csrf=none shown
  # A valid address of the simulated chain. It is fixed, so that this login does not need Python.
  local address=btc-demo1q2rsdwy9m2j6le2av6n4adcqxev6xtemshhzu0c
  [[ ! -s $file ]] || return 0
  password=$(draw_password)
  (umask 077 && : >"$folder/cookie")
  link=$(invite ada@example.com --account demo --level 1) &&
    csrf=$(as_customer signup/confirm "{\"token\":\"${link##*=}\",\"password\":\"$password\"}" | text_of csrf) &&
    as_customer payees "{\"asset\":\"BTC\",\"network\":\"BTC\",\"address\":\"$address\",\"label\":\"My own wallet\",
      \"password\":\"$password\"}" >/dev/null &&
    shown=$(as_customer factor "{\"password\":\"$password\"}") &&
    as_customer factor/confirm "{\"setup\":\"$(text_of setup <<<"$shown")\",
      \"code\":\"$(app_code "$(text_of secret <<<"$shown")")\"}" >/dev/null &&
    (umask 077 && printf '%s\n' "$password" "$(text_of uri <<<"$shown")" >"$file")
  rm -f "$folder/cookie"
}

# Gives the account guest an owner with a password alone, so that a first trade takes no second terminal. It goes to
# bob.txt.
let_guest_in() {
  local file=$folder/bob.txt link password csrf=none
  [[ ! -s $file ]] || return 0
  password=$(draw_password)
  (umask 077 && : >"$folder/cookie")
  link=$(invite bob@example.com --account guest --level 1) &&
    as_customer signup/confirm "{\"token\":\"${link##*=}\",\"password\":\"$password\"}" >/dev/null &&
    (umask 077 && printf '%s\n' "$password" >"$file")
  rm -f "$folder/cookie"
}

# Bitcoin and dollars come and go, an address can be used at once, and the pretended wallet has what is owed.
open_money() {
  local token=$folder/wallet.token
  [[ ! -s $token ]] || return 0
  "$bin/exctl" people policy newAddressHours=0 >/dev/null &&
    "$bin/exctl" network set BTC BTC deposits=on withdrawals=on default=on fee=0.0001 min=0.001 aloneMax=0.1 oneMax=1 \
      confirmations=3 addressFormat=segwit:btc-demo creditMax=1000000 networkFeeMax=1 >/dev/null &&
    "$bin/exctl" allowance BTC --level 1 5 >/dev/null && "$bin/exctl" allowance USDT --level 1 100000 >/dev/null &&
    "$wallet" "$folder/chain" deposit BTC 1021 btc-demo-reserve >/dev/null &&
    { [[ ${CASTLE_CHAIN:-} == ethereum ]] || simulate_ethereum >/dev/null; } &&
    (umask 077 && "$bin/exctl" service create wallet --role custody --address 127.0.0.1 -o json |
      text_of token >"$token.new") && mv "$token.new" "$token"
}

simulate_ethereum() {
  "$bin/exctl" network set USDT ETH deposits=on withdrawals=on default=on fee=1 min=10 aloneMax=5000 oneMax=50000 \
    confirmations=3 addressFormat=segwit:eth-demo creditMax=1000000000 networkFeeMax=1 &&
    "$wallet" "$folder/chain" deposit ETH 20100 eth-demo-reserve &&
    "$wallet" "$folder/chain" deposit USDT 102100000 eth-demo-reserve
}

# Waits up to a minute until a command succeeds.
chain_wait() {
  local left
  for ((left = 300; left > 0; left--)); do
    "$@" >/dev/null 2>&1 && return
    sleep 0.2
  done
  return 1
}

# Starts excustody, and waits until the command $1 succeeds.
start_connector() {
  "$bin/excustody" run --config "$folder/custody.conf" >"$folder/custody.log" 2>&1 &
  chain_pids+=($!)
  chain_wait "$1" || die "excustody does not work: $(tail -n 1 "$folder/custody.log")"
}

# The connector of the pretended wallet.
start_wallet() {
  [[ -s $folder/wallet.token ]] || return 0
  CASTLE_ADMIN_TOKEN_FILE=$folder/wallet.token "$wallet" "$folder/chain" run >"$folder/wallet.log" 2>&1 &
  wallet_pid=$!
}

fund() { "$bin/exctl" deposit "$1" "$2" "$3" --id "demo-$1-$2" >/dev/null; }

# Opens sign-up once, so that an operator's later choice survives a restart.
open_signup() {
  [[ -e $folder/signup.opened ]] || { "$bin/exctl" people policy signup=open >/dev/null && : >"$folder/signup.opened"; }
}

# Calls the admin API on the first node that succeeds: PATH [BODY]. A loop needs curl, which starts faster than exctl.
call_admin() {
  local url answer
  for url in ${CASTLE_ADMIN_URLS//,/ }; do
    answer=$(curl -sS --fail-with-body --noproxy '*' --max-time 2 -H @- ${2:+-d "$2"} "$url/admin/v1/$1" 2>&1 \
      <<<"Authorization: Bearer $(<"$CASTLE_ADMIN_TOKEN_FILE")") || continue
    echo "$answer"
    return
  done
  echo "$1: $answer" >&2
  return 1
}

# Pays the demo funds to account $1. The ids make a repeat harmless. The market maker pays, so the sum that the exchange
# owes, and that its wallets must hold, does not change.
pay_demo_funds() {
  local gift
  for gift in USDT:10000 BTC:0.1 ETH:1; do
    call_admin transfers "{\"from\":\"maker\",\"to\":\"$1\",\"asset\":\"${gift%:*}\",\"amount\":\"${gift#*:}\",
      \"id\":\"demo-funds-$1-${gift%:*}\"}" || return
  done
}

# Funds each customer who signs up. Without a mail server such a customer is pending, so this also approves them while
# sign-up is open. Approval comes last: after an interruption, the customer is still on the list.
welcome_customers() {
  local list account person paid=() entry='"accountId":([0-9]+)[^}]*"person":([0-9]+)(.*)'
  while sleep 0.5; do
    list=$(call_admin 'customers?state=pending&limit=500') || continue
    while [[ $list =~ $entry ]]; do
      account=${BASH_REMATCH[1]} person=${BASH_REMATCH[2]} list=${BASH_REMATCH[3]}
      [[ -n ${paid[account]:-} ]] || pay_demo_funds "$account" || continue
      paid[account]=yes
      [[ $(call_admin policy) == *'"signUp":"open"'* ]] || continue
      call_admin "people/$person/level" '{"level":1}' && call_admin "people/$person/unlock" '{}' || continue
    done
  done
}

make_market() {
  CASTLE_API_KEY=$(member maker apiKey) CASTLE_SECRET_KEY=$(member maker secretKey) \
    "$bin/exbench" make-market --symbols BTCUSDT,ETHUSDT >"$folder/maker.log" 2>&1 &
  maker_pid=$!
}

# Funds and quotes the symbols that seed-demo adds to the standard genesis. It runs in the background, so that the
# start does not wait for it. A demo with another genesis lacks these symbols, and the first deposit fails.
make_small_markets() {
  local asset symbols=ADAUSDT,DOGEUSDT,LINKUSDT,XRPUSDT,ETHBTC,LINKBTC
  for asset in ADA DOGE LINK XRP; do
    fund maker "$asset" 20000000 || return 0
    grep -qs "\"$asset\"" "$folder/chain" || "$wallet" "$folder/chain" deposit "$asset" 20000000 eth-demo-reserve
  done
  CASTLE_API_KEY=$(member maker apiKey) CASTLE_SECRET_KEY=$(member maker secretKey) exec "$bin/exbench" make-market \
    --symbols "$symbols" --turn-ms 3000 --depth 12
}

# Places orders without end, and counts on every node those that were acknowledged; the operators' page shows it.
bear_witness() {
  CASTLE_API_KEY=$(member witness apiKey) CASTLE_SECRET_KEY=$(member witness secretKey) \
    "$bin/exbench" witness --output "$folder/drill/count.json" >"$folder/witness.log" 2>&1 &
  witness_pid=$!
}

# Kills the node that somebody chose on the operators' page, and starts it again after 10 seconds.
pull_plugs() {
  local node pid
  while sleep 0.2; do
    node=$(cat "$folder/drill/kill" 2>/dev/null) || continue
    rm -f "$folder/drill/kill"
    if [[ ! $node =~ ^[1-3]$ ]] || ! pid=$(node_pid "$node"); then continue; fi
    echo "Killing node $node, as requested from the operator console. It restarts in 10 seconds."
    touch "$folder/drill/killed$node"
    kill -KILL "$pid"
    (
      sleep 10
      # Unless the demo has ended meanwhile.
      if rm "$folder/drill/killed$node" 2>/dev/null; then exec "$folder/node$node.sh"; fi
    ) &
  done
}

write_environment() {
  (
    umask 077
    cat >"$folder/demo.env" <<END
export CASTLE_URLS=$CASTLE_URLS
export CASTLE_API_KEY=$(member demo apiKey)
export CASTLE_SECRET_KEY=$(member demo secretKey)
export CASTLE_ADMIN_URLS=$CASTLE_ADMIN_URLS
export CASTLE_ADMIN_TOKEN_FILE=$CASTLE_ADMIN_TOKEN_FILE
[ "\$(command -v exctl)" -ef "$bin/exctl" ] || export PATH="$bin:\$PATH"
END
    [[ -z $has_fix ]] || cat >>"$folder/demo.env" <<END
export CASTLE_FIX=127.0.0.1:$fix,127.0.0.1:$((fix + 2)),127.0.0.1:$((fix + 4))
export CASTLE_FIX_API_KEY=$(member fix apiKey)
export CASTLE_FIX_PRIVATE_KEY_FILE="$folder/fix-private.pem"
export CASTLE_FIX_CA_FILE="$folder/fix-ca.pem"
END
  )
}

# Tells what ends, until nobody is left.
watch() {
  local who code node
  while ((${#node_pids[@]} > 0)); do
    who= code=0
    { wait -n -p who || code=$?; } 2>/dev/null  # bash tells of killed jobs by itself, and less clearly
    if [[ $who == "$maker_pid" && -n $who ]]; then
      maker_pid=
      echo "The market maker exited (status $code): $(tail -n 1 "$folder/maker.log")"
    fi
    for node in "${!node_pids[@]}"; do
      [[ ${node_pids[node]} == "$who" ]] || continue
      unset "node_pids[$node]"
      [[ ! -e $folder/drill/killed$node ]] || continue
      if ((code > 128)); then code="signal $((code - 128))"; else code="status $code"; fi
      echo "Node $node exited ($code). The other nodes keep running. Restart it with: ${folder#"$PWD"/}/node$node.sh &"
    done
  done
  # Those that somebody has started again are no children of this shell.
  while node_pid 1 || node_pid 2 || node_pid 3; do sleep 1; done >/dev/null
  die "all nodes have exited; see their logs in $folder"
}

if [[ ${1:-} == code ]]; then
  [[ ${2:-} =~ ^(ada|ann)$ && -s $folder/$2.txt ]] ||
    die "usage: $demo code ada|ann (requires the demo's data in $folder)"
  app_code "$(factor "$2")"
  echo
  exit
fi
[[ -n ${CASTLE_BUILD:-} ]] || scripts/build.sh --demo exnode exctl exbench ${CASTLE_CHAIN:+excustody}
[[ -z ${CASTLE_CHAIN:-} ]] || need_chain
mkdir -p "$folder"
folder=$(cd "$folder" && pwd)
chmod 700 "$folder"
check_ports
rm -rf "${folder:?}/drill"
mkdir "$folder/drill"
[[ ! -x $scripts/web-assets.sh ]] || "$scripts/web-assets.sh" ||
  echo "The chart library could not be installed, so the trading page has no price chart."
node_pids=()
secret_file "$folder/cluster.secret"
secret_file "$folder/admin.token"
if [[ ! -d $folder/node1 && ! -d $folder/node2 && ! -d $folder/node3 ]]; then
  rm -rf "$folder"/{demo,fix,guest,maker,witness}.json "$folder"/{ann,ada,bob}.txt \
    "${folder:?}"/{wallet.token,chain,chain.journal,custody.token,litecoin,ethereum,seed,signup.opened}
  [[ ${CASTLE_CHAIN:-} != ethereum ]] || mkdir "$folder/ethereum"
  seed_history
fi
[[ ${CASTLE_CHAIN:-} != ethereum || -d $folder/ethereum ]] ||
  die "$folder has a demo with simulated ETH and USDT; name a new folder in CASTLE_DEMO_DIR"
CASTLE_URLS=http://127.0.0.1:$client,http://127.0.0.1:$((client + 1)),http://127.0.0.1:$((client + 2))
CASTLE_ADMIN_URLS=http://127.0.0.1:$admin,http://127.0.0.1:$((admin + 1)),http://127.0.0.1:$((admin + 2))
CASTLE_ADMIN_TOKEN_FILE=$folder/admin.token
export CASTLE_URLS CASTLE_ADMIN_URLS CASTLE_ADMIN_TOKEN_FILE
trap 'exit 0' INT TERM
trap stop_all EXIT

if ! problem=$(prepare_fix 2>&1); then
  has_fix=
  echo "The demo starts without FIX: ${problem##*$'\n'}"
fi
echo "Starting three nodes"
for node in "${nodes[@]}"; do start_node "$node"; done
wait_ready
account demo --permission trade --permission withdraw
register_fix_key
account guest
account witness --per-10-seconds 500 --per-day 2000000
account maker --per-10-seconds 2000 --per-day 20000000
fund demo USDT 1000000 && fund demo BTC 10 && fund demo ETH 100
fund guest USDT 100000 && fund guest BTC 1
fund maker USDT 100000000 && fund maker BTC 1000 && fund maker ETH 20000
fund witness USDT 1000000 && fund witness BTC 10
open_money 2>"$folder/money.error" || echo "Cannot set up the demo wallet: $(tail -n 1 "$folder/money.error")"
rm -f "$folder/money.error"
for who in operator customer guest; do
  "let_${who}_in" 2>"$folder/people.error" ||
    echo "Cannot create the $who login: $(tail -n 1 "$folder/people.error")"
done
rm -f "$folder/people.error"
[[ -z ${CASTLE_CHAIN:-} ]] || start_chain
make_market
start_wallet
bear_witness
if command -v curl >/dev/null && open_signup; then
  welcome_customers >"$folder/welcome.log" 2>&1 &
  welcome_pid=$!
else
  echo "Sign-up stays closed. It requires curl and the admin token."
fi
pull_plugs &
plugs_pid=$!
write_environment
introduce
make_small_markets >"$folder/small-maker.log" 2>&1 &
small_maker_pid=$!
watch
