"""Every optional feature of the chart at once, against real servers."""

import re
import secrets
import ssl
import subprocess
import types
import urllib.parse

import pytest
from aiosmtpd.smtp import AuthResult

import providers
from browser import Browser
from castle import Customer, exchange
from chain_node import ChainNode
from fix import Key, Session
from installation import SERVERS, VOTERS, eventually, reachable
from mail_server import Mailbox
from object_store import REGION, ObjectStore
from servers import Prometheus
from test_tls import Issuer, serial
from test_webhooks import Receiver

SITE = "https://castle.example"
MAIL_PASSWORD = "a password with $(SPACES)"
NAMES = "IP:127.0.0.1,DNS:*.castle-nodes.features.svc"


@pytest.fixture(scope="module")
def issuer(castle):
    """The authority of all servers. `pair` and `context` hold the certificate of those outside the cluster."""
    made = Issuer(castle.folder)
    made.pair = (castle.folder / "servers.pem", castle.folder / "servers.key")
    made.issue(*made.pair, names=f"IP:127.0.0.1,IP:{SERVERS}")
    made.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    made.context.load_cert_chain(*made.pair)
    castle.set_secret("authority", {"ca.crt": made.certificate.read_text()})
    return made


def issue_node_certificate(castle, issuer, names=NAMES):
    pair = (castle.folder / "tls.crt", castle.folder / "tls.key")
    issuer.issue(*pair, names=names)
    files = {file.name: file.read_text() for file in pair}
    castle.set_secret("tls", {"ca.crt": issuer.certificate.read_text(), **files})


@pytest.fixture(scope="module")
def store(issuer):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("AWS_CA_BUNDLE", str(issuer.certificate))
        with ObjectStore(*issuer.pair) as running:
            yield running


@pytest.fixture(scope="module")
def mailbox(issuer):
    def check(server, session, envelope, mechanism, login):
        return AuthResult(success=(login.login, login.password) == (b"venue", MAIL_PASSWORD.encode()), handled=False)

    with Mailbox(tls_context=issuer.context, authenticator=check) as running:
        yield running


@pytest.fixture(scope="module")
def provider(issuer):
    made = providers.Scripted()
    made.server.socket = issuer.context.wrap_socket(made.server.socket, server_side=True)
    made.base, made.issuer = (reachable(url).replace("http:", "https:") for url in (made.base, made.issuer))
    with made:
        yield made


@pytest.fixture(scope="module")
def venue(castle, issuer, store, mailbox, provider):
    """The installation, with the attributes through which the clients of Tests/Cluster reach its node ports."""
    keys = {"AWS_ACCESS_KEY_ID": store.key, "AWS_SECRET_ACCESS_KEY": store.secret}
    castle.set_secret("bucket", keys)
    # History would otherwise move after a day.
    castle.set_secret("archive", {**keys, "EXNODE_DRILL_HISTORY_MS": "5000"})
    castle.set_secret("smtp", {"password": MAIL_PASSWORD})
    castle.set_secret("oidc", {"client-secret": providers.SECRET})
    castle.set_secret("tracing", {"trace.headers": "Authorization: Bearer token"})
    bucket = {"endpoint": reachable(store.url), "region": REGION, "caSecret": "authority"}
    castle.values = {
        "publicUrl": SITE, "service": {"type": "NodePort"}, "tls": {"existingSecret": "tls", "ports": "all"},
        "trustedProxies": ["192.0.2.0/28"], "ingress": {"enabled": True, "host": "castle.example", "tlsSecret": "tls"},
        "fix": {"enabled": True, "service": {"type": "NodePort"}}, "extraSecrets": ["tracing"],
        "settings": {
            "web-name": "Venue: $(POD) & \"Söhne\"", "history-archive-mib": 0, "outcomes-max": 8_000_000,
            "trace-url": "http://127.0.0.1:1", "trace-sample-ratio": 0.001,
            "trace-headers-file": "/dev/shm/castle/trace.headers"},
        "mail": {"url": f"smtp://{SERVERS}:{mailbox.port}", "from": "venue@castle.example", "user": "venue",
                 "existingSecret": "smtp", "caSecret": "authority"},
        "oidc": {"issuer": provider.issuer, "clientId": providers.CLIENT, "existingSecret": "oidc",
                 "caSecret": "authority"},
        "backup": {"enabled": True, "url": "s3://venue/backups", "existingSecret": "bucket", **bucket},
        "archive": {"url": "s3://venue/history", "days": 1, "existingSecret": "archive", **bucket},
        "readers": {"enabled": True, "resources": {"requests": {"cpu": "100m"}}}, "reserves": {"enabled": True}}
    issue_node_certificate(castle, issuer, "DNS:castle.example")
    assert "must be valid for castle-0.castle-nodes.features.svc" in castle.rejected("upgrade", "--install")
    issue_node_certificate(castle, issuer)
    castle.upgrade()
    ports = {port["name"]: [port["nodePort"]] for service in castle.get("service", "castle", "castle-fix")["items"]
             for port in service["spec"]["ports"]}

    def admin(method, path, body, node):
        return castle.exctl("key", "create", body["account"], "--public-key", "/dev/stdin", input=body["publicKey"])

    return types.SimpleNamespace(
        client_ports=ports["https"], fix_ports=ports["fix"], market_ports=ports["fix-market"], tls=issuer.trust(),
        admin=admin, alive=lambda: [0])


