"""The jobs of an issue tracker, which only writes to its own tables. Each job is one transaction."""

import feeding
from company import Company

TEAMS_MIN = 2
FIRST_MEMBERS = 2


def commit(company: Company) -> None:
    """Until the upgrade, the tracker does not use Charter."""
    company.tracker.connection.commit()
    if company.is_upgraded:
        feeding.follow_transaction(company)


def choose_team(company: Company) -> str:
    return company.choices.choice(company.tracker.column("SELECT name FROM teams"))


def choose_member(company: Company, team: str) -> str:
    members = company.tracker.column("SELECT user FROM memberships WHERE team = ?", team)
    return company.choices.choice(members) if members else add_new_member(company, team)


def choose_issue(company: Company, team: str) -> str:
    issues = company.tracker.column("SELECT name FROM issues WHERE team = ?", team)
    return company.choices.choice(issues) if issues else add_issue(company, team)


def add_new_member(company: Company, team: str) -> str:
    user = company.new_name("t")
    company.tracker.execute("INSERT INTO users VALUES (?, true)", user)
    company.tracker.execute("INSERT INTO memberships VALUES (?, ?)", team, user)
    return user


def add_issue(company: Company, team: str) -> str:
    """The author of a private issue gets a share."""
    issue = company.new_name("i")
    is_private = company.choices.random() < 0.5
    company.tracker.execute("INSERT INTO issues VALUES (?, ?, ?)", issue, team, is_private)
    if is_private:
        company.tracker.execute("INSERT INTO shares VALUES (?, ?, ?)", issue, team, choose_member(company, team))
    return issue


def open_or_close_team(company: Company) -> None:
    if len(company.tracker.column("SELECT name FROM teams")) > TEAMS_MIN:
        company.tracker.execute("DELETE FROM teams WHERE name = ?", choose_team(company))
    else:
        team = company.new_name("team")
        company.tracker.execute("INSERT INTO teams VALUES (?)", team)
        for _ in range(FIRST_MEMBERS):
            add_new_member(company, team)
            add_issue(company, team)
    commit(company)


def join_team(company: Company) -> None:
    """The member is a new user, a member of another team, or a past member."""
    team = choose_team(company)
    outsiders = company.tracker.column(
        "SELECT name FROM users EXCEPT SELECT user FROM memberships WHERE team = ?", team
    )
    if outsiders and company.choices.random() < 0.5:
        company.tracker.execute("INSERT INTO memberships VALUES (?, ?)", team, company.choices.choice(outsiders))
    else:
        add_new_member(company, team)
    commit(company)


def write_issue(company: Company) -> None:
    add_issue(company, choose_team(company))
    commit(company)


def change_member(company: Company) -> None:
    team = choose_team(company)
    statements = [
        "UPDATE users SET active = NOT active WHERE name = :user",
        "DELETE FROM memberships WHERE team = :team AND user = :user",
        "DELETE FROM users WHERE name = :user",
    ]
    values = {"team": team, "user": choose_member(company, team)}
    company.tracker.connection.execute(company.choices.choice(statements), values)
    commit(company)


def change_issue(company: Company) -> None:
    """An issue is shared, becomes private or public, or moves to another team without its shares."""
    tables = company.tracker
    team = choose_team(company)
    issue = choose_issue(company, team)
    match company.choices.choice(["shared", "private or public", "moved"]):
        case "shared":
            tables.execute("INSERT OR IGNORE INTO shares VALUES (?, ?, ?)", issue, team, choose_member(company, team))
        case "private or public":
            tables.execute("UPDATE issues SET private = NOT private WHERE name = ?", issue)
        case _:
            other = company.choices.choice(tables.column("SELECT name FROM teams WHERE name != ?", team))
            tables.execute("DELETE FROM shares WHERE issue = ?", issue)
            tables.execute("UPDATE issues SET team = ? WHERE name = ?", other, issue)
    commit(company)


def roll_back(company: Company) -> None:
    add_new_member(company, choose_team(company))
    company.tracker.connection.rollback()
