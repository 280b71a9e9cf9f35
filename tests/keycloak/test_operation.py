"""Keycloak's tokens at a gateway, its exported users, and what `doctor` says about it."""

from installation import Installation
from keycloak import Keycloak, Realm
from support import free_port, send


def add_service(realm: Realm, site: Installation) -> str:
    """Links the service `robot` to the service account of a client, and returns the client's path."""
    client = realm.add_client("robot", {}, serviceAccountsEnabled=True)
    subject = realm.admin("GET", f"{client}/service-account-user").json()["id"]
    site.admin("POST", "/users", {"username": "robot", "kind": "service"})
    site.admin("PUT", "/users/robot/identity", site.identity(subject))
    return client


def start_with_gateway(site: Installation, audience: str) -> str:
    routes = site.folder / "routes.yaml"
    routes.write_text(
        f"applications: []\nprovider_audience: {audience}\nroutes: [{{request: GET /, allow: signed-in}}]\n"
    )
    address = f"127.0.0.1:{free_port()}"
    site.start(CHARTER_GATEWAY_ROUTES=str(routes), CHARTER_GATEWAY_LISTEN=address)
    return f"http://{address}/auth"


def ask(gateway: str, token: str) -> int:
    original = {"x-forwarded-method": "GET", "x-forwarded-uri": "/", "x-forwarded-host": "wiki.example.org"}
    return send("GET", gateway, {**original, "authorization": f"Bearer {token}"}).status


def test_service_account_needs_an_audience_mapper_and_the_keys(site: Installation, realm: Realm) -> None:
    gateway = start_with_gateway(site, "wiki")
    client = add_service(realm, site)
    assert ask(gateway, realm.service_token("robot")) == 401
    site.server.printed('for another audience aud="account" provider_audience="wiki"')

    audience = {"included.custom.audience": "wiki", "access.token.claim": "true"}
    mapper = {"name": "wiki", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper"}
    realm.create(f"{client}/protocol-mappers/models", {**mapper, "config": audience})
    token = realm.service_token("robot")
    assert ask(gateway, token) == 200

    with realm.keycloak.paused():
        assert ask(gateway, token) == 200
        site.server.stop()
        assert ask(start_with_gateway(site, "wiki"), token) == 503


def test_audience_of_every_client_gets_a_warning(site: Installation, realm: Realm) -> None:
    gateway = start_with_gateway(site, "account")
    add_service(realm, site)
    assert ask(gateway, realm.service_token("robot")) == 200
    site.server.printed("Add an audience mapper")


def import_users(site: Installation, code: int) -> str:
    columns = ["id", "username", "email", "firstName", "lastName", "enabled"]
    users = site.realm.admin("GET", "/users").json()
    rows = [columns, *([str(user[column]) for column in columns] for user in users)]
    file = site.folder / "users.csv"
    file.write_text("".join(",".join(row) + "\n" for row in rows))
    return site.run(f"import users {file} --update", CHARTER_TOKEN=site.admin_secret).ended(code)


def test_import_finds_a_renamed_leaver_by_their_identity(site: Installation, realm: Realm) -> None:
    site.start()
    anna = site.add_user("anna")
    session = site.sign_in(anna)
    realm.change("", editUsernameAllowed=True)
    realm.change(f"/users/{anna.subject}", username="anna.berg", email="anna.berg@example.org", enabled=False)
    import_users(site, 0)
    assert not site.is_signed_in(session)
    assert len(site.admin("GET", "/users").json()["items"]) == 2


def test_import_does_not_give_a_newcomer_the_account_of_a_leaver(site: Installation, realm: Realm) -> None:
    site.start()
    realm.admin("DELETE", f"/users/{site.add_user('anna').subject}")
    newcomer = realm.add_user("anna")
    assert "another" in import_users(site, 2)
    assert newcomer not in site.admin("GET", "/users/anna").text


def test_doctor_names_a_private_authority_and_an_unknown_class(site: Installation, keycloak: Keycloak) -> None:
    site.start()
    issuer = f"{keycloak.tls_url}/realms/{site.realm.name}"
    assert "SSL_CERT_FILE" in site.run("system doctor", CHARTER_OIDC_ISSUER=issuer).ended(1)

    settings = {"CHARTER_OIDC_ISSUER": issuer, "CHARTER_OIDC_REQUIRE_ACR": "gold"}
    doctor = site.run("system doctor", False, SSL_CERT_FILE=str(keycloak.authority), **settings)
    doctor.printed("has valid metadata")
    doctor.printed(r'`acr_values_supported` is .*"1".* lacks \["gold"\]')
