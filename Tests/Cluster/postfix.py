"""A private instance of Debian's Postfix. It listens on loopback, delivers into one folder, and cannot relay."""

import email
import email.policy
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

from castle import free_ports, until
from mail_server import Mailbox

HOME = pathlib.Path(__file__).resolve().parents[2] / ".build/tools/postfix"
DAEMONS = HOME / "usr/lib/postfix/sbin"
# The package is not installed, so its user and group do not exist. Every Debian system has these.
OWNER, GROUP, RECIPIENT = "mail", "news", 65534
# There is no SMTP client among the services.
SERVICES = """\
127.0.0.1:{port} inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
error unix - - n - - error
virtual unix - n n - - virtual
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
"""


class Postfix(Mailbox):
    """Takes mails to everybody at example.com whose address does not begin with `no-`. Needs root."""

    def __init__(self):
        assert (DAEMONS / "master").exists(), f"Postfix is not in {HOME}; `scripts/test.sh cluster` unpacks it"
        self.port, self.running = free_ports(1)[0], None
        # Postfix's own user must be able to enter the folder, which pytest's folders do not allow.
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="castle-postfix-"))
        self.folder.chmod(0o755)
        for name in ("etc", "queue", "queue/pid"):
            (self.folder / name).mkdir()
        queues = "incoming active deferred defer bounce trace corrupt hold private public".split()
        for name in ("data", *(f"queue/{one}" for one in queues)):
            (self.folder / name).mkdir()
            shutil.chown(self.folder / name, OWNER)
        (self.folder / "mail").mkdir()
        os.chown(self.folder / "mail", RECIPIENT, RECIPIENT)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()
        shutil.rmtree(self.folder)

    def start(self, **changes):
        """Starts or restarts the server. `changes` are parameters of main.cf."""
        self.stop()
        folder, libraries = self.folder, DAEMONS.parent
        settings = {
            "compatibility_level": "3.6", "myhostname": "mail.castle.example", "mail_owner": OWNER,
            "setgid_group": GROUP, "daemon_directory": DAEMONS, "shlib_directory": libraries,
            "meta_directory": folder / "etc", "queue_directory": folder / "queue", "data_directory": folder / "data",
            "maillog_file": folder / "log", "maillog_file_prefixes": folder,
            "import_environment": f"MAIL_CONFIG MAIL_LOGTAG LD_LIBRARY_PATH={libraries}",
            "inet_interfaces": "127.0.0.1", "inet_protocols": "ipv4", "mynetworks": "", "mydestination": "",
            "smtpd_peername_lookup": "no", "smtp_dns_support_level": "disabled", "alias_maps": "",
            "local_recipient_maps": "", "default_transport": "error", "relay_transport": "error",
            "local_transport": "error", "smtpd_relay_restrictions": "reject_unauth_destination",
            "virtual_mailbox_domains": "example.com", "virtual_mailbox_base": folder / "mail",
            "virtual_mailbox_maps": "regexp:{ {!/^no-/ box/} }", "virtual_uid_maps": f"static:{RECIPIENT}",
            "virtual_gid_maps": f"static:{RECIPIENT}", "smtpd_policy_service_try_limit": 1, "in_flow_delay": 0,
            **changes}
        (folder / "etc/main.cf").write_text("".join(f"{name} = {value}\n" for name, value in settings.items()))
        (folder / "etc/master.cf").write_text(SERVICES.format(port=self.port))
        # Postfix waits until its configuration is a few seconds old.
        os.utime(folder / "etc/main.cf", (0, 0))
        self.running = subprocess.Popen(
            [DAEMONS / "master", "-d", "-c", folder / "etc"], env={"LD_LIBRARY_PATH": str(libraries)},
            stdin=subprocess.DEVNULL, start_new_session=True)
        until(60, lambda: f"Postfix does not listen: {self.log()}", self.listens)

    def stop(self):
        if self.running:
            # The master passes the signal on to its process group.
            self.running.terminate()
            self.running.wait(60)
            self.running = None
            until(60, "Postfix still listens", lambda: not self.listens())

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def log(self):
        path = self.folder / "log"
        return path.read_text() if path.exists() else ""

    @property
    def mails(self):
        paths = sorted((self.folder / "mail/box/new").glob("*"), key=lambda path: path.stat().st_mtime_ns)
        mails = [email.message_from_bytes(path.read_bytes(), policy=email.policy.default) for path in paths]
        return [([mail["Delivered-To"]], mail) for mail in mails]
