"""What becomes of emails while Debian's Postfix defers, refuses or is down, and who can use up a provider's quota."""

import contextlib
import os
import signal

import pytest
from browser import PASSWORD, Browser, customer, invite
from castle import Cluster, until
from mail_server import flags
from people import Clock
from postfix import Postfix
from test_exctl import FAILED, exctl, ok

pytestmark = pytest.mark.skipif(os.geteuid() != 0 and not os.environ.get("CI"), reason="Postfix starts only as root")

HOUR, DAY = 3600, 86_400
WARNING = "API key"


class Venue:
    """A cluster that sends through Postfix, and whose clocks the test moves."""

    def __init__(self, cluster, postfix):
        self.cluster, self.postfix, self.clock = cluster, postfix, Clock(cluster)

    def warn(self, name, times=1):
        """Causes security warnings, by creating API keys."""
        node = self.cluster.leader()
        account = self.cluster.admin("GET", f"/admin/v1/people/{name}", node=node)["account"]
        for _ in range(times):
            key = self.cluster.admin("POST", "/admin/v1/keys", {"account": account}, node)["apiKey"]
            self.cluster.admin("POST", "/admin/v1/keys/revoke", {"apiKey": key}, node)

    def ask(self, path, name, node=0):
        return Browser(self.cluster).raw("POST", f"/castle/v1/{path}", {"name": name}, node)[0]

    def total(self, metric):
        return sum(self.cluster.metrics(node)[f"castle_{metric}"] for node in self.cluster.alive())

    def expect(self, metric, value):
        until(60, lambda: f"{metric} is {self.total(metric)}, not {value}", lambda: self.total(metric) == value)

    def warnings(self, name):
        """The Message-ID of each warning that has arrived."""
        return [mail["Message-ID"] for to, mail in self.postfix.mails if to == [name] and WARNING in mail["Subject"]]

    def wait_warnings(self, name, count):
        until(60, lambda: f"{name} has {self.warnings(name)}", lambda: len(set(self.warnings(name))) == count)

    def wait_failures(self, words, count):
        """The node logs a failure after it has scheduled the next attempt, so the clock can then be moved."""
        until(60, f"no {count} failures with '{words}'", lambda: self.cluster.log(0).count(words) >= count)

    def wait_checklist(self, words):
        until(60, f"the checklist lacks '{words}'", lambda: any(
            words in item["problem"] for item in self.cluster.admin("GET", "/admin/v1/checklist")["items"]), pause=0.5)


@contextlib.contextmanager
def running(*more, nodes=1):
    with Postfix() as postfix:
        venue = Venue(Cluster(nodes=nodes, extra=[*flags(postfix.port), *more]), postfix)
        with venue.cluster.environment(venue.clock.variables), venue.cluster as cluster:
            cluster.admin("POST", "/admin/v1/policy", {"signUp": "open"})
            for name in ("ada", "bob"):
                invite(cluster, f"{name}@example.com")
            cluster.wait_shown()
            yield venue


def test_every_ordinary_address_gets_its_link_and_logs_in():
    names = ["r&d=a/b@example.com", "{ada}~#1@example.com", "jürgen@example.com", "ada@müller.example"]
    with Postfix() as postfix, Cluster(nodes=1, extra=flags(postfix.port)) as cluster:
        postfix.start(virtual_mailbox_domains="example.com xn--mller-kva.example")
        cluster.admin("POST", "/admin/v1/policy", {"signUp": "open"})
        cluster.wait_shown()
        for number, name in enumerate(names):
            browser = Browser(cluster, f"127.0.0.{10 + number}")
            browser.send("POST", "signup", {"name": name})
            token = postfix.token(name.replace("müller", "xn--mller-kva"), "signup")
            browser.send("POST", "signup/confirm", {"token": token, "password": PASSWORD})
            assert browser.send("GET", "me")["login"] == name


@pytest.mark.parametrize(("reply", "settings"), [
    ("451 4.3.5", {"smtpd_recipient_restrictions": "check_policy_service unix:private/absent"}),
    ("554 5.7.1", {"virtual_mailbox_domains": ""}),
], ids=["a policy service is down", "relaying is denied"])
def test_a_warning_outlasts_a_fault_of_the_server(reply, settings):
    with running() as venue:
        venue.postfix.start(**settings)
        venue.warn("ada@example.com")
        for attempt in range(1, 5):
            venue.wait_failures(reply, attempt)
            assert venue.total("mails_lost_total") == 0
            venue.clock.move(HOUR)
        venue.wait_checklist("has deferred emails")
        venue.postfix.start()
        venue.clock.move(HOUR)
        venue.wait_warnings("ada@example.com", 1)
        assert venue.total("mails_lost_total") == 0


def test_the_checklist_reports_a_deferred_test_until_an_email_is_accepted():
    with running() as venue:
        venue.postfix.start(smtpd_recipient_restrictions="check_policy_service unix:private/absent")
        assert exctl(venue.cluster, "mail", "test", "ada@example.com")[0] == FAILED
        venue.wait_checklist("could not be sent")
        venue.postfix.start()
        ok(venue.cluster, "mail", "test", "ada@example.com")
        until(60, "the checklist keeps the failure",
              lambda: "could not be sent" not in exctl(venue.cluster, "checklist")[1], pause=0.5)


