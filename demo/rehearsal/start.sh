# start.sh: starts stand-ins for the outside world of docs/operating/go-live.md, as jobs of the shell that sources it.
#
#   . start.sh LITECOIN_PORT ETHEREUM_PORT SMTP_PORT WEBHOOK_PORT
#
# It defines the functions ltc, eth, await, buy and sell, and sets `charts` to the directory of the chart library. All
# servers listen on loopback, and write to the current directory.
# shellcheck disable=SC2034

rehearsal_tools=$(realpath -- "$(dirname "${BASH_SOURCE[0]}")/..")
folder=$PWD
ethereum_port=$2
# shellcheck source=demo/regtest.sh
. "$rehearsal_tools/regtest.sh"
chain_port=$1

ltc() { chain "$@"; }
eth() { "$rehearsal_tools/ethereum/testchain.sh" --port "$ethereum_port" "$@"; }

# await COMMAND: repeats a shell command until it succeeds, for at most two minutes.
await() {
  local end=$((SECONDS + 120))
  until eval "$1" >/dev/null 2>&1; do
    ((SECONDS < end)) || { echo "still failing after two minutes: $1" >&2 && return 1; }
    sleep 1
  done
}

# buy or sell KEY_FILE URL SYMBOL QUANTITY PRICE: places an order, with the output of "exctl account create -o json".
buy() { limit_order "$@" BUY; }
sell() { limit_order "$@" SELL; }

limit_order() {
  local query signature
  query="symbol=$3&side=$6&type=LIMIT&timeInForce=GTC&quantity=$4&price=$5&timestamp=$(date +%s%3N)"
  signature=$(printf %s "$query" | openssl dgst -sha256 -r -hmac "$(jq -r .secretKey "$1")")
  curl -sS --fail-with-body -w '\n' -H "X-MBX-APIKEY: $(jq -r .apiKey "$1")" -d "$query&signature=${signature%% *}" \
    "$2/api/v3/order"
}

# regtest.sh calls these two. A failure must not end the user's shell.
chain_wait() { await "$*"; }
die() { echo "$*" >&2 && return 1; }

# A source tree installs what is missing, as make does.
need_rehearsal_tools() {
  local program
  if [[ -f $rehearsal_tools/../Package.swift ]]; then
    charts=$(dirname "$rehearsal_tools")/.build/web-vendor
    bash -ec 'cd "$0/.."; . scripts/common.sh; need_packages jq litecoind; scripts/web-assets.sh' "$rehearsal_tools"
    return
  fi
  charts=$(realpath -- "$rehearsal_tools/../../share/castle/web")
  for program in curl jq litecoind openssl; do
    command -v $program >/dev/null || die "$program is missing; run: sudo apt install $program" || return
  done
}

start_rehearsal() { # SMTP_PORT WEBHOOK_PORT
  local miner python
  need_rehearsal_tools && python=$("$rehearsal_tools/environment.sh" rehearsal) || return
  # The first call installs the test chain's packages.
  eth token >/dev/null || return
  "$python" "$rehearsal_tools/rehearsal/inbox.py" "$@" >inbox.log 2>&1 &
  "$rehearsal_tools/ethereum/testchain.sh" --port "$ethereum_port" run eth.blocks >testchain.log 2>&1 &
  start_chain_node
  miner=$(ltc getnewaddress) || return
  ltc generatetoaddress 110 "$miner" >/dev/null
  while ltc generatetoaddress 1 "$miner"; do sleep 2; done >/dev/null 2>&1 &
  await 'grep listening inbox.log && grep listening testchain.log' && echo "The stand-ins are running."
}

start_rehearsal "$3" "$4"