@pytest.fixture(scope="module")
def anna(castle, venue):
    keys = castle.exctl("account", "create", "anna", "--per-10-seconds", 1000)
    castle.exctl("deposit", "anna", "USDT", 1000, "--id", "first")
    return Customer(venue, "anna", keys["apiKey"], keys["secretKey"], keys["accountId"])


def nodes(castle):
    return VOTERS + castle.ready_pods("castle-readers")


def page(castle, pod, path):
    """Returns a path of one pod's client port."""
    name = "pod.castle-nodes.features.svc"
    return castle.exec("curl", "-fsS", "--cacert", "/etc/castle-secrets/ca.crt", "--resolve", f"{name}:8081:127.0.0.1",
                       f"https://{name}:8081{path}", pod=pod)


def test_settings_arrive_as_they_were_written(castle, venue):
    assert len(nodes(castle)) == 4
    build = re.search(r"/web/(\w{16})/", page(castle, "castle-0", "/"))[1]
    manifest = Browser(venue).send("GET", f"/web/{build}/castle.webmanifest")
    assert manifest["name"] == castle.values["settings"]["web-name"]
    assert "TradingView" in page(castle, "castle-0", f"/web/{build}/vendor/lightweight-charts.js")


def test_fix_sessions_trade_through_their_service(castle, venue, anna):
    key = Key(venue, anna.account)
    with Session(key).log_on() as orders, Session(key, market=True, name="DATA").log_on():
        orders.ask("D", "11=fix1|55=BTCUSDT|54=1|40=2|38=0.001|44=40000|59=3").has("35=8|150=0")
    assert anna.get("/api/v3/order", symbol="BTCUSDT", origClientOrderId="fix1")["status"] == "EXPIRED"


def test_mail_is_sent_with_the_password(castle, venue, mailbox):
    castle.exctl("mail", "test", "anna@example.com")
    assert mailbox.to("anna@example.com") and mailbox.sessions[-1] == ("castle.example", True, True)


def test_a_customer_signs_up_through_the_provider(castle, venue, provider):
    castle.exctl("people", "policy", "signup=open")
    ada = Browser(venue)
    response = provider.authorize(ada.send("POST", "openid/start")["url"], "ada")
    ada.send("POST", "openid/callback", dict(urllib.parse.parse_qsl(response)))
    assert ada.send("POST", "openid/signup")["account"]


def test_history_moves_to_the_archive(castle, venue, anna, store):
    def has_moved():
        # The orders of an account with little history stay in the local index.
        order = {"side": "BUY", "type": "LIMIT", "quantity": "0.001", "price": "40000", "timeInForce": "IOC"}
        anna.batch("BTCUSDT", [{**order, "newClientOrderId": secrets.token_hex(8)} for _ in range(20)])
        return set(store.keys("venue", "history/")) - {"history/probe"}

    eventually(120, "no history is archived", has_moved)
    assert anna.orders("BTCUSDT")[0]["clientOrderId"] == "fix1"


def test_every_node_serves_the_proof_of_liabilities(castle, venue, anna):
    assert exchange(venue.client_ports[0], "GET", "/castle/v1/reserves", tls=venue.tls)[2] == {"published": False}
    castle.kubectl("create", "job", "--from=cronjob/castle-reserves", "proof")
    castle.kubectl("wait", "--for=condition=Complete", "--timeout=120s", "job/proof")
    summary, = {page(castle, pod, "/castle/v1/reserves") for pod in nodes(castle)}
    assert '"liabilities":"1000.00000000"' in summary


