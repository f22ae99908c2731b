"""passkey: a software authenticator, whose messages Yubico's fido2 package encodes and verifies."""

import os

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from fido2 import cose
from fido2.server import Fido2Server, reject_cross_origin
from fido2.utils import sha256, websafe_encode
from fido2.webauthn import (
    Aaguid,
    AttestationObject,
    AttestedCredentialData,
    AuthenticatorData,
    CollectedClientData,
    PublicKeyCredentialCreationOptions,
    PublicKeyCredentialRequestOptions,
)

# Each algorithm's key generator, and the arguments of `sign`.
ALGORITHMS = {
    "ES256": (lambda: ec.generate_private_key(ec.SECP256R1()), [ec.ECDSA(hashes.SHA256())]),
    "EdDSA": (ed25519.Ed25519PrivateKey.generate, []),
    "RS256": (lambda: rsa.generate_private_key(65537, 2048), [padding.PKCS1v15(), hashes.SHA256()])}
FLAG = AuthenticatorData.FLAG


class Passkey:
    """One credential. Unless a test sets `counter`, it stays 0, as for a passkey that devices share."""

    def __init__(self, algorithm="ES256", origin="http://localhost:8081", key=None, credential_id=None):
        generate, self.arguments = ALGORITHMS[algorithm]
        self.key, self.origin = key or generate(), origin
        self.counter = 0
        public = getattr(cose, algorithm).from_cryptography_key(self.key.public_key())
        self.credential = AttestedCredentialData.create(Aaguid.NONE, credential_id or os.urandom(32), public)
        self.id = websafe_encode(self.credential.credential_id)
        self.server = Fido2Server({"id": "localhost", "name": "reference"}, verify_top_origin=reject_cross_origin)

    def create(self, options):
        """Returns the body of `POST passkeys`."""
        parsed = PublicKeyCredentialCreationOptions.from_dict(options)
        assert self.credential.public_key.ALGORITHM in [one.alg for one in parsed.pub_key_cred_params]
        client = CollectedClientData.create("webauthn.create", parsed.challenge, self.origin)
        data = AuthenticatorData.create(
            sha256(parsed.rp.id.encode()), FLAG.UP | FLAG.AT | FLAG.ED, 0, self.credential, {"credProtect": 2})
        response = {"clientDataJSON": websafe_encode(client),
                    "attestationObject": websafe_encode(AttestationObject.create("none", data, {}))}
        self.server.register_complete(self.state(options), self.wrapped(response))
        return {"name": "test", **response}

    def sign(self, options, origin=None, party=None, flags=FLAG.UP, kind="webauthn.get", is_damaged=False):
        """Returns the request's headers, and whether the reference server accepts the response."""
        parsed = PublicKeyCredentialRequestOptions.from_dict(options)
        assert self.credential.credential_id in [one.id for one in parsed.allow_credentials]
        client = CollectedClientData.create(kind, parsed.challenge, origin or self.origin)
        data = AuthenticatorData.create(sha256((party or parsed.rp_id).encode()), flags, self.counter)
        signature = self.key.sign(data + client.hash + (b"!" if is_damaged else b""), *self.arguments)
        response = {name: websafe_encode(value) for name, value in (
            ("authenticatorData", data), ("clientDataJSON", client), ("signature", signature))}
        headers = {"X-Castle-Passkey": ".".join([self.id, *response.values()])}
        try:
            self.server.authenticate_complete(self.state(options), [self.credential], self.wrapped(response))
        except ValueError:
            return headers, False
        return headers, True

    def state(self, options):
        return {"challenge": options["challenge"], "user_verification": options.get("userVerification", "preferred")}

    def wrapped(self, response):
        return {"id": self.id, "rawId": self.id, "type": "public-key", "response": response}
