"""ccxt, unchanged: only its URLs point at the venue (binance-api.md, section 7.1, lists the calls it makes)."""

import time

import ccxt
import pytest
from bank import IBAN, Bank
from money import COLD, Owner, open_money

from venue import Orders, live, until


def connect(venue, customer, node=0, **options):
    return ccxt.binance({
        "apiKey": customer.key, "secret": customer.secret, "enableRateLimit": False,
        "urls": venue.ccxt_urls(node),
        "options": {"fetchMarkets": {"types": ["spot"]}, **options}})


@pytest.fixture(scope="module")
def exchange(venue):
    client = connect(venue, venue.alice)
    client.load_markets()
    return client


def test_markets_are_loaded_with_their_limits(exchange):
    market = exchange.market("BTC/USDT")
    assert market["active"] and market["spot"]
    assert market["precision"]["price"] == 0.01 and market["precision"]["amount"] == 1e-05
    assert market["limits"]["cost"]["min"] == 5
    assert "ETH/USDT" in exchange.markets


def test_currencies_fees_status_and_time(exchange):
    assert abs(exchange.fetch_time() - time.time() * 1000) < 5000
    assert exchange.fetch_status()["status"] == "ok"
    fee = exchange.fetch_trading_fee("BTC/USDT")
    assert fee["maker"] == 0.001 and fee["taker"] == 0.001


def test_balance(exchange):
    balance = exchange.fetch_balance()
    assert balance["ETH"]["total"] == 10.0


def test_book_ticker_trades_and_candles(venue, exchange):
    book = exchange.fetch_order_book("BTC/USDT", 5)
    assert book["bids"][0] == [59990.0, 0.5] and book["asks"][0] == [60010.0, 0.5]
    exchange.create_order("BTC/USDT", "market", "buy", 0.01)
    # Market data follows the node's own disk, which can lag behind the response.
    venue.wait_shown()
    trades = exchange.fetch_trades("BTC/USDT")
    assert trades[-1]["price"] == 60010.0 and trades[-1]["amount"] == 0.01
    ticker = exchange.fetch_ticker("BTC/USDT")
    assert ticker["last"] == 60010.0 and ticker["bid"] == 59990.0
    assert "BTC/USDT" in exchange.fetch_tickers()
    assert exchange.fetch_bids_asks(["BTC/USDT"])["BTC/USDT"]["bid"] == 59990.0
    # Another minute may have begun since.
    candle, = [c for c in exchange.fetch_ohlcv("BTC/USDT", "1m") if 0 <= trades[-1]["timestamp"] - c[0] < 60_000]
    assert candle[4] == 60010.0 and candle[5] >= 0.01


def test_an_order_lives_and_ends(exchange):
    order = exchange.create_order("BTC/USDT", "limit", "buy", 0.02, 50000)
    assert order["status"] == "open" and order["remaining"] == 0.02
    assert [o["id"] for o in exchange.fetch_open_orders("BTC/USDT")] == [order["id"]]
    assert exchange.fetch_order(order["id"], "BTC/USDT")["price"] == 50000.0
    assert exchange.cancel_order(order["id"], "BTC/USDT")["status"] == "canceled"
    assert exchange.fetch_order(order["id"], "BTC/USDT")["status"] == "canceled"
    assert order["id"] in [o["id"] for o in exchange.fetch_orders("BTC/USDT")]


def test_trades_of_an_order_and_post_only(exchange):
    order = exchange.create_order("BTC/USDT", "limit", "buy", 0.05, 60020)
    assert order["status"] == "closed" and order["average"] == 60010.0
    mine = exchange.fetch_my_trades("BTC/USDT")
    assert mine[-1]["order"] == order["id"] and mine[-1]["fee"]["currency"] == "BTC"
    assert [t["order"] for t in exchange.fetch_order_trades(order["id"], "BTC/USDT")] == [order["id"]]
    with pytest.raises(ccxt.OrderImmediatelyFillable):
        exchange.create_order("BTC/USDT", "limit", "buy", 0.01, 60100, {"postOnly": True})
    kept = exchange.create_order("BTC/USDT", "limit", "buy", 0.01, 50000, {"postOnly": True})
    assert [o["id"] for o in exchange.cancel_all_orders("BTC/USDT")] == [kept["id"]]