def test_under_a_rate_limit_a_warning_overtakes_sign_ups():
    with running() as venue:
        limit = {"smtpd_client_message_rate_limit": 2, "anvil_rate_time_unit": "1h"}
        venue.postfix.start(**limit)
        for number in range(6):
            assert venue.ask("signup", f"new{number}@example.com") == 202
        venue.wait_failures("450 4.7.1", 1)
        venue.warn("ada@example.com")
        venue.expect("mail_waiting", 5)
        # A restart clears the server's count, so that it takes two more emails.
        venue.postfix.start(**limit)
        venue.clock.move(90)
        until(60, "no further emails", lambda: len(venue.postfix.mails) == 4)
        assert venue.warnings("ada@example.com") and venue.total("mails_lost_total") == 0


def test_after_an_outage_new_emails_go_at_once_and_every_loss_is_counted():
    with running() as venue:
        customer(venue.cluster, "eve@example.com")
        venue.expect("mail_waiting", 0)
        venue.postfix.stop()
        venue.warn("ada@example.com")
        assert venue.ask("recover", "eve@example.com") == 202
        venue.wait_failures("delivery is delayed", 1)
        for attempt in range(2, 5):
            venue.clock.move(HOUR)
            venue.wait_failures("delivery is delayed", attempt)
        venue.postfix.start()
        assert venue.ask("recover", "eve@example.com") == 202
        assert venue.postfix.to("eve@example.com", "/#password=", seconds=60)
        # The first reset link has expired.
        venue.expect("mails_lost_total", 1)
        venue.clock.move(HOUR)
        venue.wait_warnings("ada@example.com", 1)

        invite(venue.cluster, "no-body@example.com")
        venue.warn("no-body@example.com")
        venue.expect("mails_lost_total", 2)
        assert venue.postfix.log().count("550 5.1.1") == 1
        until(60, "the audit log lacks the lost warning",
              lambda: venue.cluster.admin("GET", "/admin/v1/audit/search?action=mail.refused")["records"])
        venue.postfix.stop()
        venue.warn("bob@example.com")
        venue.expect("mail_waiting", 1)
        venue.clock.move(5 * DAY)
        # Such a jump also causes an election, and the leader of each term may count the warning.
        until(60, "the expired warning is not counted", lambda: venue.total("mails_lost_total") in (3, 4))
        venue.expect("mail_waiting", 0)


def test_a_deferred_recipient_holds_back_nobody_and_survives_leaders_and_restarts():
    with running(nodes=3) as venue:
        cluster = venue.cluster
        venue.postfix.start(smtpd_recipient_restrictions="check_recipient_access inline:{ {ada@example.com=450 full} }")
        venue.warn("ada@example.com", 10)
        venue.warn("bob@example.com", 45)
        venue.wait_warnings("bob@example.com", 45)
        until(60, "the warnings are not postponed", lambda: 10 == sum(
            record["details"].count(",") + 1
            for record in cluster.admin("GET", "/admin/v1/audit/search?action=mail.postponed")["records"]))
        cluster.kill(cluster.leader())
        cluster.leader()
        venue.expect("mail_deferred", 10)
        venue.clock.move(4 * DAY)
        for node in cluster.alive():
            cluster.kill(node, signal.SIGTERM)
        venue.postfix.start()
        cluster.serve(0, 1, 2)
        venue.wait_warnings("ada@example.com", 10)
        assert len(venue.warnings("bob@example.com")) < 2 * 45 and venue.total("mails_lost_total") == 0
        cluster.check_hashes()


def test_strangers_get_one_share_of_the_quota_across_nodes_and_restarts():
    with running("--mail-quota", "100", nodes=3) as venue:
        cluster = venue.cluster
        # A new hour of the clock would add room.
        venue.clock.move(HOUR - int(venue.clock.time()) % HOUR + 10)
        answers = [venue.ask("signup", f"new{number}@example.com", number % 3) for number in range(45)]
        assert answers == [202] * 32 + [429] * 13
        until(60, "sign-ups are missing", lambda: len(venue.postfix.mails) == 32)
        for node in range(3):
            cluster.kill(node)
        cluster.serve(0, 1, 2)
        assert [venue.ask("signup", "late@example.com", node) for node in range(3)] == [429] * 3
        venue.wait_checklist("`mail-quota` is used up")
        assert venue.ask("recover", "ada@example.com") == 202
        venue.warn("ada@example.com")
        venue.wait_warnings("ada@example.com", 1)


def test_a_summary_follows_the_first_hundred_warnings_even_after_a_restart():
    with running() as venue:
        venue.warn("ada@example.com", 120)
        venue.warn("bob@example.com")
        venue.wait_warnings("bob@example.com", 1)
        venue.wait_warnings("ada@example.com", 100)
        until(60, "the audit log lacks the summary",
              lambda: venue.cluster.admin("GET", "/admin/v1/audit/search?action=mail.withheld")["records"])
        assert venue.total("mails_lost_total") == 0
        venue.cluster.kill(0)
        venue.cluster.serve(0)
        assert venue.postfix.to("ada@example.com", "Notifications not sent", seconds=60)
