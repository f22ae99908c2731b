"""Makes certificate chains, good and bad, and installs them as a renewal tool does."""

import datetime
import ipaddress
import os

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

DAY = 86400


class Certificate:
    """A certificate for `address` with its key. It is self-signed without an issuer; `begins` and `ends` are days."""

    def __init__(
        self, name, issuer=None, *, ca=False, begins=-30, ends=90, key=None, signer=None, extensions=(),
        address="127.0.0.1",
    ):
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        issuer, now = issuer or self, datetime.datetime.now(datetime.UTC)
        draft = x509.CertificateBuilder(
            issuer.name, self.name, self.key.public_key(), x509.random_serial_number(),
            now + datetime.timedelta(begins), now + datetime.timedelta(ends))
        if ca is not None:
            draft = draft.add_extension(x509.BasicConstraints(ca, None), True)
        for extension in [
            x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))]),
            x509.SubjectKeyIdentifier.from_public_key(self.key.public_key()),
            x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer.key.public_key()), *extensions,
        ]:
            draft = draft.add_extension(extension, False)
        self.signed = draft.sign(signer or issuer.key, hashes.SHA256())
        self.end = self.signed.not_valid_after_utc.timestamp()

    @property
    def der(self):
        return self.signed.public_bytes(serialization.Encoding.DER)


def pem(chain):
    return b"".join(each.signed.public_bytes(serialization.Encoding.PEM) for each in chain)


def install(folder, chain):
    """Writes tls.pem and tls.key."""
    key = chain[0].key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    for name, contents in [("tls.key", key), ("tls.pem", pem(chain))]:
        new = folder / "tls.new"
        new.write_bytes(contents)
        new.chmod(0o600)
        os.replace(new, folder / name)
