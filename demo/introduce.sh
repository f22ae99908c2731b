# introduce.sh: prints the demo's URLs, logins and example commands. demo.sh sources it and provides its variables.
# shellcheck disable=SC2154

introduce_money() {
  [[ -n $wallet_pid ]] || return 0
  cat <<END

Deposit and withdraw on a simulated blockchain (log: $1/wallet.log):
  $wallet $1/chain deposit BTC 0.5 ADDRESS   # use the deposit address on ada's wallet page
  $wallet $1/chain address BTC               # prints a valid address for the address book
  As ada, withdraw to "My own wallet". Then, as ann, approve the first withdrawal in the operator console.
END
}

introduce_fix() {
  [[ -n $has_fix ]] || return 0
  cat <<END

Place an order over FIX (order entry on port $fix, market data on $((fix + 1)), with TLS):
  pip install binance-fix-connector
  . $1/demo.env && $2 ${here#"$PWD"/}/fix_order.py
END
}

# The pages are named by localhost, because browsers offer no passkeys on an IP address.
introduce() {
  local node name short=$folder url="http://127.0.0.1:$client"
  short=${short#"$PWD"/}
  printf '
Trading page:     http://localhost:%s
' "$shared"
  [[ ! -s $folder/bob.txt ]] || printf '%-17s log in as bob@example.com, password %s\n' "" "$(<"$folder/bob.txt")"
  [[ -z $welcome_pid ]] || printf '%-17s or sign up with any email address to get demo funds\n' ""
  printf "Operator console: http://localhost:%s   (log in as ann, or with the admin token: cat %s/admin.token)
" \
    "$admin" "$short"
  printf '\n%-6s %-24s %-24s %s\n' NODE CLIENTS ADMIN "PROCESS"
  for node in "${nodes[@]}"; do
    printf '%-6s %-24s %-24s %s\n' "$node" "http://127.0.0.1:$((client + node - 1))" \
      "http://127.0.0.1:$((admin + node - 1))" "$(node_pid "$node" || echo -)"
  done
  echo
  for name in demo maker; do
    printf 'account %-6s apiKey    %s\n%14s secretKey %s\n' "$name" "$(member "$name" apiKey)" "" \
      "$(member "$name" secretKey)"
  done
  if [[ -s $folder/ada.txt ]]; then
    printf '\ncustomer ada@example.com   password %s\n' "$(head -n 1 "$folder/ada.txt")"
    [[ -z $(factor ada) ]] || printf '%26s code     %s code ada\n' "" "$demo"
  fi
  if [[ -s $folder/ann.txt ]]; then
    printf 'operator ann               password %s\n%26s code     %s code ann\n' \
      "$(head -n 1 "$folder/ann.txt")" "" "$demo"
    printf '%26s . %s/demo.env && CASTLE_ADMIN_TOKEN_FILE=%s/ann.login exctl login ann\n' "" \
      "$short" "$short"
  fi
  local python=python3
  [[ ! -x .venv/bin/python3 ]] || python=.venv/bin/python3
  cat <<END

Try these commands in another terminal (for the second, run "pip install ccxt" first):
  curl '$url/api/v3/depth?symbol=BTCUSDT&limit=5'
  $python -c "import ccxt; x = ccxt.binance({'options': {'fetchMarkets': {'types': ['spot']}}}); x.urls['api'] = {k: '$url' + ('/sapi/v1' if k.startswith('sapi') else '/api/v3') for k in x.urls['api']}; print(x.fetch_ticker('BTC/USDT'))"
  . $short/demo.env && exctl status
$(introduce_fix "$short" "$python"
  introduce_money "$short" && [[ -n ${CASTLE_CHAIN:-} ]] && introduce_chain "$short")
Press Ctrl-C to stop the demo. Its data is kept in $short.
Castle is ready.
END
}
