"""Accounts and passwords by mailed links, against a real mail server, and what strangers gain by asking for them."""

import concurrent.futures
import re
import subprocess
import time

import pytest
from browser import PASSWORD, Browser, customer, totp
from castle import BUILD, Cluster, Refused, free_ports, until
from mail_server import SITE, Mailbox, flags
from money import Owner, open_money
from people import Clock, Operator

NEW = "another horse, 9 batteries"


@pytest.fixture(scope="module")
def mailbox():
    with Mailbox() as running:
        yield running


@pytest.fixture(scope="module")
def cluster(mailbox):
    with Cluster(extra=flags(mailbox.port)) as running:
        running.wait_level()
        running.admin("POST", "/admin/v1/policy", {"signUp": "open"})
        running.wait_shown()
        yield running


def exctl(cluster, *words):
    urls = ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports)
    return subprocess.run(
        [BUILD / "exctl", *words, "--admin-urls", urls, "--admin-token-file", cluster.folder / "admin.token"],
        check=False, capture_output=True, text=True, timeout=120)


def people(cluster):
    return len(cluster.admin("GET", "/admin/v1/people")["people"])


def test_a_mailed_link_opens_an_account_and_a_scanner_does_not_use_it_up(cluster, mailbox):
    browser = Browser(cluster)
    status, _, text = browser.raw("POST", "/castle/v1/signup", {"name": "Ada@example.com"}, node=1)
    assert (status, text) == (202, b"{}")
    token = mailbox.token("ada@example.com", "signup")
    # What a scanner does with a link: it opens it, perhaps on another node, and tries what stands there.
    for node in range(3):
        assert Browser(cluster).raw("GET", "/", node=node)[0] == 200
        assert Browser(cluster).refusal("GET", f"signup/confirm?token={token}", node=node) == "unknown"
    assert browser.accept(token, node=2)["account"]
    assert browser.send("GET", "me")["login"] == "ada@example.com"
    assert Browser(cluster).refusal("POST", "signup/confirm", {"token": token, "password": PASSWORD}) == "link"


def test_a_forgotten_password_needs_the_mailbox_and_the_second_factor(cluster, mailbox):
    browser = customer(cluster, "factor@example.com")
    secret, codes = browser.add_factor()
    assert browser.raw("POST", "/castle/v1/recover", {"name": "factor@example.com"})[0] == 202
    token = mailbox.token("factor@example.com", "password")
    thief = Browser(cluster)
    body = {"token": token, "password": NEW}
    assert thief.refusal("POST", "recover/confirm", body) == "code"
    assert thief.refusal("POST", "recover/confirm", {**body, "code": "000000"}) == "wrong"
    assert thief.refusal("POST", "login", {"name": "factor@example.com", "password": NEW}) == "wrong"
    assert Browser(cluster).send("POST", "recover/confirm", {**body, "code": codes[0]}) == {}
    # Who has the mailbox only has no way to the money either: withdrawals are held back.
    again = Browser(cluster)
    again.login("factor@example.com", NEW, code=totp(secret, step=1))
    assert again.send("GET", "me")["heldUntil"] > 0


def test_a_foreign_host_and_a_line_break_get_nothing_into_a_mail(cluster, mailbox):
    customer(cluster, "host@example.com")
    status, _, _ = Browser(cluster).raw(
        "POST", "/castle/v1/recover", {"name": "host@example.com"}, headers={"Host": "evil.example"})
    assert status == 202
    text = mailbox.to("host@example.com")[-1]
    assert re.findall(r"https?://[^/\s]+", text) == [SITE]
    for name in ["a@b.example\r\nRCPT TO:<x@evil.example>", "a@b.example>,<x@evil.example", "a b@c.example"]:
        for path in ["signup", "recover"]:
            assert Browser(cluster).refusal("POST", path, {"name": name}) == "input", name
    assert not [to for to, _ in mailbox.mails if len(to) != 1 or "evil" in to[0]]


def test_a_flood_of_sign_ups_fills_neither_the_venue_nor_a_mailbox(cluster, mailbox):
    before = people(cluster)
    browsers = [Browser(cluster) for _ in range(30)]

    def ask(number):
        # One name, asked for at three nodes at once, and many that nobody has.
        name = "flooded@example.com" if number % 2 else f"nobody{number}@example.com"
        return browsers[number % 30].raw("POST", "/castle/v1/signup", {"name": name}, node=number % 3)[0]

    with concurrent.futures.ThreadPoolExecutor(16) as threads:
        answers = list(threads.map(ask, range(120)))
    assert set(answers) == {202}
    # A node counts what waits only after it has sent a mail.
    for number in range(0, 120, 2):
        mailbox.to(f"nobody{number}@example.com")
    until(30, "mails wait", lambda: not sum(cluster.metrics(n)["castle_mail_waiting"] for n in range(3)))
    assert len(mailbox.to("flooded@example.com")) == 3
    assert people(cluster) == before
    cluster.check_hashes()


