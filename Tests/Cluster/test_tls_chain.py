"""A node adopts a certificate chain only if clients can verify it, and reports the day on which they no longer can."""

import os
import re
import signal
import socket
import ssl
import subprocess

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa

from castle import BUILD, Cluster, until
from certificates import DAY, Certificate, install, pem
from test_exctl import DONE, exctl
from test_handover import Crowd
from test_secret import new_secret

ROOT, OTHER_ROOT, PUBLIC_ROOT = (Certificate(name, ca=True, ends=3000) for name in ("root", "other", "public"))
RETIRED_ROOT = Certificate("retired", ca=True, ends=-1)
ISSUER = Certificate("issuer", ROOT, ca=True, ends=1000)
END, REFUSED = "castle_tls_certificate_end_seconds", "castle_tls_certificate_refused"
# An empty list of Certificate Transparency timestamps.
LOGGED = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.3.6.1.4.1.11129.2.4.2"), b"\x04\x02\x00\x00")
FOR_CLIENTS = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CLIENT_AUTH])


def below(*issuers, **options):
    return [Certificate("node", issuers[0], **options), *issuers]


def issuer(parent=ROOT, name="next issuer", **options):
    return Certificate(name, parent, **{"ca": True, "ends": 1000, **options})


def cross_signed(root, name, ends=-1):
    return Certificate(name, RETIRED_ROOT, ca=True, key=root.key, ends=ends)


def three_levels(**upper_options):
    upper = issuer(name="upper", **upper_options)
    return below(issuer(upper), upper)


def node_with(chain, roots=(ROOT, OTHER_ROOT, PUBLIC_ROOT)):
    """A node that is not started yet. Its system trusts only PUBLIC_ROOT, and its clients trust `roots`."""
    cluster = Cluster(nodes=1, extra=["--request-weight-per-minute", "10000000"])
    folder = cluster.folder
    install(folder, chain)
    cluster.extra += ["--tls-certificate", str(folder / "tls.pem"), "--tls-key", str(folder / "tls.key")]
    (folder / "system.pem").write_bytes(pem([PUBLIC_ROOT]))
    cluster.variables = lambda _: {"SSL_CERT_FILE": str(folder / "system.pem")}
    (folder / "roots.pem").write_bytes(pem(roots))
    cluster.tls = trusting(roots)
    return cluster


def trusting(roots):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=pem(roots).decode())
    return context


def renew(cluster, chain):
    """Returns the node's verdict."""
    def verdicts():
        return re.findall(r".*(?:stays in use|use the reloaded TLS).*", cluster.log(0))

    before = len(verdicts())
    install(cluster.folder, chain)
    return until(30, "the node ignores the new files", lambda: verdicts()[before:])[0]


def served(cluster):
    """The certificate that Python verifies."""
    with socket.create_connection(("127.0.0.1", cluster.client_ports[0])) as plain:
        with cluster.tls.wrap_socket(plain, server_hostname="127.0.0.1") as link:
            return link.getpeercert(binary_form=True)


def control(cluster, *command):
    url = f"https://127.0.0.1:{cluster.admin_ports[0]}"
    return exctl(cluster, *command, "--ca", str(cluster.folder / "roots.pem"), urls=url)


def check_clients(cluster, chain):
    assert served(cluster) == chain[0].der
    roots = str(cluster.folder / "roots.pem")
    url = f"https://127.0.0.1:{cluster.client_ports[0]}/api/v3/ping"
    subprocess.run(["curl", "-fsS", "--noproxy", "*", "--cacert", roots, url], check=True, capture_output=True)
    code, _, err = control(cluster, "status")
    assert code == DONE, err


def python_accepts(chain, folder):
    """Shakes hands in memory, so that a client confirms that a bad chain is bad."""
    install(folder, chain)
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.set_ciphers("DEFAULT:@SECLEVEL=0")
    server.load_cert_chain(folder / "tls.pem", folder / "tls.key")
    there, back = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = trusting([ROOT, OTHER_ROOT, PUBLIC_ROOT]).wrap_bio(back, there, server_hostname="127.0.0.1")
    for side in (client, server.wrap_bio(there, back, server_side=True), client):
        try:
            side.do_handshake()
        except ssl.SSLWantReadError:
            continue
        except ssl.SSLCertVerificationError:
            return False
    return True


