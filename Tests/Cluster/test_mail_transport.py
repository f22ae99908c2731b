"""EHLO, STARTTLS, AUTH and error reports, against a real SMTP server on loopback."""

import contextlib
import re
import ssl

import pytest
from aiosmtpd.smtp import AuthResult
from browser import Browser, invite
from castle import Cluster, free_ports
from mail_server import Mailbox
from test_exctl import DONE, exctl, refused
from test_mail import flags
from test_tls import Issuer

USER = "venue@castle.example"
PASSWORD = "a mail password"
TEST = ("mail", "test", "ops@example.com")


def tls(folder):
    """A private CA, and a server's context with a certificate from it."""
    issuer = Issuer(folder)
    issuer.issue(folder / "mail.pem", folder / "mail.key")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "mail.pem", folder / "mail.key")
    return issuer.certificate, context


def submission(context, password=PASSWORD):
    """The options of a server that offers AUTH only after STARTTLS."""
    def check(server, session, envelope, mechanism, login):
        return AuthResult(success=(login.login, login.password) == (USER.encode(), password.encode()), handled=False)

    return {"tls_context": context, "authenticator": check}


@contextlib.contextmanager
def node(folder, *more):
    (folder / "password").write_text(PASSWORD)
    (folder / "password").chmod(0o600)
    port = free_ports(1)[0]
    login = ["--mail-user", USER, "--mail-password-file", str(folder / "password")]
    with Cluster(nodes=1, extra=[*flags(port), *login, *more]) as cluster:
        yield cluster, port


@pytest.fixture(scope="module")
def local(tmp_path_factory):
    """A node with a login for a relay on loopback, and no CA file."""
    with node(tmp_path_factory.mktemp("mail")) as made:
        yield made


def test_a_local_relay_gets_starttls_and_a_login_whatever_its_certificate(local, tmp_path):
    cluster, port = local
    with Mailbox(port, **submission(tls(tmp_path)[1])) as mailbox:
        code, out, err = exctl(cluster, *TEST)
        assert code == DONE and "Warning" not in out, err
        assert mailbox.sessions == [("castle.example", True, True)]


def test_a_server_that_also_offers_kerberos_gets_the_password(local, tmp_path):
    class Kerberized(Mailbox):
        async def auth_GSSAPI(self, server, arguments):
            return AuthResult(success=False, handled=False)

    cluster, port = local
    with Kerberized(port, **submission(tls(tmp_path)[1])) as mailbox:
        assert exctl(cluster, *TEST)[0] == DONE and mailbox.sessions == [("castle.example", True, True)]


@pytest.mark.parametrize("options", [{}, {"tls_context": ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)}],
                         ids=["no STARTTLS", "STARTTLS without a certificate"])
def test_a_local_relay_without_tls_works_and_a_skipped_login_is_reported(local, options):
    cluster, port = local
    with Mailbox(port, **options) as mailbox:
        code, out, err = exctl(cluster, *TEST)
        assert code == DONE and "does not offer AUTH" in out, err
        assert mailbox.sessions == [("castle.example", False, False)]
    cluster.wait_log(0, "does not offer AUTH")


def test_errors_quote_the_reply_and_the_log_omits_the_recipient(local, tmp_path):
    cluster, port = local
    with Mailbox(port, **submission(tls(tmp_path)[1], "another password")):
        assert "535 5.7.8 Authentication credentials invalid" in refused(cluster, *TEST)
    with Mailbox(port):
        said = refused(cluster, "mail", "test", "no-one@example.com")
        assert "550 <no-one@example.com>: there is nobody of this name" in said
        cluster.admin("POST", "/admin/v1/policy", {"signUp": "open"})
        cluster.wait_shown()
        assert Browser(cluster).raw("POST", "/castle/v1/signup", {"name": "no-body@example.com"})[0] == 202
        cluster.wait_log(0, "550 <address> there is nobody of this name")
    assert "no-body" not in cluster.log(0)


class ContentFilter(Mailbox):
    """Rejects every message, and quotes its first link."""

    async def handle_DATA(self, server, session, envelope):
        await super().handle_DATA(server, session, envelope)
        return "554 blocked: " + re.search(r"\S+/#\S+", self.mails[-1][1].get_content())[0]


def test_a_rejected_link_reveals_neither_the_recipient_nor_the_token(local):
    cluster, port = local
    people = ["no-guest@example.com", "guest@example.com"]
    for name in people:
        invite(cluster, name)
    with ContentFilter(port):
        said = [refused(cluster, "person", "password-link", name, "--mail") for name in people]
    assert "550 <address> there is nobody" in said[0] and "no-guest" not in said[0]
    assert "554 blocked: <link>" in said[1] and "invitation=" not in said[1]


def test_a_ca_file_requires_tls_with_a_certificate_from_that_ca(tmp_path, tmp_path_factory):
    ca, context = tls(tmp_path)
    with node(tmp_path, "--mail-ca-file", str(ca), "--mail-helo-name", "[127.0.0.1]") as (cluster, port):
        with Mailbox(port, **submission(context)) as mailbox:
            assert exctl(cluster, *TEST)[0] == DONE
            assert mailbox.sessions == [("[127.0.0.1]", True, True)]
        for options, words in [(submission(tls(tmp_path_factory.mktemp("other"))[1]), "certificate"), ({}, "STARTTLS")]:
            with Mailbox(port, **options) as mailbox:
                assert words in refused(cluster, *TEST)
                assert mailbox.mails == []
