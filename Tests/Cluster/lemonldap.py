"""A private instance of Debian's LemonLDAP::NG as an OpenID Connect provider on loopback, and one browser's visits.

It has the package's demonstration users, whose passwords equal their names.
Not here: the expectations (test_openid).
"""

import html
import http.client
import http.cookies
import json
import os
import re
import socket
import subprocess
import urllib.parse

from castle import ROOT, free_ports, until
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from providers import SECRET, Key, fields

HOME = ROOT / ".build/tools/lemonldap/usr/share"
PORTAL = HOME / "lemonldap-ng/portal"


class LemonLDAP:
    client = "castle"

    def __init__(self, folder, site):
        assert PORTAL.exists(), f"LemonLDAP::NG is not in {HOME}; `scripts/test.sh cluster` unpacks it"
        self.folder, self.port = folder, free_ports(1)[0]
        self.issuer, self.redirect = f"http://127.0.0.1:{self.port}", f"{site}/castle/v1/openid/return"
        self.cookies, self.passwords_entered = http.cookies.SimpleCookie(), 0
        key, storage = Key().key, {"Directory": str(folder), "LockDirectory": str(folder)}
        (folder / "lemonldap-ng.ini").write_text(
            "[all]\nlogger = Lemonldap::NG::Common::Logger::Std\nlogLevel = warn\n"
            f"[configuration]\ntype = File\ndirName = {folder}\n"
            f"[portal]\nstaticPrefix = /static\ntemplateDir = {PORTAL}/templates\nlanguages = en\n")
        (folder / "lmConf-1.json").write_text(json.dumps({
            "cfgNum": 1, "cfgDate": 1, "portal": f"{self.issuer}/", "domain": "127.0.0.1", "key": "castle",
            "authentication": "Demo", "userDB": "Same", "whatToTrace": "uid", "macros": {"verified": "1"},
            "locationRules": {"127.0.0.1": {"default": "accept"}},
            "globalStorage": "Apache::Session::File", "globalStorageOptions": storage,
            "persistentStorage": "Apache::Session::File", "persistentStorageOptions": storage,
            # A cache would hide the change that `age_session` makes.
            "localSessionStorage": "", "handlerInternalCache": 0, "tokenUseGlobalStorage": 1,
            # The default module needs ImageMagick even if no form has a CAPTCHA. This one does nothing.
            "captcha": "::Auth::Null",
            "issuerDBOpenIDConnectActivation": 1, "oidcServiceMetaDataIssuer": self.issuer,
            "oidcServiceKeyIdSig": "1",
            "oidcServicePrivateKeySig": key.private_bytes(
                Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()).decode(),
            "oidcServicePublicKeySig": key.public_key().public_bytes(
                Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode(),
            "oidcRPMetaDataExportedVars": {"castle": {"email": "mail", "email_verified": "verified;bool"}},
            # It does not percent-decode Basic credentials, so it logs "Wrong credentials" and Castle posts the secret.
            "oidcRPMetaDataOptions": {"castle": {f"oidcRPMetaDataOptions{name}": value for name, value in {
                "ClientID": self.client, "ClientSecret": SECRET, "RedirectUris": self.redirect,
                "IDTokenSignAlg": "RS256", "RequirePKCE": 1, "BypassConsent": 1}.items()}}}))

    def __enter__(self):
        self.process = subprocess.Popen(
            ["plackup", "-I", HOME / "perl5", "--env", "deployment", "--server", "Standalone",
             "--listen", f"127.0.0.1:{self.port}", PORTAL / "htdocs/index.psgi"],
            env={**os.environ, "LLNG_DEFAULTCONFFILE": str(self.folder / "lemonldap-ng.ini")})
        try:
            until(60, "LemonLDAP::NG does not listen", self.is_listening)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def is_listening(self):
        assert self.process.poll() is None, "LemonLDAP::NG has exited; see its standard error"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def load(self, url, form=None):
        """Sends one request with the browser's cookies. Returns the target of a redirect, if any, and the page."""
        assert url.startswith(f"{self.issuer}/"), url
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=15)
        connection.request(
            "POST" if form else "GET", url.removeprefix(self.issuer), form and urllib.parse.urlencode(form),
            {"Accept": "text/html", "Content-Type": "application/x-www-form-urlencoded",
             "Cookie": "; ".join(f"{name}={cookie.value}" for name, cookie in self.cookies.items() if cookie.value)})
        response = connection.getresponse()
        page = response.read().decode()
        connection.close()
        for header in response.headers.get_all("Set-Cookie", []):
            self.cookies.load(header)
        return response.getheader("Location"), page

    def authorize(self, url, user, **changes):
        """Follows redirects and submits each form, and returns the query of the redirect to the exchange. `changes`
        replace parameters of `url`, and `None` removes one."""
        endpoint, _, query = url.partition("?")
        sent = {name: value for name, value in {**fields(query), **changes}.items() if value is not None}
        url, form = f"{endpoint}?{urllib.parse.urlencode(sent)}", None
        for _ in range(8):
            location, page = self.load(url, form)
            if location:
                if location.startswith(f"{self.redirect}?"):
                    return location.partition("?")[2]
                url, form = location, None
                continue
            found = re.search(r'<form [^>]*action="(.*?)"(.*?)</form>', page, re.DOTALL)
            assert found, page
            url = urllib.parse.urljoin(url, found[1]).partition("#")[0]
            hidden = re.findall(r'type="hidden"[^>]* name="(\w+)"[^>]* value="(.*?)"', found[2])
            form = {name: html.unescape(value) for name, value in hidden}
            if 'name="password"' in found[2]:
                form |= {"user": user, "password": user}
                self.passwords_entered += 1
        raise AssertionError(f"LemonLDAP::NG does not return to the exchange: {page}")

    def age_session(self, seconds):
        """Moves the password check of the browser's session into the past."""
        file = self.folder / self.cookies["lemonldap"].value
        session = json.loads(file.read_text())
        session["_lastAuthnUTime"] -= seconds
        file.write_text(json.dumps(session))