BAD = {
    "expired intermediate": (lambda: below(issuer(ends=-1)), "CN=next issuer, which expired on"),
    "expired upper intermediate": (lambda: three_levels(ends=-1), "CN=upper, which expired on"),
    "future intermediate": (lambda: below(issuer(begins=2)), "CN=next issuer, which is not valid until"),
    "missing intermediate": (lambda: below(ISSUER)[:1], "lacks its issuer /CN=issuer"),
    "missing public intermediate": (lambda: below(issuer(PUBLIC_ROOT), extensions=[LOGGED])[:1], "lacks its issuer"),
    "stale intermediate": (lambda: [*below(issuer())[:1], ISSUER], "lacks its issuer /CN=next issuer"),
    "intermediate with another key": (lambda: [*below(issuer())[:1], issuer()], "lacks its issuer /CN=next issuer"),
    "no CA": (lambda: below(issuer(ca=False)), "CN=next issuer, which"),
    "no constraints": (lambda: below(issuer(ca=None)), "CN=next issuer, which"),
    "bad signature": (lambda: below(ISSUER, signer=ROOT.key), "signature"),
    "bad signature of the root": (lambda: below(issuer(PUBLIC_ROOT, signer=ROOT.key)), "signature"),
    "for clients only": (lambda: below(ISSUER, extensions=[FOR_CLIENTS]), "purpose"),
    "weak key": (lambda: below(ISSUER, key=rsa.generate_private_key(65537, 1024)), "too weak"),
}


@pytest.fixture(scope="module")
def trading():
    chain = below(ISSUER)
    with node_with(chain) as cluster:
        crowd = Crowd(cluster, count=1)
        with crowd:
            yield cluster, chain, crowd
        assert crowd.troubles() == []


@pytest.mark.parametrize("fault", BAD)
def test_a_chain_that_clients_reject_does_not_replace_one_that_works(trading, fault, tmp_path):
    cluster, working, crowd = trading
    make, words = BAD[fault]
    chain = make()
    assert python_accepts(working, tmp_path) and not python_accepts(chain, tmp_path)
    verdict = renew(cluster, chain)
    assert "stays in use" in verdict and words in verdict, verdict
    check_clients(cluster, working)
    metrics = cluster.metrics(0)
    assert (metrics[REFUSED], metrics[END]) == (1, working[0].end)
    crowd.goes_on(5)


@pytest.mark.parametrize(("working", "chain"), [
    (below(issuer(PUBLIC_ROOT)), below(issuer(issuer(PUBLIC_ROOT, "upper")), extensions=[LOGGED])),
    (below(issuer(PUBLIC_ROOT)), below(issuer(Certificate("staging", ca=True)), extensions=[LOGGED])),
    ([*below(ISSUER), ROOT], below(issuer())[:1]),
], ids=["no upper intermediate", "staging CA", "only the leaf"])
def test_a_renewal_must_not_lose_the_path_to_a_root(working, chain, tmp_path):
    assert not python_accepts(chain, tmp_path)
    with node_with(working) as cluster:
        verdict = renew(cluster, chain)
        assert "stays in use" in verdict and "with a private CA, its self-signed root" in verdict, verdict
        check_clients(cluster, working)
        assert cluster.metrics(0)[REFUSED] == 1
        private = [*below(issuer(OTHER_ROOT)), OTHER_ROOT]
        assert "use the reloaded" in renew(cluster, private)
        check_clients(cluster, private)


def test_a_valid_cross_signed_root_can_be_replaced_by_the_root():
    with node_with([*below(ISSUER), cross_signed(ROOT, "root", ends=500)]) as cluster:
        assert "stays in use" in renew(cluster, below(ISSUER))
        for chain in ([*below(ISSUER), ROOT], below(ISSUER)):
            assert "use the reloaded" in renew(cluster, chain)
            check_clients(cluster, chain)


