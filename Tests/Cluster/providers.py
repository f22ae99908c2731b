"""OpenID Connect providers on loopback: the independent oidc-provider-mock, and a scripted one that can misbehave.

Not here: the expectations (test_openid).
"""

import base64
import hashlib
import hmac
import http.client
import http.server
import json
import secrets
import subprocess
import sys
import threading
import time
import urllib.parse

from castle import exchange, free_ports, until
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

CLIENT = "castle:test"
# The secret has characters that HTTP Basic authentication must percent-encode.
SECRET = "s3cret +/:%&="


def flags(issuer, folder, site, client=CLIENT, secret=SECRET):
    """The node's settings for a provider."""
    file = folder / "oidc.secret"
    file.write_text(secret + "\n")
    file.chmod(0o600)
    return ["--oidc-issuer", issuer, "--oidc-client-id", client, "--oidc-client-secret-file", str(file),
            "--oidc-label", "Acme <ID>", "--public-url", site]


def fields(query):
    return dict(urllib.parse.parse_qsl(query))


class Independent:
    """oidc-provider-mock. Its issuer is on `localhost`, which is another site than the exchange's 127.0.0.1."""

    def __init__(self, site):
        self.port, self.site = free_ports(1)[0], site
        self.issuer = f"http://localhost:{self.port}"

    def __enter__(self):
        self.process = subprocess.Popen(
            [sys.executable, "-m", "oidc_provider_mock", "--port", str(self.port), "--require-registration", "true",
             "--require-nonce", "true"], stderr=subprocess.DEVNULL)
        try:
            until(60, "the provider does not start", self.is_listening)
            self.client = self.send("POST", "/oauth2/clients", {
                "redirect_uris": [f"{self.site}/castle/v1/openid/return"],
                "token_endpoint_auth_method": "client_secret_basic"})
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def is_listening(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=5)
        try:
            connection.connect()
        except OSError:
            return False
        connection.close()
        return True

    def flags(self, folder):
        return flags(self.issuer + "/", folder, self.site, self.client["client_id"], self.client["client_secret"])

    def send(self, method, path, body):
        status, _, answer = exchange(
            self.port, method, path, json.dumps(body).encode(), {"Content-Type": "application/json"})
        assert status < 300, answer
        return answer

    def add_user(self, subject, email):
        self.send("PUT", f"/users/{subject}", {"email": email, "email_verified": True})

    def authorize(self, url, subject):
        """Submits the provider's login form, and returns the query of its redirect."""
        parts = urllib.parse.urlsplit(url)
        connection = http.client.HTTPConnection(parts.netloc, timeout=15)
        connection.request("POST", f"{parts.path}?{parts.query}", f"sub={subject}",
                           {"Content-Type": "application/x-www-form-urlencoded"})
        location = connection.getresponse().getheader("Location")
        connection.close()
        assert location.startswith(f"{self.site}/castle/v1/openid/return?"), location
        return location.partition("?")[2]


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Key:
    """A signing key for RS256, PS256 or ES256."""

    def __init__(self, algorithm="RS256", name=None):
        self.algorithm, self.name = algorithm, name or secrets.token_hex(4)
        self.key = (ec.generate_private_key(ec.SECP256R1()) if algorithm == "ES256"
                    else rsa.generate_private_key(65537, 2048))

    def public(self):
        numbers = self.key.public_key().public_numbers()
        if self.algorithm == "ES256":
            return {"kid": self.name, "kty": "EC", "crv": "P-256",
                    "x": encoded(numbers.x.to_bytes(32)), "y": encoded(numbers.y.to_bytes(32))}
        return {"kid": self.name, "kty": "RSA", "use": "sig", "alg": self.algorithm,
                "n": encoded(numbers.n.to_bytes(256)), "e": "AQAB"}

    def token(self, claims, algorithm=None):
        algorithm = algorithm or self.algorithm
        text = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": algorithm, "kid": self.name}, claims))
        return f"{text}.{encoded(self.sign(text.encode(), algorithm))}"

    def sign(self, data, algorithm):
        if algorithm == "none":
            return b""
        if algorithm == "HS256":
            pem = self.key.public_key().public_bytes(
                serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
            return hmac.digest(pem, data, "sha256")
        if algorithm == "ES256":
            pair = utils.decode_dss_signature(self.key.sign(data, ec.ECDSA(hashes.SHA256())))
            return b"".join(number.to_bytes(32) for number in pair)
        scheme = padding.PKCS1v15() if algorithm == "RS256" else padding.PSS(padding.MGF1(hashes.SHA256()), 32)
        return self.key.sign(data, scheme, hashes.SHA256())


class Scripted:
    """A provider that checks PKCE and the client, and returns the token that a test chooses. It accepts an
    authorization code repeatedly, so that only the exchange can stop a replay."""

    def __init__(self):
        self.keys = [Key(), Key("PS256"), Key("ES256")]
        self.method, self.grants, self.requests = "basic", {}, []
        self.responding = threading.Event()
        self.responding.set()
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                provider.requests.append(self.path)
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                provider.responding.wait()
                status, answer = provider.respond(self.path, self.headers.get("Authorization", ""), fields(body))
                text = json.dumps(answer).encode()
                try:
                    self.send_response(status)
                    self.send_header("Content-Length", str(len(text)))
                    self.end_headers()
                    self.wfile.write(text)
                except OSError:  # The node has given up.
                    pass

            do_POST = do_GET  # noqa: N815

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", free_ports(1)[0]), Handler)
        self.base = f"http://127.0.0.1:{self.server.server_port}"
        # Like Auth0, it ends its issuer with a slash.
        self.issuer = f"{self.base}/tenant/"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.responding.set()
        self.server.shutdown()
        self.server.server_close()

    def authorize(self, url, subject, sign=None, info=None, **changes):
        """Returns the query of the redirect. `changes` replace claims, and `None` removes one."""
        sent, now, code = fields(url.partition("?")[2]), int(time.time()), secrets.token_urlsafe()
        assert (sent["response_type"], sent["code_challenge_method"], sent["policy"]) == ("code", "S256", "a")
        claims = {"iss": self.issuer, "aud": CLIENT, "sub": subject, "iat": now, "exp": now + 300, "auth_time": now,
                  "nonce": sent["nonce"], "email": f"{subject}@example.com", "email_verified": True, **changes}
        token = (sign or self.keys[0].token)({name: value for name, value in claims.items() if value is not None})
        self.grants[code] = (sent, token, info or {})
        return urllib.parse.urlencode({"code": code, "state": sent["state"]})

    def respond(self, path, authorization, form):
        if path.partition("?")[0] == "/tenant/.well-known/openid-configuration":
            return 200, {"issuer": self.issuer, "authorization_endpoint": f"{self.base}/authorize?policy=a",
                         "token_endpoint": f"{self.base}/token", "jwks_uri": f"{self.base}/keys",
                         "userinfo_endpoint": f"{self.base}/userinfo"}
        if path == "/keys":
            return 200, {"keys": [{"kty": "OKP", "crv": "Ed25519", "x": ""}, *(key.public() for key in self.keys)]}
        if path == "/userinfo":
            return 200, self.grants[authorization.removeprefix("Bearer ")][2]
        pair = [form.get("client_id"), form.get("client_secret")]
        if self.method == "basic":
            text = base64.b64decode(authorization.removeprefix("Basic ")).decode()
            pair = [urllib.parse.unquote_plus(part) for part in text.split(":")]
        if pair != [CLIENT, SECRET]:
            return 401, {"error": "invalid_client"}
        sent, token, _ = self.grants.get(form.get("code"), ({}, None, None))
        challenge = encoded(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (sent.get("code_challenge"), sent.get("redirect_uri")) != (challenge, form["redirect_uri"]):
            return 400, {"error": "invalid_grant"}
        return 200, {"id_token": token, "access_token": form["code"], "token_type": "Bearer"}
