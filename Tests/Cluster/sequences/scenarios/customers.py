"""Customers sign up, log in, change their credentials and leave."""

from people import App
from providers import fields

from ..clients import Admin, Browser, Staff
from ..fixtures import PERMISSIONS, Asset, add_passkey, customer, mailed_token, service
from ..values import ANY, INT64


def sign_up(s):
    browser, other, name, password = Browser(s), Browser(s), s.email(), s.password()
    browser("POST signup", name=name)
    browser("POST signup/confirm", token=mailed_token(s, name, "signup"), password=password)
    s.known["user"] = browser("GET me")["person"]
    for field in ({"phishingWord": s.text(30)}, {"language": "de"}, {"quote": Asset(s).name}):
        browser("PUT profile", **field)
    with s.optional():
        browser("PUT profile", name=s.text(60))
    other("POST login", name=name, password=password)
    for session in browser("GET sessions")["sessions"]:
        if not session["isThis"]:
            browser("DELETE sessions/{id}", session["number"])
    browser("DELETE sessions")
    browser("POST password", current=password, new=s.password())
    browser("POST logout")
    browser("POST recover", name=name)
    browser("POST recover/confirm", token=mailed_token(s, name, "password"), password=password)
    new_name = s.email()
    browser("POST email", name=new_name, password=password)
    browser("POST email/confirm", token=mailed_token(s, new_name, "email"), password=password)
    browser("POST login", name=new_name, password=password)
    browser("GET activity", limit=100)
    Browser(s)("POST freeze", token=mailed_token(s, new_name, "freeze"))


def second_factors(s):
    browser = customer(s)
    proof = {"password": browser.password}
    setup = browser("POST factor", **proof)
    codes = browser("POST factor/confirm", setup=setup["setup"], code=App(setup["secret"]).code())["recoveryCodes"]
    number = add_passkey(s, browser, **proof, code=codes[0])["number"]
    browser("POST login", name=browser.name, **proof)
    browser("POST factor/codes", **proof)
    key = browser("POST keys", label=s.text(64), permissions=PERMISSIONS, addresses=s.allowlist(), days=3650)
    browser("GET keys")
    browser("GET passkeys")
    browser("DELETE keys/{key}", key["apiKey"])
    browser("DELETE factor", **proof)
    browser("DELETE passkeys/{id}", number, **proof)


def openid(s):
    def verified(browser, claims, start="POST openid/start"):
        if s.is_mutated:
            claims = s.with_extreme_numbers(s.one(claims, claims, s.with_extreme_sizes(claims)), 0.1)
        sign = s.choice(s.venue.provider.keys).token
        response = fields(s.venue.provider.authorize(browser(start)["url"], "", sign, **claims))
        browser("GET openid/return", **response, scope=s.text(1000, ANY))
        browser("POST openid/callback", **response)
        return browser

    first, second = (
        {"sub": s.name(255), "email": s.email(), "name": s.text(2000, ANY), "nbf": 0, "exp": 2**33} for _ in range(2))
    verified(Browser(s), first)("POST openid/signup")
    browser = verified(Browser(s), first)
    browser("POST openid/login")
    browser("POST password/link")
    browser = verified(customer(s), second, "POST openid/link/start")
    browser("POST openid/link", password=browser.password)
    browser("GET me")
    Admin(s)("POST people/{user}/profile", browser.name)
    browser("DELETE openid/link", password=browser.password)


def supervision(s):
    admin, staff, browser = Admin(s), Staff(s), customer(s)
    browser("GET verification")
    service(s, "identity")("POST verification", token=browser.location.rpartition("=")[2])
    add_passkey(s, browser, password=browser.password)
    admin("GET search", q=browser.name)
    admin("POST people", name=s.email(), account="new", level=3, mail=True)
    admin("POST mail/test", address=s.email())
    for action, more in {
            "level": {"level": 3, "until": INT64}, "watch": {"watched": True}, "end-factors": {}, "keep-factors": {},
            "lift-hold": {}, "lock": {}, "unlock": {}}.items():
        staff("POST people/{user}/" + action, browser.name, **more, note=s.note())
    admin("POST people/{user}/link", browser.name, mail=s.flag())
    staff("POST people/{user}/end-sessions", browser.name)
    staff("POST people/{user}/lock", browser.name)
    staff("POST people/{user}/recover", browser.name, name=(name := s.email()), note=s.note())
    staff("POST people/{user}/close", name, note=s.note())
    staff("POST people/{user}/erase", name)


def closing(s):
    browser = customer(s)
    for asset in [Asset(s) for _ in range(3)]:
        Staff(s)("POST deposits", account=browser.account, asset=asset.name, amount=asset(2**61), id=s.name(64))
    browser("DELETE me", password=browser.password, forfeit=browser("GET remainders")["forfeit"])