def test_a_market_buy_by_cost(exchange):
    order = exchange.create_order("BTC/USDT", "market", "buy", 0.01, 60010)
    assert order["status"] == "closed" and abs(order["cost"] - 600.1) < 1


def test_refusals_become_ccxts_exceptions(exchange):
    with pytest.raises(ccxt.InsufficientFunds):
        exchange.create_order("BTC/USDT", "limit", "buy", 500, 50000)
    with pytest.raises(ccxt.OrderNotFound):
        exchange.cancel_order("999999999", "BTC/USDT")
    with pytest.raises(ccxt.OrderNotFound):
        exchange.fetch_order("999999999", "BTC/USDT")
    with pytest.raises(ccxt.BaseError):
        exchange.create_order("BTC/USDT", "limit", "buy", 0.01, 50000, {"stopPrice": 51000})


def test_a_rejected_edit_keeps_the_order(exchange):
    order = exchange.create_order("BTC/USDT", "limit", "buy", 0.01, 50000, {"clientOrderId": "edited"})
    atomic, same = {"cancelReplaceMode": "ALL_OR_NOTHING"}, {"clientOrderId": "edited"}
    with pytest.raises(ccxt.InvalidOrder, match="Duplicate order sent"):
        exchange.edit_order(order["id"], "BTC/USDT", "limit", "buy", 0.01, 50001, same | atomic)
    with pytest.raises(ccxt.InsufficientFunds):
        exchange.edit_order(order["id"], "BTC/USDT", "limit", "buy", 500, 50001, atomic)
    assert exchange.fetch_order(order["id"], "BTC/USDT")["status"] == "open"
    edited = exchange.edit_order(order["id"], "BTC/USDT", "limit", "buy", 0.02, 50001, atomic)
    assert [o["id"] for o in exchange.cancel_all_orders("BTC/USDT")] == [edited["id"]]


def test_an_edit_can_keep_the_client_order_id(exchange):
    order = exchange.create_order("BTC/USDT", "limit", "buy", 0.01, 50000, {"clientOrderId": "kept"})
    exchange.edit_order(order["id"], "BTC/USDT", "limit", "buy", 0.01, 50001, {"clientOrderId": "kept"})
    assert [(o["clientOrderId"], o["price"]) for o in exchange.fetch_open_orders("BTC/USDT")] == [("kept", 50001)]
    exchange.cancel_all_orders("BTC/USDT")


def orders_of(call):
    """ccxt's calls as Binance's; `call` takes the name of one, so that its other surfaces fit too."""
    def place(**p):
        return call(
            "create_order", "BTC/USDT", "limit", p["side"].lower(), float(p["quantity"]), float(p["price"]),
            {"newClientOrderId": p["newClientOrderId"]})

    def replace(**p):
        return call(
            "edit_order", None, "BTC/USDT", "limit", "buy", float(p["quantity"]), float(p["price"]),
            {"newClientOrderId": p["newClientOrderId"], "cancelOrigClientOrderId": p["cancelOrigClientOrderId"]})

    def named(name):
        return lambda **p: call(name, None, "BTC/USDT", {"origClientOrderId": p["origClientOrderId"]})["info"]

    return Orders(place=place, cancel=named("cancel_order"), get=named("fetch_order"), replace=replace)


def test_orders_across_an_outage(venue):
    customer = venue.customer("ccxt", USDT=100_000, BTC=1)
    client = connect(venue, customer, venue.follower())
    live(venue, customer, orders_of(lambda name, *arguments: getattr(client, name)(*arguments)))


