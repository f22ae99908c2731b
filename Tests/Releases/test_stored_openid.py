"""Customers whose OpenID identities are in the stored data can still log in through their provider."""

import contextlib
import http.server

import pytest

from browser import Browser
from castle import until
from providers import CLIENT, SECRET, Scripted
from release import FEATURES, unpacked
from test_openid import verified

# The issuer is part of each stored identity, so its port cannot change.
ISSUER_PORT = 22231
# The first customer signed up through the provider and has no password. The second linked an identity later.
LOGINS = {"single": "single@example.org", "second": "linked@example.com"}


class StoredIssuer(Scripted):
    """The scripted provider at the address of the stored issuer. Waits while another test run has the port."""

    def __init__(self):
        super().__init__()
        self.server.server_close()

        def listen():
            with contextlib.suppress(OSError):
                return http.server.ThreadingHTTPServer(("127.0.0.1", ISSUER_PORT), self.server.RequestHandlerClass)

        self.server = until(300, f"port {ISSUER_PORT} stays in use; stop the process that listens on it", listen)
        self.base = self.issuer = f"http://127.0.0.1:{ISSUER_PORT}"

    def respond(self, path, authorization, form):
        return super().respond(path.replace("/.well-known/", "/tenant/.well-known/"), authorization, form)


@pytest.mark.parametrize("name", FEATURES["openid"])
def test_stored_identities_log_in_through_the_provider(name):
    # The provider listens first, so that no node is given its port.
    with StoredIssuer() as provider, unpacked(name) as release:
        (release.folder / "oidc.secret").write_text(SECRET)
        release.start(oidc_client_id=CLIENT)
        for subject, login in LOGINS.items():
            now = int(release.cluster.clock.time())
            browser = verified(
                Browser(release.cluster), provider, subject, iat=now, exp=now + 600, email=f"{subject}@example.org")
            browser.send("POST", "openid/login")
            assert browser.send("GET", "me")["login"] == login
        release.log_in(release.names.admin)
        release.use_exctl_as(release.names.admin)
        assert release.cluster.ctl("verify")["equal"] is True