@pytest.mark.parametrize("root", [[], [ROOT]], ids=["without the root", "with the root"])
def test_an_expired_copy_of_the_working_root_is_ignored(root):
    with node_with([*below(ISSUER), *root]) as cluster:
        chain = [*below(ISSUER), Certificate("root", ca=True, key=ROOT.key, ends=-1)]
        assert "use the reloaded" in renew(cluster, chain)
        check_clients(cluster, chain)
        assert cluster.metrics(0)[REFUSED] == 0
        assert "CN=retired, which expired" in renew(cluster, [*below(issuer(RETIRED_ROOT)), RETIRED_ROOT])


def test_chains_that_clients_accept_are_adopted_with_their_earliest_expiry():
    alone, misordered = Certificate("node"), three_levels(ends=3)
    # Each chain follows the one before. The number is the position of the certificate that limits it.
    steps = [
        (below(issuer(ends=2)), 1),
        ([*below(ISSUER), cross_signed(ROOT, "root")], 0),
        ([misordered[0], misordered[2], misordered[1]], 1),
        (below(issuer(OTHER_ROOT, "other issuer")), 0),
        (below(ROOT)[:1], 0),
        ([*below(issuer(PUBLIC_ROOT)), cross_signed(PUBLIC_ROOT, "public")], 0),
        ([*below(issuer(PUBLIC_ROOT)), cross_signed(PUBLIC_ROOT, "public", ends=2)], 0),
        ([*below(ISSUER), cross_signed(ROOT, "root", ends=2), ROOT], 0),
        ([alone], 0),
    ]
    with node_with(below(ISSUER), roots=[ROOT, OTHER_ROOT, PUBLIC_ROOT, alone]) as cluster:
        crowd = Crowd(cluster, count=1)
        with crowd:
            for chain, limit in steps:
                verdict = renew(cluster, chain)
                assert "use the reloaded" in verdict, verdict
                check_clients(cluster, chain)
                metrics = cluster.metrics(0)
                assert (metrics[REFUSED], metrics[END]) == (0, chain[limit].end)
        assert crowd.troubles() == []


def test_health_and_the_checklist_report_a_near_expiry_and_a_rejected_renewal():
    def expect(*wanted):
        """Each finding is the severity in the checklist, and the words of the warning."""
        def severities():
            items = cluster.admin("GET", "/admin/v1/checklist")["items"]
            return [item["severity"] for item in items if item["topic"] == "tls"]

        until(30, severities, lambda: severities() == [severity for severity, _ in wanted])
        code, out, _ = control(cluster, "health")
        warnings = out.splitlines()[1:]
        assert code == DONE and len(warnings) == len(wanted), out
        assert all(words in line for line, (_, words) in zip(warnings, wanted, strict=True)), out

    with node_with(below(issuer(ends=13))) as cluster:
        expiry = "warning", "chain expires on"
        expect(expiry)
        renew(cluster, below(issuer(ends=-1)))
        expect(("danger", "CN=next issuer, which expired on"), expiry)
        renew(cluster, below(issuer(ends=15)))
        expect()


def restart(cluster, **changes):
    cluster.kill(0)
    cluster.serve(0, **changes)


def config_check(cluster):
    (cluster.folder / "empty.conf").touch()
    return subprocess.run(
        [BUILD / "exnode", "config", "check", cluster.folder / "empty.conf", *cluster.arguments(0)[1:]],
        capture_output=True, text=True, env={"PATH": os.environ["PATH"]}, check=True).stdout


