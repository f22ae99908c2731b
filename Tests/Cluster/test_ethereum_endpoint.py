"""excustody with Ethereum endpoints that are misconfigured, fail, lag or lie. The tests share one exchange."""

import ssl
import time

import pytest
from castle import Cluster
from chain import full_only
from ethereum import Ethereum
from ethereum_chain import FINALITY, Provider, error, new_address
from test_tls import Issuer


@pytest.fixture(scope="module")
def running():
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as custody:
        custody.fund("anna")
        yield custody


@pytest.fixture
def custody(running):
    settings = dict(running.connector.settings)
    yield running
    running.provider.fault = running.provider.lie = None
    if running.connector.settings != settings:
        running.connector.settings = settings
        running.connector.restart()
    running.check()


def changing(name, change):
    return lambda method, _, result: change(result) if method == name else result


def rejecting_payments(code, message):
    return lambda method, params: method == "eth_estimateGas" and params[0]["value"] != "0x0" and error(code, message)


def without_logs(receipts):
    return [one | {"logs": []} for one in receipts]


@full_only
def test_a_wrong_setup_is_named(custody):
    connector, settings = custody.connector, dict(custody.connector.settings)
    for change, words in [
        ({"chain_id": 1}, "has the chain id 1337"), ({"tokens": f"USDT:{new_address()}:6"}, "has no contract at"),
        ({"tokens": f"USDT:{custody.node.token}:18"}, "reports 6 decimals"),
        ({"hot_address": custody.gas}, "but hot-address is"), ({"cold_address": custody.gas}, "to the mnemonic"),
        ({"start_block": 10**6}, "is after the latest block"), ({"start_block": 2}, "start-block = 1; use these"),
        ({"cold_address": custody.cold.lower()}, "mixed case"),
        ({"tokens": "", "collect_min": "ETH:1"}, "keep it in tokens"),
        ({"second_rpc_url_file": connector.secret("same", custody.provider.url)}, "an independent one"),
    ]:
        connector.settings = dict(settings)
        connector.configure(**change)
        code, text = connector.run("config", "check")
        assert code == 1 and words in text, text
    connector.settings = dict(settings)
    connector.restart(start_block=2)
    connector.wait_health("belongs to ETH on ETH")
    connector.restart(**settings | {"tokens": f"USDT:{custody.node.false_token}:6"})
    connector.wait_health("keep it in tokens")


def test_a_providers_secret_path_works_over_tls_and_is_never_shown(custody, tmp_path):
    issuer, tls, connector = Issuer(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), custody.connector
    issuer.issue(tmp_path / "tls.pem", tmp_path / "tls.key")
    tls.load_cert_chain(tmp_path / "tls.pem", tmp_path / "tls.key")
    with Provider(custody.node, "/v3/hidden1?key=hidden2", tls) as provider:
        connector.restart(rpc_url="", rpc_url_file=connector.secret("url", provider.url + "\r\n"))
        connector.wait_health("rpc-ca-file")
        connector.restart(rpc_ca_file=issuer.certificate)
        custody.in_pool(custody.withdraw("anna", 1))
        provider.fault = lambda *_: error(-32005, f"{provider.url} has exceeded its quota")
        connector.wait_health("has exceeded its quota")
        shown = connector.get("/health") + connector.log() + connector.journal.read_text()
        provider.fault = None
        codes, texts = zip(connector.run("config", "check"), connector.run("check-node"), strict=True)
        assert codes == (0, 0) and "hidden" not in shown + "".join(texts), texts


@pytest.mark.parametrize(("fault", "words"), [
    ((200, b'{"result": []}'), "it is incomplete"),
    pytest.param((200, b'{"result": null}'), "has no result", marks=full_only),
    pytest.param((402, b""), "check your quota", marks=full_only),
    pytest.param((403, b""), "--http.vhosts", marks=full_only),
    pytest.param((429, b""), "limits the rate", marks=full_only),
    pytest.param((502, b"<html>"), "sent no JSON-RPC response", marks=full_only)])
def test_missing_receipts_pause_the_connector_and_lose_no_deposit(custody, fault, words):
    custody.provider.fault = lambda method, _: method == "eth_getBlockReceipts" and fault
    custody.deposit("anna", 1)
    custody.node.finalize()
    custody.connector.wait_health(words)


@full_only
@pytest.mark.parametrize("name", ["eth_sendRawTransaction", "eth_estimateGas", "eth_getBlockReceipts", "eth_call"])
def test_a_timeout_repeats_and_refunds_nothing(custody, name):
    def hang(method, _):
        if method == name:
            custody.provider.fault = None
            time.sleep(21)

    custody.provider.fault = hang
    custody.withdraw("anna", "0.1", "ETH")
    custody.mine_until(lambda: not custody.provider.fault)


