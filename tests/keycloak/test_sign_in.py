"""How old a sign-in at Keycloak is, and how users without a password renew it."""

from installation import DEVICE_FLOW, Installation
from support import Clock

NOT_RECENT = "recent_sign_in_required"
TOKEN = {"name": "laptop"}


def test_silent_sign_in_gives_no_lasting_access(site: Installation, clock: Clock) -> None:
    site.start(CHARTER_STEP_UP="all")
    grace = site.add_user("grace")
    site.admin("POST", "/grants", {"subject": "user:grace", "role": "administrator", "scope": "global"})
    thief = site.identity(site.realm.add_user("thief"))
    site.call("POST", "/user/me/tokens", site.sign_in(grace), TOKEN).ok()

    clock.advance(11)
    silent = site.sign_in(grace)
    assert grace.browser.passwords_typed == 1
    assert site.call("POST", "/user/me/tokens", silent, TOKEN).code() == NOT_RECENT
    assert site.call("PUT", "/users/grace/identity", silent, thief).code() == NOT_RECENT
    confirmation = {"challenge": "c" * 43, "port": 4000}
    refusal = site.call("POST", "/session/terminal/confirm", silent, confirmation)
    assert refusal.code() == "insufficient_user_authentication"

    renewed = site.sign_in(grace, "?recent=true")
    assert grace.browser.passwords_typed == 2
    site.call("POST", "/user/me/tokens", renewed, TOKEN).ok()


def test_step_up_ends_the_session_that_it_began_in(site: Installation, clock: Clock) -> None:
    site.start()
    grace = site.add_user("grace")
    other = site.sign_in(grace)
    old = site.sign_in(grace)
    clock.advance(6)
    new = site.sign_in(grace, "?fresh=true")
    assert [site.is_signed_in(secret) for secret in (old, new, other)] == [False, True, True]
    site.call("POST", "/user/me/factors/enrolments", new, {"kind": "code"}).ok()


def test_step_up_with_a_code_ends_the_old_session_too(site: Installation) -> None:
    site.start()
    grace = site.add_user("grace")
    old = site.sign_in(grace)
    device = site.call("POST", "/session/device?fresh=true", old).ok().json()
    grace.browser.follow(device["verification_uri_complete"]).ok()
    body = {"device_handle": device["device_handle"]}
    new = site.call("POST", "/session/device/token", None, body).ok().json()["secret"]
    assert [site.is_signed_in(secret) for secret in (old, new)] == [False, True]


def test_device_flow_works_when_the_client_requires_pkce(site: Installation) -> None:
    site.start()
    site.log_in(site.add_user("grace"))
    assert "grace" in site.run("account whoami").ended(0)


def test_command_line_sends_a_user_without_a_password_to_keycloak(site: Installation, clock: Clock) -> None:
    site.start()
    grace = site.add_user("grace")
    site.log_in(grace)
    clock.advance(11)
    in_script = site.run("account token create laptop").ended(3)
    assert "charter account step-up" in in_script
    assert "password" not in in_script

    # Keycloak's device flow ignores the request for a new sign-in, so the command goes on through the dashboard.
    create = site.run("account token create laptop", on_terminal=True, BROWSER="/bin/true")
    site.enter_code(grace, create)
    confirmation = {"challenge": create.printed(r"challenge=(\S+)\n"), "port": int(create.printed(r"port=(\d+)"))}
    assert grace.browser.passwords_typed == 1
    browser = site.sign_in(grace, "?recent=true")
    create.type(site.call("POST", "/session/terminal/confirm", browser, confirmation).ok().json()["location"])
    assert "password" not in create.ended(0)
    assert site.is_signed_in(create.printed(r"(?m)^cht_\S+"))


def test_device_flow_that_is_turned_off_is_explained(site: Installation) -> None:
    site.start()
    site.log_in(site.add_user("grace"))
    site.realm.change(site.client, {DEVICE_FLOW: "false"})
    assert "account step-up --browser" in site.run("account step-up").ended(1)
    site.server.printed("Client is not allowed to initiate OAuth 2.0 Device Authorization Grant")