@pytest.mark.parametrize("fault", ["expired intermediate", "missing intermediate", "bad signature"])
def test_a_restart_does_not_adopt_a_rejected_renewal(fault):
    make, words = BAD[fault]
    with node_with(below(ISSUER)) as cluster:
        working = below(ISSUER)
        assert "use the reloaded" in renew(cluster, working)
        assert "stays in use" in renew(cluster, make())
        for _ in range(2):
            restart(cluster)
            check_clients(cluster, working)
            assert cluster.metrics(0)[REFUSED] == 1 and words in control(cluster, "health")[1]
        saved = (cluster.folder / "node1" / "tls").read_bytes()
        assert b"PRIVATE KEY" not in saved and working[0].der not in saved
        cluster.kill(0)
        install(cluster.folder, good := below(ISSUER))
        cluster.serve(0)
        check_clients(cluster, good)
        assert cluster.metrics(0)[REFUSED] == 0


@pytest.mark.parametrize(("spoil", "words"), [
    (lambda file: file.write_bytes(file.read_bytes()[:-200]), "is incomplete"),
    (lambda file: file.write_bytes(pem(below(ISSUER))), "does not belong"),
    (lambda file: file.unlink(), "No such file"),
    (lambda file: install(file.parent, below(ISSUER)[:1]), "lacks its issuer"),
], ids=["truncated", "another key", "deleted", "missing intermediate"])
def test_a_node_that_crashes_during_a_renewal_starts_with_the_old_pair(spoil, words):
    working = below(ISSUER)
    with node_with(working) as cluster:
        cluster.kill(0)
        spoil(cluster.folder / "tls.pem")
        assert re.search(f"warning: .*{words}.*stays in use", config_check(cluster))
        cluster.serve(0)
        check_clients(cluster, working)
        assert cluster.metrics(0)[REFUSED] == 1
        install(cluster.folder, good := below(ISSUER))
        until(30, "the repaired pair is not used", lambda: served(cluster) == good[0].der)


def test_a_rejection_says_that_the_old_pair_has_expired_too():
    with node_with(below(ISSUER)) as cluster:
        assert "use the reloaded" in renew(cluster, below(ISSUER, ends=15 / DAY))
        cluster.kill(0)
        (cluster.folder / "tls.pem").unlink()
        until(60, "the expiry is hidden", lambda: re.search("stays in use, but it .*expired", config_check(cluster)), 1)


def test_the_old_pair_outlasts_a_rotation_of_the_secret_and_a_start_with_the_retired_one():
    working = below(ISSUER)
    with node_with(working) as cluster:
        assert "stays in use" in renew(cluster, below(issuer(ends=-1)))
        new = new_secret(cluster)
        restart(cluster, **{"--next-secret-file": new})
        assert control(cluster, "key", "reseal")[0] == DONE
        restart(cluster, **{"--cluster-secret-file": new})
        check_clients(cluster, working)
        cluster.kill(0, signal.SIGTERM)
        # Without the old pair, the node cannot see what this chain lacks.
        install(cluster.folder, below(ISSUER)[:1])
        cluster.start(0)
        assert cluster.processes[0].wait(timeout=30) != 0
        cluster.serve(0, **{"--cluster-secret-file": new})
        check_clients(cluster, working)


def test_a_start_without_tls_deletes_the_old_pair():
    with node_with(below(ISSUER)) as cluster:
        saved = cluster.folder / "node1" / "tls"
        assert saved.exists()
        cluster.extra, cluster.tls = [], None
        restart(cluster)
        assert not saved.exists()


@pytest.mark.parametrize("surplus", [
    [], [Certificate("root", ca=True, key=ROOT.key, ends=-1)], [cross_signed(ROOT, "root")],
], ids=["no root", "expired root", "expired cross-signed root"])
def test_a_restart_keeps_the_root_that_only_an_earlier_chain_had(surplus):
    with node_with([*below(ISSUER), ROOT]) as cluster:
        working = [*below(ISSUER), *surplus]
        assert "use the reloaded" in renew(cluster, working)
        restart(cluster)
        assert cluster.metrics(0)[REFUSED] == 0
        assert "stays in use" in renew(cluster, below(issuer(Certificate("staging", ca=True))))
        restart(cluster)
        check_clients(cluster, working)