def test_money_comes_in_and_goes_out(venue):
    open_money(venue)
    client = connect(venue, Owner(venue, "ccxt-owner").program(), 1)
    client.load_markets()
    terms = client.currencies["BTC"]["networks"]["BTC"]
    assert terms["withdraw"] and terms["fee"] == 0.0001 and terms["limits"]["withdraw"]["min"] == 0.001
    venue.admin("POST", "/admin/v1/custody/addresses", {"network": "BTC", "addresses": ["bc1qfirst", "bc1qsecond"]})
    address = client.fetch_deposit_address("BTC")["address"]
    assert address == client.fetch_deposit_address("BTC", {"network": "BTC"})["address"] == "bc1qfirst"
    seen = {"network": "BTC", "txId": "9ab0", "output": 1, "address": address, "asset": "BTC", "amount": "0.25"}
    for confirmations, status in [(1, "pending"), (2, "ok")]:
        venue.admin("POST", "/admin/v1/custody/deposits", {**seen, "confirmations": confirmations})
        deposit = client.fetch_deposits("BTC")[-1]
        assert (deposit["status"], deposit["txid"], deposit["amount"]) == (status, "9ab0", 0.25)
    made = client.withdraw("BTC", 0.5, COLD, {"withdrawOrderId": "w-17"})
    assert client.withdraw("BTC", 0.5, COLD, {"withdrawOrderId": "w-17"})["id"] == made["id"]
    (listed,) = client.fetch_withdrawals("BTC")
    assert (listed["id"], listed["status"], listed["amount"]) == (made["id"], "pending", 0.4999)
    assert listed["address"] == COLD and listed["fee"]["cost"] == 0.0001
    with pytest.raises(ccxt.ExchangeError, match="-4035"):
        client.withdraw("BTC", 0.5, COLD.replace("q", "p"))
    with pytest.raises(ccxt.ExchangeError, match="2.5 BTC can be withdrawn now"):
        client.withdraw("BTC", 2.6, COLD)


def test_bank_transfers_are_listed_once(venue):
    open_money(venue)
    bank, owner = Bank(venue), Owner(venue, "ccxt-payer")
    bank.assign(owner, "IN-1", 5000)
    bank.post("withdrawals/request", **bank.network, account=owner.account, amount="99", fee="1", address=IBAN,
              id="eur")
    client = connect(venue, owner.program())
    client.load_markets()
    assert [client.currencies[name]["info"]["isLegalMoney"] for name in ("EUR", "BTC")] == [True, False]
    assert [(one["amount"], one["status"]) for one in client.fetch_deposits("EUR")] == [(5000, "ok")]
    (paid,) = client.fetch_withdrawals("EUR")
    assert (paid["amount"], paid["fee"]["cost"], paid["status"]) == (99, 1, "pending")
    assert [one["currency"] for one in client.fetch_deposits() + client.fetch_withdrawals()] == ["BTC"]
    assert len(client.sapi_get_capital_deposit_hisrec({"coin": "EUR"})) == 1
    second = client.sapi_get_fiat_orders({"transactionType": 0, "rows": 1, "page": 2})
    assert (second["data"], int(second["total"])) == ([], 1)


def test_all_market_types_load_when_every_url_points_here(venue):
    client = ccxt.binance({"apiKey": venue.alice.key, "secret": venue.alice.secret})
    for name in list(client.urls["api"]):
        if isinstance(client.urls["api"][name], str):
            path = client.urls["api"][name].split("/", 3)[-1]
            client.urls["api"][name] = f"{venue.http(0)}/{path}"
    client.load_markets()
    assert client.fetch_balance()["ETH"]["total"] == 10.0


def test_a_node_that_has_not_caught_up_is_a_passing_trouble(venue):
    client = connect(venue, venue.alice)
    client.load_markets()
    for node in range(3):
        venue.kill(node)
    venue.start(0)
    # Without the others nobody knows how old its market is.

    def refusal():
        assert venue.processes[0].poll() is None, venue.log(0)
        with pytest.raises(ccxt.OperationFailed) as failure:
            client.fetch_order_book("BTC/USDT")
        return str(failure.value)

    # At first its port is not open yet.
    until(lambda: "Please try again" in refusal(), refusal)
