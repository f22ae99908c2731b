"""Files that people write mean the same however their editor saved them, or one line says what is wrong where."""

import codecs
import secrets
import subprocess

import pytest

from castle import BUILD, Cluster
from test_refusals import one_line, run

WINDOWS = ("\n", "\r\n")


def in_utf16(text, mark=codecs.BOM_UTF16_LE):
    return mark + text.encode("utf-16-le" if mark == codecs.BOM_UTF16_LE else "utf-16-be")


FORMS = {
    "mark": lambda text: codecs.BOM_UTF8 + text.encode(),
    "utf16": lambda text: in_utf16(text.replace(*WINDOWS)),
    "utf16-high": lambda text: in_utf16(text, codecs.BOM_UTF16_BE),
    "crlf": lambda text: text.replace(*WINDOWS).encode(),
    "cr": lambda text: text.replace("\n", "\r").encode(),
    "mixed": lambda text: text.replace(*WINDOWS, 2).encode() + b"\n\n \r\n",
    "spaces": lambda text: "".join(
        f"\N{NO-BREAK SPACE}{line}\N{NO-BREAK SPACE}\n" for line in text.splitlines()).encode(),
}

# The port tells that everything was read: it is taken, so the node says so and ends.
SETTINGS = """\
# The first node
id = 1
data-dir = "node # 1"
peers = 1=127.0.0.1:{port}
peer-listen = 127.0.0.1:{port}

admin-token-file = token
log-level = info
"""


@pytest.fixture(scope="module")
def single():
    with Cluster(nodes=1) as running:
        yield running


def start(folder, settings):
    (folder / "node.conf").write_bytes(settings)
    (folder / "token").write_text(secrets.token_hex(16))
    (folder / "token").chmod(0o600)
    done = subprocess.run(
        [BUILD / "exnode", "--config", "node.conf"], cwd=folder, stdin=subprocess.DEVNULL, capture_output=True,
        text=True, timeout=20)
    return done.returncode, done.stderr.strip()


def settings(single):
    """Of a node that finds its ports taken."""
    ports = [single.client_ports[0], single.peer_ports[0], single.admin_ports[0]]
    listen = f"client-listen = 127.0.0.1:{ports[0]}\nadmin-listen = 127.0.0.1:{ports[2]}\n"
    return SETTINGS.format(port=ports[1]) + listen


@pytest.mark.parametrize("form", FORMS)
def test_a_configuration_file_in_any_form(single, tmp_path, form):
    code, text = start(tmp_path, FORMS[form](settings(single)))
    assert code == 1 and f"cannot open the admin port 127.0.0.1:{single.admin_ports[0]}" in text, text
    assert (tmp_path / "node # 1" / "identity").exists()


def test_comments_capitals_and_underscores_in_a_configuration_file(single, tmp_path):
    changed = settings(single).replace("id = 1", "ID = 1 # of one").replace("data-dir", "DATA_DIR")
    changed = changed.replace('"node # 1"', '"node # 1" # a folder')
    code, text = start(tmp_path, changed.encode())
    assert code == 1 and "cannot open the admin port" in text, text
    assert (tmp_path / "node # 1" / "identity").exists()


@pytest.mark.parametrize("old, new, expected", [
    (b"log-level = info", b"log-level: info", "node.conf line 8: expected 'key = value'"),
    (b"log-level", b"log-levels", "node.conf line 8: unknown setting 'log-levels'"),
    (b"= info", b"= inf\xf3", "node.conf is not valid UTF-8; save it as UTF-8"),
    (b"= info", b"= in\0fo", "node.conf contains NUL characters; save it as UTF-8"),
    (b"log-level = info", b"LOG_LEVEL = info\r\nlog-level = info", "node.conf line 9: 'log-level' is given twice"),
])
def test_a_wrong_line_is_named(single, tmp_path, old, new, expected):
    code, text = start(tmp_path, settings(single).replace(*WINDOWS).encode().replace(old, new))
    assert code == 1 and one_line(text) and expected in text, text


@pytest.mark.parametrize("encoding", ["latin-1", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("command", [
    "exnode --config {}", "exctl genesis {}", "exctl audit verify {}", "excustody run --config {}",
    "exctl status --admin-urls {admin} --admin-token-file {}",
    "exbench load --urls {admin} --admin-urls {admin} --admin-token-file {}"])
def test_a_file_in_another_encoding_is_named_with_the_remedy(single, tmp_path, command, encoding):
    path = tmp_path / "saved"
    path.write_text("# Zwölf\n", encoding=encoding)
    program, *arguments = (word.format(path, admin=f"127.0.0.1:{single.admin_ports[0]}") for word in command.split())
    code, text = run([BUILD / program, *arguments])
    assert code == 1 and one_line(text) and str(path) in text and "save it as UTF-8" in text, text


@pytest.mark.parametrize("form", ["mark", "utf16"])
def test_a_file_may_be_a_pipe(single, form):
    done = subprocess.run(
        [BUILD / "exctl", "status", "--admin-token-file", "/dev/stdin",
         "--admin-urls", f"http://127.0.0.1:{single.admin_ports[0]}"],
        input=FORMS[form](single.token + "\n"), capture_output=True, timeout=20)
    assert done.returncode == 0, done.stderr


def test_a_token_file_in_any_form_is_the_same_token(single):
    for name, form in FORMS.items():
        path = single.folder / f"token-{name}"
        path.write_bytes(form(single.token + "\n"))
        code, text = run([
            BUILD / "exctl", "status", "--admin-token-file", path,
            "--admin-urls", f"http://127.0.0.1:{single.admin_ports[0]}"])
        assert code == 0, (name, text)


def test_founders_whose_files_were_saved_differently_found_one_cluster():
    """Genesis, secret and token of each node say the same in other bytes."""
    genesis = subprocess.run([BUILD / "exctl", "genesis"], capture_output=True, text=True, check=True).stdout
    genesis = genesis.replace("castle-demo", "castle-forms")
    noted = "// Ours\n" + genesis.replace('"assets"', '# two coins\n  "assets"').replace("}\n  ]", "},\n  ]")
    cluster = Cluster()
    for node, form in enumerate(["mark", "utf16", "cr"]):
        for name, text in [
            ("genesis", genesis if node else noted),
            ("secret", (cluster.folder / "cluster.secret").read_text()), ("token", cluster.token)]:
            path = cluster.folder / f"{name}{node}"
            path.write_bytes(FORMS[form](text + "\n"))
            path.chmod(0o600)
    start_plain = cluster.start

    def start_with_files(node, **changes):
        files = {
            "--genesis": cluster.folder / f"genesis{node}", "--cluster-secret-file": cluster.folder / f"secret{node}",
            "--admin-token-file": cluster.folder / f"token{node}"}
        start_plain(node, **{**files, **changes})

    cluster.start = start_with_files
    with cluster:
        states = cluster.wait_level()
        assert {s["clusterId"] for s in states} == {"castle-forms"}
        # A key that was sealed at one node opens at the others.
        customer = cluster.customer("buyer", USDT=1000)
        for node in range(3):
            assert customer.balances(node)["USDT"][0] == "1000.00000000"
