"""inbox.py SMTP_PORT HTTP_PORT: a mail server and a webhook receiver on loopback, for the go-live rehearsal.

It appends emails to mail.log, and the webhooks that are signed with webhook.secret to webhooks.log.
"""

import email
import email.policy
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

from aiosmtpd.controller import Controller
from standardwebhooks import Webhook, WebhookVerificationError


def append(name: str, text: str) -> None:
    with open(name, "a", encoding="utf-8") as file:
        print(text, file=file)


class Mailbox:
    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        mail: Any = email.message_from_bytes(envelope.content.replace(b"\r\n", b"\n"), policy=email.policy.default)
        append("mail.log", f"To: {mail['To']}\nSubject: {mail['Subject']}\n\n{mail.get_body(('plain',)).get_content()}")
        return "250 OK"


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            Webhook(Path("webhook.secret").read_text().strip()).verify(body, dict(self.headers))
        except WebhookVerificationError:
            self.send_response(401)
        else:
            append("webhooks.log", body.decode())
            self.send_response(204)
        self.end_headers()


if __name__ == "__main__":
    Controller(Mailbox(), hostname="127.0.0.1", port=int(sys.argv[1]), server_hostname="mail", ready_timeout=60).start()
    server = HTTPServer(("127.0.0.1", int(sys.argv[2])), Receiver)
    print("listening", flush=True)
    server.serve_forever()
