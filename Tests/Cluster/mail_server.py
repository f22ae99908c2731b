"""A mail server on loopback, and what it was given. Shares no code with the product."""

import email
import email.policy
import re

from aiosmtpd.controller import Controller
from castle import free_ports, until

SITE = "https://castle.example"


def flags(port):
    return ["--mail-url", f"smtp://127.0.0.1:{port}", "--mail-from", "venue@castle.example", "--public-url", SITE]


class Mailbox:
    """Takes mails to everybody but whose address begins with `no-`."""

    def __init__(self, port=None, **options):
        """`options` are those of aiosmtpd's SMTP class."""
        self.mails, self.port, self.running = [], port or free_ports(1)[0], None
        self.options, self.sessions = options, []

    def __enter__(self):
        self.running = Controller(self, hostname="127.0.0.1", port=self.port, server_hostname="mail", ready_timeout=60,
                                  **self.options)
        self.running.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        if self.running:
            self.running.stop()
            self.running = None

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("no-"):
            return f"550 <{address}>: there is nobody of this name"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content.replace(b"\r\n", b"\n"), policy=email.policy.default)
        self.sessions.append((session.host_name, session.ssl is not None, bool(session.authenticated)))
        self.mails.append((list(envelope.rcpt_tos), mail))
        return "250 OK"

    def to(self, address, words="", seconds=15):
        """The texts of the mails to this address alone that hold these words, once there is one."""
        def found():
            texts = [mail.get_body(("plain",)).get_content() for to, mail in list(self.mails) if to == [address]]
            return [text for text in texts if words in text]
        return until(seconds, lambda: f"no mail to {address} with '{words}': {self.mails}", found)

    def token(self, address, word):
        """That of the newest link in a mail to this address."""
        text = self.to(address, f"/#{word}=")[-1]
        return re.search(rf"^\S+/#{word}=(\S+)$", text, re.MULTILINE)[1]