def test_a_chain_that_is_not_valid_yet_at_a_restart_is_adopted_when_it_is():
    working = below(ISSUER)
    with node_with(working) as cluster:
        cluster.kill(0)
        install(cluster.folder, chain := below(issuer(begins=10 / DAY)))
        cluster.serve(0)
        until(60, "the chain is never adopted", lambda: served(cluster) == chain[0].der)
        assert "stays in use" in cluster.log(0)


@pytest.mark.parametrize("contents", [b"", b"\x00\x01\xff\xff\xff\xff", b"\x00\x01\x00\x00\x00\x20" + b"\x01" * 32])
def test_a_damaged_copy_of_the_last_chain_is_replaced(contents):
    working = below(ISSUER)
    with node_with(working) as cluster:
        (cluster.folder / "node1" / "tls").write_bytes(contents)
        restart(cluster)
        assert "stays in use" in renew(cluster, below(issuer(ends=-1)))
        restart(cluster)
        check_clients(cluster, working)


def test_intermediates_are_sent_in_order():
    leaf, lower, upper = three_levels()
    with node_with([leaf, upper, lower]) as cluster:
        shown = subprocess.run(
            ["openssl", "s_client", "-connect", f"127.0.0.1:{cluster.client_ports[0]}"],
            stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout
        assert re.findall(r"\d s:CN ?= ?(.*)", shown) == ["node", "next issuer", "upper"]


def test_a_chain_that_is_not_valid_yet_is_adopted_when_it_is():
    with node_with(below(ISSUER)) as cluster:
        chain = below(issuer(begins=5 / DAY))
        install(cluster.folder, chain)
        cluster.processes[0].send_signal(signal.SIGHUP)
        until(60, "the chain is never adopted", lambda: served(cluster) == chain[0].der)


def test_a_node_starts_with_an_expired_cross_signed_root_and_keeps_its_guard():
    surplus = cross_signed(ROOT, "root")
    chain = [*below(ISSUER), surplus]
    with node_with(chain) as cluster:
        check_clients(cluster, chain)
        assert cluster.metrics(0)[END] == chain[0].end
        assert "use the reloaded" in renew(cluster, [*below(ISSUER), surplus])
        assert "stays in use" in renew(cluster, [*below(issuer(ends=-1)), surplus])


def test_neither_a_start_nor_a_reload_hides_an_expired_upper_intermediate(tmp_path):
    chain = three_levels(ends=-1)
    assert not python_accepts(chain, tmp_path)
    cluster = node_with(chain)
    cluster.tls.check_hostname, cluster.tls.verify_mode = False, ssl.CERT_NONE
    with cluster:
        assert cluster.metrics(0)[REFUSED] == 1
        renew(cluster, chain)
        until(30, "the reload drops the doubt", lambda: cluster.log(0).count("CN=upper, which has expired") == 2)
        assert cluster.metrics(0)[REFUSED] == 1
        restart(cluster)
        assert cluster.metrics(0)[REFUSED] == 1
        renew(cluster, three_levels())
        until(30, "the alert stays", lambda: cluster.metrics(0)[REFUSED] == 0)


def test_a_node_with_a_bad_chain_starts_reports_it_and_takes_a_good_one():
    chain = below(issuer(ends=-1))
    cluster = node_with(chain)
    verifying, cluster.tls = cluster.tls, trusting([ROOT])
    cluster.tls.check_hostname, cluster.tls.verify_mode = False, ssl.CERT_NONE
    assert re.search("warning: .*next issuer, which expired", config_check(cluster))
    with cluster:
        assert "next issuer, which expired" in cluster.log(0)
        metrics = cluster.metrics(0)
        assert (metrics[REFUSED], metrics[END]) == (1, chain[1].end)
        until(30, "the checklist is silent", lambda: "has expired" in str(cluster.admin("GET", "/admin/v1/checklist")))
        advice = control(cluster, "status")[2]
        assert "has expired); renew it" in advice and "--ca" not in advice, advice
        good = below(ISSUER)
        renew(cluster, good)
        cluster.tls = verifying
        check_clients(cluster, good)
        assert cluster.metrics(0)[REFUSED] == 0
