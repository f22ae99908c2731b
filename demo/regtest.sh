# regtest.sh: adds real Litecoin to the demo (make run CHAIN=regtest). demo.sh sources it and provides its variables.
#
# A litecoind without networking holds the wallets "hot" (the exchange) and "you" (the visitor). A block is mined every
# two seconds. CASTLE_CHAIN_PORT (19443) is the node's RPC port.
# shellcheck disable=SC2154

chain_port=${CASTLE_CHAIN_PORT:-19443}

# Runs litecoin-cli with the visitor's wallet, unless the arguments name another.
chain() { "$folder/litecoin-cli" "$@"; }

need_chain() {
  command -v litecoind >/dev/null && return
  [[ -f $here/../Package.swift ]] || die "litecoind is missing; install it with: apt-get install litecoind"
  need_packages litecoind
}

start_chain_node() {
  mkdir -p "$folder/litecoin"
  cat >"$folder/litecoin-cli" <<END
#!/bin/sh
exec litecoin-cli -regtest -datadir="$folder/litecoin" -rpcport=$chain_port -rpcwallet=you "\$@"
END
  chmod 700 "$folder/litecoin-cli"
  # Debian's wrapper script writes to HOME. Without -vbparams, mining fails at block 432.
  HOME=$folder/litecoin litecoind -regtest -datadir="$folder/litecoin" -networkactive=0 -listen=0 -connect=0 \
    -dnsseed=0 -dns=0 -discover=0 -upnp=0 -listenonion=0 -rpcbind=127.0.0.1 -rpcallowip=127.0.0.1 \
    -rpcport="$chain_port" -fallbackfee=0.0002 -walletrbf=1 -vbparams=mweb:-2:0 -mempoolreplacement=1 -keypool=100 \
    >"$folder/litecoind.log" 2>&1 &
  chain_pids+=($!)
  chain_wait chain getblockcount || die "litecoind did not start: $(tail -n 1 "$folder/litecoind.log")"
  local name
  for name in hot you; do
    chain -rpcwallet="$name" getwalletinfo >/dev/null 2>&1 ||
      chain -named createwallet wallet_name="$name" load_on_startup=true >/dev/null
  done
}

# Places an order of the market maker: SIDE PRICE.
quote_litecoin() {
  local query signature
  query="symbol=LTCUSDT&side=$1&type=LIMIT&timeInForce=GTC&quantity=500&price=$2&timestamp=$(date +%s%3N)"
  query+="&recvWindow=60000"
  signature=$(printf %s "$query" | openssl dgst -sha256 -hmac "$(member maker secretKey)" -r)
  curl -fsS -H "X-MBX-APIKEY: $(member maker apiKey)" -d "$query&signature=${signature%% *}" \
    "http://127.0.0.1:$client/api/v3/order"
}

# Lists LTC, and gives the market maker 1,000 coins that are really in the hot wallet.
open_litecoin() {
  local token=$folder/custody.token coin
  [[ ! -s $token ]] || return 0
  chain generatetoaddress 140 "$(chain getnewaddress)"
  for coin in 100 100 200 200 400; do chain sendtoaddress "$(chain -rpcwallet=hot getrawchangeaddress)" "$coin"; done
  chain generatetoaddress 3 "$(chain getnewaddress)"
  "$bin/exctl" asset add LTC
  "$bin/exctl" symbol add LTCUSDT --base LTC --quote USDT --tick-size 0.01 --step-size 0.001
  "$bin/exctl" network set LTC LTC deposits=on withdrawals=on default=on fee=0.001 min=0.01 aloneMax=10 oneMax=100 \
    confirmations=3 addressFormat=segwit:rltc,base58check:111,base58check:196,base58check:58 \
    creditMax=100000 networkFeeMax=1
  "$bin/exctl" allowance LTC --level 1 500
  fund maker LTC 1000
  quote_litecoin BUY 79.90
  quote_litecoin SELL 80.10
  (umask 077 && "$bin/exctl" service create litecoin --role custody --address 127.0.0.1 -o json |
    text_of token >"$token.new")
  "$bin/exctl" connector bind litecoin LTC
  mv "$token.new" "$token"
}

has_litecoin_addresses() { [[ $("$bin/exctl" address list) == *LTC* ]]; }

start_chain() {
  local miner
  echo "Starting litecoind in regtest mode"
  start_chain_node
  open_litecoin >/dev/null
  cat >"$folder/custody.conf" <<END
asset = LTC
network = LTC
admin-urls = $CASTLE_ADMIN_URLS
admin-token-file = custody.token
journal = litecoin/custody.journal
chain = regtest
rpc-url = http://127.0.0.1:$chain_port
rpc-cookie-file = litecoin/regtest/.cookie
poll-milliseconds = 1000
END
  # Further rewards go to an address without a key, which keeps the visitor's wallet small.
  miner=$(chain decodescript 51 | text_of p2sh | head -n 1)
  while chain generatetoaddress 1 "$miner"; do sleep 2; done >/dev/null 2>&1 &
  chain_pids+=($!)
  # The simulated wallet would fill an empty stock with addresses of its own.
  start_connector has_litecoin_addresses
}

introduce_chain() {
  cat <<END

Deposit, trade (LTCUSDT) and withdraw real regtest LTC (log: $1/custody.log):
  $1/litecoin-cli sendtoaddress ADDRESS 5   # use the LTC deposit address on ada's wallet page
  $1/litecoin-cli getnewaddress             # add it to ada's address book, withdraw, and approve as ann
  $1/litecoin-cli listreceivedbyaddress     # shows the withdrawal
END
}