def test_a_renewed_certificate_needs_no_restart(castle, venue, issuer):
    old = serial(venue.client_ports[0], venue.tls)
    issue_node_certificate(castle, issuer)
    eventually(150, "the old certificate is still in use", lambda: all(
        serial(venue.client_ports[0], venue.tls) != old for _ in range(20)))
    assert {status["restartCount"] for pod in nodes(castle)
            for status in castle.get("pod", pod)["status"]["containerStatuses"]} == {0}


def test_a_pod_with_tls_drains_and_is_replaced(castle, venue):
    follow = subprocess.Popen(
        ["kubectl", "-n", castle.namespace, "logs", "--follow", "castle-2"], stdout=subprocess.PIPE)
    castle.lose_volumes("castle-2")
    assert b"drained" in follow.communicate(timeout=60)[0]
    castle.exec("/etc/castle/join.py")
    assert castle.ids() == [1, 2, 6]


def test_the_webhook_exporter_resumes_in_a_new_pod(castle, venue, anna, tmp_path):
    with Receiver(tmp_path, SERVERS) as receiver:
        token = castle.exctl("service", "create", "books", "--role", "reporting")["token"]
        castle.set_secret("books", {
            "token": token, "secret": receiver.secret, "ca.crt": receiver.authority.read_text()})
        castle.upgrade(webhooks={"books": {
            "url": receiver.url, "existingSecret": "books", "caSecret": "books", "types": ["funds*"]}})
        eventually(60, "no webhook arrives", receiver.events)
        castle.kubectl("delete", "pod", "castle-webhook-books-0")
        castle.exctl("deposit", "anna", "USDT", 1, "--id", "second")
        eventually(90, "the exporter does not resume", lambda: receiver.events()[-1]["id"] == "second")
        assert [event["id"] for event in receiver.events()] == ["first", "second"]


def test_the_connector_credits_a_deposit(castle, venue):
    chain = ChainNode(castle.folder)
    try:
        chain.flags = ["-rpcallowip=10.244.0.0/16"]
        chain.create()
        castle.exctl("asset", "add", "LTC")
        castle.exctl("network", "set", "LTC", "LTC", "deposits=on", "default=on", "confirmations=1",
                     "addressFormat=segwit:rltc", "creditMax=1000", "networkFeeMax=1")
        token = castle.exctl("service", "create", "ltc-1", "--role", "custody")["token"]
        castle.exctl("connector", "bind", "ltc-1", "LTC")
        castle.set_secret("ltc", {"token": token, "rpc-cookie": chain.cookie.read_text()})
        settings = {"asset": "LTC", "network": "LTC", "chain": "regtest", "rpc-url": f"http://{SERVERS}:{chain.port}",
                    "hot-min": 0.00001, "address-stock": 10, "poll-milliseconds": 500}
        wrong = {"ltc": {"existingSecret": "ltc", "settings": {**settings, "fee-rate-max": "many"}}}
        assert "connectors.ltc" in (output := castle.rejected("upgrade", connectors=wrong)) and "fee-rate-max" in output
        castle.upgrade(connectors={"ltc": {"existingSecret": "ltc", "settings": settings}})
        chain.pay(castle.exctl("address", "fees", "LTC")["address"], 2)
        chain.mine()
        eventually(60, "the deposit is not credited", lambda: "LTC" in castle.exec("exctl", "account", "show", 2))

        connector = {"pod": "castle-connector-ltc-0"}
        castle.exec("touch", "/var/lib/castle/pause", **connector)
        castle.kubectl("delete", "pod", connector["pod"])
        castle.wait_log(connector["pod"], "paused for maintenance")
        # The pod's second container has saved the journal before it became ready.
        castle.exec("mv", "/var/lib/castle/journal", "/var/lib/castle/journal.damaged", **connector)
        castle.kubectl("exec", connector["pod"], "-c", "backup", "--", "/etc/castle/journal.py", "restore")
        castle.exec("excustody", "reconcile", "--config", "/etc/castle/connector-ltc.conf", **connector)
        castle.exec("rm", "/var/lib/castle/pause", **connector)
        eventually(60, "the connector does not resume", lambda: castle.ready_pods("castle-connector-ltc"))
    finally:
        chain.kill()


def test_a_connector_without_a_running_pod_raises_its_alert(castle, venue):
    castle.helm("upgrade", patches={"pods": {"connectors": {"spec": {"nodeSelector": {"pool": "absent"}}}}})
    castle.kubectl("delete", "pod", "castle-connector-ltc-0")
    with Prometheus(castle) as prometheus:
        eventually(60, "no pod is discovered", lambda: prometheus.query("up"))
        labels, = prometheus.wait_alert("CastleConnectorDown", "pending")
    assert labels["instance"] == "castle-connector-ltc-0"
