"""The founder leaves. The steps follow docs/administer/access.md and docs/administer/keepers.md."""

import directory
from company import APPLICATION, DIRECTORY, FOUNDER, SUCCESSOR, TRACKER, Company
from results import Result, require


def leave(company: Company) -> None:
    founder = f"users/{company.ids[FOUNDER]}"
    take_secrets(company)
    company.administrator = SUCCESSOR
    replace_what_the_founder_knows(company)
    company.administer(f"POST {founder}/offboard", {"successor": company.ids[SUCCESSOR]})
    with company.change() as model:
        model.offboard(FOUNDER, SUCCESSOR)
    del company.sessions[FOUNDER]

    acceptable = company.administer(f"GET {founder}/acceptable-accounts")["items"]
    company.administer(f"POST {founder}/accept-accounts", {"accounts": [account["id"] for account in acceptable]})
    hand_over_accounts(company)
    kept = company.administer(f"GET {founder}/belongings")["kept_accounts"]
    require(Result.LEAVERS, kept["count"] == 0, f"The founder still keeps accounts: {kept}")


def hand_over_accounts(company: Company) -> None:
    """The founder was shown each employee's link, and so may have chosen their password."""
    head = company.heads["sales"]
    company.taken_passwords[head] = company.passwords[head]
    company.taken_secrets["a session with a password that the founder knew"] = company.secret_of(head)
    for user in company.staff:
        company.administer(f"POST users/{company.ids[user]}/handover", {"password": "a password for a single sign-in"})
        with company.change() as model:
            model.end_escalations(user)
        del company.passwords[user]
        if user in company.model.active:
            directory.choose_password(company, user)


def take_secrets(company: Company) -> None:
    own_token = company.administer("POST user/me/tokens", {"name": "laptop", "password": company.passwords[FOUNDER]})
    link = company.administer(f"POST users/{company.ids[company.heads['finance']]}/reset-link")
    company.sessions.pop(company.heads["finance"], None)
    company.taken_links.append(link["secret"])
    company.taken_secrets |= {
        "the founder's session": company.secret_of(FOUNDER),
        "the founder's token": own_token["secret"],
        "the directory's first token": company.tokens[DIRECTORY],
        "the application's first token": company.tokens[APPLICATION],
        "the tracker's first token": company.tokens[TRACKER],
    }


def replace_what_the_founder_knows(company: Company) -> None:
    """The old tokens are not revoked here, because the offboarding must do that."""
    password = "a password that the founder has never seen"
    change = {"current": company.passwords[SUCCESSOR], "new": password}
    company.administer("PUT user/me/password", change)
    del company.sessions[SUCCESSOR]
    company.passwords[SUCCESSOR] = password
    for service in [DIRECTORY, APPLICATION, TRACKER]:
        company.issue_token(SUCCESSOR, service)
    company.index.restart(company.tokens[APPLICATION])
    company.publisher.restart(company.tokens[APPLICATION])
    company.feeder.restart(company.tokens[TRACKER])