def test_leaked_passwords_from_one_address_are_compared_ten_times_a_minute(cluster):
    def hashed():
        return sum(cluster.metrics(n)["castle_passwords_hashed_total"] for n in range(3))

    before, browser, start = hashed(), Browser(cluster), time.time()
    codes = [
        browser.refusal("POST", "login", {"name": f"leaked{n}@example.com", "password": f"leaked word {n}"})
        for n in range(100)]
    # Where the machine is slow they fall into more than one minute.
    minutes = int(time.time() // 60) - int(start // 60) + 1
    compared = codes.count("wrong")
    assert 10 <= compared <= 10 * minutes and compared + codes.count("wait") == 100, codes
    assert hashed() - before == compared


def test_mails_wait_for_the_server_and_are_sent_after_it_is_back(cluster, mailbox):
    mailbox.stop()
    assert Browser(cluster).raw("POST", "/castle/v1/signup", {"name": "late@example.com"}, node=0)[0] == 202
    until(30, "no mail waits", lambda: cluster.metrics(0)["castle_mail_waiting"] == 1)
    assert "was not accepted" in exctl(cluster, "mail", "test", "ops@example.com").stderr
    mailbox.__enter__()
    # It would be tried again within a minute; a test that arrives shows that it can be now.
    assert exctl(cluster, "mail", "test", "ops@example.com").returncode == 0
    assert mailbox.token("late@example.com", "signup")


def test_exctl_says_whether_mails_arrive(cluster, mailbox):
    done = exctl(cluster, "mail", "test", "ops@example.com")
    assert done.returncode == 0, done
    assert mailbox.to("ops@example.com")
    assert "550" in exctl(cluster, "mail", "test", "no-one@example.com").stderr
    assert "must be an email address" in exctl(cluster, "mail", "test", "ops").stderr


def test_without_a_mail_server_operators_hand_links_over():
    cluster = Cluster(nodes=1)
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        cluster.wait_level()
        browser = customer(cluster, "ada@example.com")
        assert browser.refusal("POST", "recover", {"name": "ada@example.com"}) == "unavailable"
        link = cluster.admin("POST", "/admin/v1/people/ada@example.com/link", {})["link"]
        # Somebody else has had the link in hand, and nothing but a password guards the account.
        assert browser.refusal("POST", "recover/confirm", {"token": link, "password": NEW}) == "input"
        clock.move(86_400)
        assert browser.send("POST", "recover/confirm", {"token": link, "password": NEW})["account"]
        cluster.admin("POST", "/admin/v1/policy", {"signUp": "open"})
        cluster.wait_shown()
        bob = Browser(cluster)
        assert bob.raw("POST", "/castle/v1/signup", {"name": "bob@example.com", "password": PASSWORD})[0] == 202
        bob.login("bob@example.com")
        assert bob.send("GET", "me")["state"] == "pending"
        with pytest.raises(Refused):
            cluster.admin("POST", "/admin/v1/mail/test", {"address": "ops@example.com"})


def test_a_notice_of_an_operator_reaches_the_page_and_programs(cluster):
    def status(node):
        return Browser(cluster).send("GET", "/sapi/v1/system/status", node=node)

    assert exctl(cluster, "notice").stdout == "No notice is set.\n"
    assert "--until" in exctl(cluster, "notice", "We stop").stderr
    assert "such as 2030-12-31" in exctl(cluster, "notice", "We stop", "--until", "soon").stderr
    told = exctl(cluster, "notice", "We stop <b>soon</b>", "--until", "2099-01-01", "--stop")
    assert told.returncode == 0, told
    for node in range(3):
        until(30, "no notice", lambda n=node: Browser(cluster).send("GET", "venue", node=n)["notice"])
        assert Browser(cluster).send("GET", "venue", node=node)["notice"]["text"] == "We stop <b>soon</b>"
        assert status(node) == {"status": 1, "msg": "system_maintenance"}
    exctl(cluster, "notice", "Later", "--from", "2098-01-01", "--until", "2098-01-02", "--stop")
    until(30, "the stop stays", lambda: status(1) == {"status": 0, "msg": "normal"})
    assert exctl(cluster, "notice", "--none").returncode == 0
    until(30, "the notice stays", lambda: not Browser(cluster).send("GET", "venue", node=2)["notice"])


@pytest.mark.parametrize(("more", "words"), [
    (["--mail-url", "smtp://127.0.0.1:PORT"], "needs --mail-from"),
    (["--mail-url", "mail.example", "--mail-from", "a@b.example"], "is not an SMTP URL"),
    (["--mail-url", "smtp://127.0.0.1:PORT", "--mail-from", "a@b.example\r\nc@d.example"], "is not an email address"),
    (["--mail-url", "smtp://127.0.0.1:PORT", "--mail-from", "a@b.example"], "needs --public-url"),
    (["--mail-from", "a@b.example"], "needs --mail-url"),
    ([*flags("PORT"), "--mail-ca-file", __file__], "contains no PEM certificate"),
    ([*flags("PORT"), "--mail-helo-name", "two words"], "is not a host name"),
    ([*flags("PORT"), "--mail-quota", "0"], "is not a number from 100"),
])
def test_wrong_settings_are_named(more, words):
    port = str(free_ports(1)[0])
    cluster = Cluster(nodes=1, extra=[text.replace("PORT", port) for text in more])
    command = subprocess.run(cluster.arguments(0), check=False, capture_output=True, text=True, timeout=20)
    assert command.returncode == 1 and words in command.stderr, command


def test_a_customer_learns_what_happened_and_locks_the_account_by_a_link(cluster, mailbox):
    browser = customer(cluster, "told@example.com")
    browser.send("PUT", "profile", {"phishingWord": "blue heron"})
    Browser(cluster).login("told@example.com")
    text = mailbox.to("told@example.com", "Login from a new device")[-1]
    assert "blue heron" in text and "127." in text and "Test/1" in text
    thief = Browser(cluster)
    thief.login("told@example.com")
    thief.send("POST", "password", {"current": PASSWORD, "new": NEW})
    mailbox.to("told@example.com", "Your password was changed")
    # The link in an older mail counts, though the thief has changed the login since.
    token = re.search(r"/#freeze=(\S+)", text)[1]
    assert Browser(cluster).send("POST", "freeze", {"token": token}) == {}
    assert thief.refusal("GET", "me") == "login"
    assert Browser(cluster).refusal("POST", "login", {"name": "told@example.com", "password": NEW}) == "locked"
    mailbox.to("told@example.com", "Your account was locked")


def test_an_email_names_its_sender_the_browser_and_the_amount(cluster, mailbox):
    open_money(cluster)
    owner = Owner(cluster, "named")
    agent = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36"
    made = owner.withdraw("0.25", headers={"User-Agent": agent})
    assert 'using "Chrome on Linux"' in mailbox.to(owner.name, "A withdrawal of 0.25 BTC was requested")[0]
    cluster.admin("POST", "/admin/v1/withdrawals/reject", {"id": made["id"]})
    assert "Amount: 0.25 BTC" in mailbox.to(owner.name, "A withdrawal was rejected")[0]
    assert mailbox.mails[-1][1]["From"] == "Castle <venue@castle.example>"


@pytest.mark.parametrize("name", ['Acme "Desk"', "Börse, Hafen"])
def test_the_sender_may_have_a_name(mailbox, name):
    extra = flags(mailbox.port)
    extra[3] = f"{name} <venue@castle.example>"
    with Cluster(nodes=1, extra=extra) as cluster:
        cluster.admin("POST", "/admin/v1/mail/test", {"address": "sender@example.com"})
    [sender] = [mail for to, mail in mailbox.mails if to == ["sender@example.com"]][-1]["From"].addresses
    assert (sender.display_name, sender.addr_spec) == (name, "venue@castle.example")


def test_another_address_is_told_to_both(cluster, mailbox):
    browser = customer(cluster, "old@example.com")
    sent = browser.raw("POST", "/castle/v1/email", {"name": "new@example.com", "password": PASSWORD})
    assert sent[0] == 202, sent
    token = mailbox.token("new@example.com", "email")
    mailbox.to("old@example.com", "change of your login email address was requested")
    assert Browser(cluster).refusal("POST", "email/confirm", {"token": token}) == "password"
    assert browser.send("POST", "email/confirm", {"token": token}) == {}
    for name in ["old@example.com", "new@example.com"]:
        mailbox.to(name, "Your login email address was changed")
    assert Browser(cluster).login("new@example.com")


def test_the_longest_address_changes_with_a_user_agent_that_needs_escaping(cluster, mailbox):
    old, new = (f"{letter * 64}@{'d' * 60}.{'e' * 60}.{'f' * 59}.example" for letter in "on")
    headers = {"User-Agent": "\\" * 80}
    browser = customer(cluster, old)
    browser.send("POST", "email", {"name": new, "password": PASSWORD}, headers=headers)
    assert browser.send("POST", "email/confirm", {"token": mailbox.token(new, "email")}, headers=headers) == {}
    mailbox.to(old, "Your login email address was changed")
    assert Browser(cluster).send("POST", "login", {"name": new, "password": PASSWORD}, headers=headers)["account"]


def test_after_a_change_of_leader_notices_go_on_under_the_same_names(cluster, mailbox):
    browser = customer(cluster, "leader@example.com")

    def notices():
        return {m["Message-ID"] for to, m in list(mailbox.mails)
                if to == ["leader@example.com"] and "API key" in m["Subject"]}

    for count in range(1, 4):
        browser.send("POST", "keys", {"password": PASSWORD})
        until(30, lambda: f"only {notices()}", lambda n=count: len(notices()) == n)
        leader = cluster.leader()
        cluster.kill(leader)
        cluster.serve(leader)


def test_operators_mail_links_and_hear_what_waits_for_them(cluster, mailbox):
    assert "emailed to" in exctl(cluster, "person", "invite", "guest@example.com", "--account", "new", "--mail").stdout
    guest = Browser(cluster)
    guest.accept(mailbox.token("guest@example.com", "invitation"))
    assert "emailed to" in exctl(cluster, "person", "password-link", "guest@example.com", "--mail").stdout
    guest.send("POST", "recover/confirm", {"token": mailbox.token("guest@example.com", "password"), "password": NEW})
    assert "only to customers" in exctl(cluster, "person", "invite", "ops", "--role", "risk", "--mail").stderr
    link = cluster.admin("POST", "/admin/v1/people", {"name": "ann@example.com", "roles": ["admin"]})["link"]
    Operator(cluster, "ann@example.com", link)
    cluster.admin("POST", "/admin/v1/people", {"name": "ben", "roles": ["risk"]})
    mailbox.to("ann@example.com", "has invited an operator")


def test_one_reminder_precedes_the_expiry_of_an_api_key(mailbox):
    cluster, name = Cluster(extra=flags(mailbox.port)), "keyed@example.com"
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        customer(cluster, name)
        account = cluster.admin("GET", f"/admin/v1/people/{name}")["account"]
        keys = {
            label: cluster.admin("POST", "/admin/v1/keys", {"account": account, "label": label, "days": days})["apiKey"]
            for label, days in (("revoked", 30), ("first", 30), ("distant", 90), ("second", 33))}
        cluster.admin("POST", "/admin/v1/keys/revoke", {"apiKey": keys["revoked"]})
        clock.move(25 * 86_400)
        [text] = mailbox.to(name, "expires soon")
        assert f"{keys['first'][:8]}... (first)" in text and keys["first"] not in text
        cluster.kill(cluster.leader())
        leader = cluster.leader()
        clock.move(3 * 86_400)
        mailbox.to(name, "... (second)")
        records = cluster.admin("GET", "/admin/v1/audit/search?action=key.expiring", node=leader)["records"]
        assert len(records) == 2, records


def test_a_crash_brings_each_customer_one_email_also_after_a_failover(mailbox):
    cluster, names = Cluster(extra=flags(mailbox.port)), ["stopped@example.com", "filled@example.com"]
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        maker = cluster.customer("maker", BTC=100, USDT=1_000_000)
        stopped, filled = (cluster.customer(name.split("@")[0], BTC=20) for name in names)
        for name, account in zip(names, (stopped, filled), strict=True):
            customer(cluster, name, account.name)
        for price in (80, 74):
            maker.order("BTCUSDT", "BUY", price=price, quantity=2)
        maker.order("BTCUSDT", "SELL", price=80, quantity=2, selfTradePreventionMode="NONE")

        def stop(owner, trigger, limit):
            owner.order("BTCUSDT", "SELL", "STOP_LOSS_LIMIT", timeInForce="GTC", stopPrice=trigger, price=limit,
                        quantity=1)

        stop(filled, 75, 70)
        filled.order("BTCUSDT", "SELL", price=90, quantity=1, timeInForce="IOC")
        for _ in range(12):
            stop(stopped, 75, "74.5")
        maker.order("BTCUSDT", "SELL", price=74, quantity=1, selfTradePreventionMode="NONE")
        until(30, "the stops do not trigger", lambda: all(
            order["isWorking"] for order in stopped.get("/api/v3/openOrders")), pause=0.2)
        clock.move(10)
        [text] = mailbox.to(names[0], "not filled as placed")
        assert text.count("could not fill completely at 74.5 USDT") == 10 and "not listed here: 2" in text, text

        def rounds():
            found = cluster.admin("GET", "/admin/v1/audit/search?action=mail.orders", node=cluster.leader())
            return [one for one in found["records"] if "sent=true" in one["details"]]

        until(30, "the round does not end", rounds)
        cluster.admin("POST", "/admin/v1/symbols/BTCUSDT/delist", {})
        cluster.kill(cluster.leader())
        cluster.leader()
        clock.move(300)
        until(30, "no second round", lambda: len(rounds()) == 2)
        first, second = mailbox.to(names[0], "not filled as placed")
        assert first == text and second.count("the market was delisted") == 10 and "could not fill" not in second
        assert not [mail for to, mail in mailbox.mails if to == [names[1]] and "not filled" in mail["Subject"]]
