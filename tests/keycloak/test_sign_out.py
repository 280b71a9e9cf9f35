"""Which sign-outs at Keycloak reach Charter. docs/administer/providers.md lists the cases in which none does."""

from installation import DEVICE_FLOW, Installation, User
from support import Clock, eventually


def sign_out(site: Installation, user: User) -> None:
    """Keycloak sends its notices before it answers."""
    user.browser.follow(f"{site.realm.issuer}/protocol/openid-connect/logout").ok()
    assert site.realm.admin("GET", f"/users/{user.subject}/sessions").json() == []


def test_sign_out_by_the_user_or_of_one_user_ends_their_sessions(site: Installation) -> None:
    site.start()
    grace = site.add_user("grace")
    alan = site.add_user("alan")
    of_grace = site.sign_in(grace)
    of_alan = site.sign_in(alan)
    sign_out(site, grace)
    assert [site.is_signed_in(secret) for secret in (of_grace, of_alan)] == [False, True]
    site.realm.admin("POST", f"/users/{alan.subject}/logout")
    eventually("the session ends", lambda: not site.is_signed_in(of_alan))


def test_idle_session_at_keycloak_sends_no_notice_unless_it_may_idle_longer(site: Installation, clock: Clock) -> None:
    site.start()
    grace = site.add_user("grace")
    for idle_seconds, is_left_running in [(30 * 60, True), (12 * 60 * 60, False)]:
        site.realm.change("", ssoSessionIdleTimeout=idle_seconds, ssoSessionMaxLifespan=12 * 60 * 60)
        session = site.sign_in(grace)
        for _ in range(2):
            clock.advance(18)
            assert site.is_signed_in(session)
        site.realm.admin("POST", f"/users/{grace.subject}/logout")
        assert site.is_signed_in(session) == is_left_running


def test_sign_out_of_the_realm_sends_no_notice_and_end_all_helps(site: Installation) -> None:
    site.start()
    session = site.sign_in(site.add_user("grace"))
    site.realm.admin("POST", "/logout-all")
    assert site.is_signed_in(session)
    site.run("account session end-all --everyone --yes", CHARTER_TOKEN=site.admin_secret).ended(0)
    assert not site.is_signed_in(session)


def test_client_with_front_channel_logout_gets_no_notice(site: Installation) -> None:
    site.start()
    site.realm.change(site.client, frontchannelLogout=True)
    grace = site.add_user("grace")
    session = site.sign_in(grace)
    sign_out(site, grace)
    assert site.is_signed_in(session)


def test_client_for_devices_needs_its_own_logout_url(site: Installation) -> None:
    client = site.realm.add_client("devices", {DEVICE_FLOW: "true"}, publicClient=True)
    site.start(CHARTER_OIDC_DEVICE_CLIENT_ID="devices")
    grace = site.add_user("grace")
    site.log_in(grace)
    sign_out(site, grace)
    site.run("account whoami").ended(0)

    site.realm.change(client, {"backchannel.logout.url": f"{site.url}/api/v1/session/oidc/sign-out"})
    site.log_in(grace)
    sign_out(site, grace)
    site.run("account whoami").ended(4)