@pytest.mark.parametrize("failure", ["stack underflow", "invalid instruction"])
def test_an_error_of_the_endpoint_is_not_the_recipients_rejection(custody, failure):
    custody.provider.fault = lambda method, _: method == "eth_estimateGas" and error(-32000, "header not found")
    name = custody.withdraw("anna", "0.1", "ETH")
    custody.connector.wait_health("header not found")
    assert custody.withdrawal(name)["state"] == "approved"
    custody.provider.fault = rejecting_payments(-32000, failure)
    custody.wait_state(name, "failed")
    del custody.withdrawals[name]


@full_only
def test_an_endpoint_that_is_far_behind_fails_the_health_check(custody):
    stamp = hex(int(time.time()) - 700)
    custody.provider.lie = changing("eth_getBlockByNumber", lambda block: block | {"timestamp": stamp})
    custody.node.mine()
    custody.connector.wait_health("more than ten minutes old")


@full_only
def test_stalled_finality_fails_the_health_check_and_settles_nothing(custody):
    custody.node.finality = 10**6
    name = custody.withdraw("anna", 1)
    custody.in_pool(name)
    custody.node.mine(257)
    custody.connector.wait_health("blocks are not finalized")
    assert custody.withdrawal(name)["state"] == "sent"
    custody.node.finality = FINALITY


@full_only
def test_a_changed_finalized_block_pauses_the_connector(custody):
    other = "0x" + "1" * 64
    custody.provider.lie = changing("eth_getBlockByNumber", lambda block: block | {"parentHash": other})
    custody.node.mine()
    custody.connector.wait_health(f"but is now {other}")
    assert custody.connector.metrics()['paused{reason="wrong_chain"}'] == 1


def test_a_second_endpoint_stops_a_false_credit_outcome_or_refund(custody):
    def inflated(receipts):
        return [one | {"logs": [log | {"data": f"0x{10**12:064x}"} for log in one["logs"]]} for one in receipts]

    def richer(method, params, result):
        return hex(10**20) if (method, params[:1]) == ("eth_getBalance", [address]) else result

    connector, address = custody.connector, custody.addresses["anna"].lower()
    with Provider(custody.node) as second:
        connector.restart(second_rpc_url_file=connector.secret("second", second.url))
        for lie, event in [
            (changing("eth_getBlockReceipts", inflated), lambda: custody.deposit("anna", 1)),
            (changing("eth_getBlockReceipts", without_logs), lambda: custody.in_pool(custody.withdraw("anna", 1))),
            (richer, lambda: None),
        ]:
            event()
            custody.provider.lie = lie
            custody.node.finalize()
            connector.wait_health("disagree about")
            custody.provider.lie = None
            custody.check()
        custody.provider.fault = rejecting_payments(3, "execution reverted")
        custody.withdraw("anna", "0.1", "ETH")
        connector.wait_health("disagree about whether the recipient")
        assert not second.sent


@full_only
def test_check_node_rejects_pruned_receipts_fast_blocks_and_distant_finality(custody):
    def check(words):
        code, text = custody.connector.run("check-node")
        assert code == 1 and words in text, text

    node = custody.node
    node.mine(110)
    first = node.blocks[1].hash.hex()
    with Provider(node) as provider:
        custody.connector.configure(rpc_url=provider.url)
        provider.fault = lambda _, params: params == [f"0x{first}"] and (200, b'{"result": null}')
        check("must keep all blocks and receipts from start-block 1")
        provider.lie = lambda method, params, result: (
            result | {"number": hex(node.head + 4000)} if params == ["latest", False] else result)
        check("blocks are not finalized")
        provider.lie = changing("eth_chainId", lambda _: hex(42161))
        custody.connector.configure(chain_id=42161)
        check("but the connector needs at least 6 for each")


def test_check_node_compares_transfers_with_balances_and_sends_nothing(custody):
    connector = custody.connector
    custody.node.mine(16)
    custody.pay("USDT", 1, new_address())
    custody.node.finalize()
    with Provider(custody.node) as provider:
        connector.configure(rpc_url=provider.url, mnemonic_file="missing", admin_token_file="missing")
        code, text = connector.run("check-node")
        assert code == 0 and text.count("equal their transfers") == 2, text
        for change in (lambda one: {"effectiveGasPrice": "0x1"}, lambda one: {"logs": one["logs"] * 2}):
            provider.lie = changing("eth_getBlockReceipts", lambda receipts: [one | change(one) for one in receipts])
            code, text = connector.run("check-node")
            assert code == 1 and "but its transfers and fees" in text, text
        assert not provider.sent
