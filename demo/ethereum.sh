# ethereum.sh: puts the demo's ETH and USDT on a test chain (make run CHAIN=ethereum). demo.sh sources it and provides
# its variables.
#
# CASTLE_CHAIN_PORT (18545) is the chain's JSON-RPC port.
# shellcheck disable=SC2154

chain_port=${CASTLE_CHAIN_PORT:-18545}
demo="CASTLE_CHAIN=ethereum $demo"

chain() { "$folder/testchain" "$@"; }

need_chain() { token_contract=$("$here/ethereum/testchain.sh" token); }

# Prints the hot or the gas address.
own_address() { "$bin/excustody" mnemonic addresses "$folder/ethereum/mnemonic" | sed -n "s/^$1 address: //p"; }

# Opens the network, and puts the demo accounts' balances on the hot address.
open_ethereum() {
  local token=$folder/ethereum/token terms=(deposits=on withdrawals=on default=on confirmations=1 addressFormat=eip55
    creditMax=1000000000 networkFeeMax=1)
  [[ ! -s $token ]] || return 0
  [[ -s $folder/ethereum/mnemonic ]] || "$bin/excustody" mnemonic generate "$folder/ethereum/mnemonic"
  chain send ETH 20100 "$(own_address hot)"
  chain send USDT 102100000 "$(own_address hot)"
  chain send ETH 1 "$(own_address gas)"
  fund 2 ETH 1
  "$bin/exctl" network set ETH ETH "${terms[@]}" fee=0.001 min=0.01 aloneMax=2 oneMax=20
  "$bin/exctl" network set USDT ETH "${terms[@]}" fee=1 min=10 aloneMax=5000 oneMax=50000 step=0.000001 exactStep=on
  "$bin/exctl" allowance ETH --level 1 50
  (umask 077 && "$bin/exctl" service create ethereum --role custody --address 127.0.0.1 -o json |
    text_of token >"$token.new")
  "$bin/exctl" connector bind ethereum ETH
  mv "$token.new" "$token"
}

has_ethereum_addresses() { "$bin/exctl" address list | grep '^ETH  *[1-9]'; }

start_chain() {
  echo "Starting the Ethereum test chain"
  printf '#!/usr/bin/env bash\nexec %q --port %q "$@"\n' "$here/ethereum/testchain.sh" "$chain_port" >"$folder/testchain"
  chmod 700 "$folder/testchain"
  rm -f "$folder/testchain.log"
  "$folder/testchain" run "$folder/ethereum/blocks" >"$folder/testchain.log" 2>&1 &
  chain_pids+=($!)
  chain_wait grep listening "$folder/testchain.log" ||
    die "the test chain did not start: $(tail -n 1 "$folder/testchain.log")"
  open_ethereum >/dev/null
  cat >"$folder/custody.conf" <<END
asset = ETH
network = ETH
admin-urls = $CASTLE_ADMIN_URLS
admin-token-file = ethereum/token
journal = ethereum/journal
chain = ethereum
chain-id = 1337
start-block = 1
rpc-url = http://127.0.0.1:$chain_port
mnemonic-file = ethereum/mnemonic
hot-address = $(own_address hot)
tokens = USDT:$token_contract:6
collect-min = ETH:0.01, USDT:10
address-stock = 20
poll-milliseconds = 1000
END
  start_connector has_ethereum_addresses
}

introduce_chain() {
  cat <<END

Deposit and withdraw USDT and ETH on a private Ethereum chain (log: $1/custody.log):
  $1/testchain send USDT 500 ADDRESS   # use the deposit address on the wallet page
  $1/testchain address                 # add it to the address book, withdraw, and approve as ann
  $1/testchain balance USDT ADDRESS    # shows the withdrawal
END
}
