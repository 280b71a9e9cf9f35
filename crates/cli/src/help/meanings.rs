//! What people mean by the words that other programs have taught them.

/// Guessed words, and the command that does the job.
pub(super) struct Meaning {
    /// The command below which the words have this meaning. An empty name stands for every place.
    pub(super) below: &'static str,
    pub(super) words: &'static str,
    pub(super) tip: &'static str,
}

const fn meaning(below: &'static str, words: &'static str, tip: &'static str) -> Meaning {
    Meaning { below, words, tip }
}

pub(super) const GIVE: &str =
    "`charter grant allow USER --role ROLE --on OBJECT` gives a role, and `-p` a permission";
const TAKE: &str =
    "`charter grant revoke` ends a grant, and `charter grant ls --to USER` lists a user's grants";
const JOIN: &str = "`charter group add GROUP USER` adds a member";
const LEAVE: &str = "`charter group remove GROUP USER` removes a member";
const WHAT: &str = "`charter what USER` shows what a user may do";
const APPLY: &str =
    "`charter application catalog apply FILE` registers permissions and types, and changes them";

/// The first row that fits counts.
pub(super) const MEANINGS: &[Meaning] = &[
    meaning(
        "grant",
        "create add new give issue set",
        "`charter grant allow` and `charter grant deny` create grants",
    ),
    meaning("grant", "remove end cancel withdraw", TAKE),
    meaning(
        "catalog",
        "edit update",
        "`charter application catalog apply` deprecates each permission that the file no longer has",
    ),
    meaning("catalog", "create add load import push upload", APPLY),
    meaning("permission", "create add new define register edit update delete remove rm", APPLY),
    meaning("role", "members users", "`charter grant ls --role ROLE` lists the grants of a role"),
    meaning("role", "permissions", "`charter role show ROLE` lists the permissions of a role"),
    meaning("role", "add-user add-member", GIVE),
    meaning("group", "users people member", "`charter group members GROUP` lists the members"),
    meaning("group", "assign", JOIN),
    meaning("user", "groups", "`charter user show USER` shows a user's groups"),
    meaning(
        "user",
        "passwd password set-password",
        "`charter user reset-link USER` lets a user choose a password",
    ),
    meaning("request", "create new add open submit", "`charter request ask` asks for access"),
    meaning("request", "deny refuse", "`charter request decline` declines a request"),
    meaning("review", "create new add open", "`charter review start` starts an access review"),
    meaning(
        "",
        "explain reason debug trace because",
        "`charter why USER PERMISSION OBJECT` explains an answer",
    ),
    meaning(
        "",
        "can can-i may authorize authorise allowed evaluate eval enforce decide is-allowed",
        "`charter check` says whether a user may do something",
    ),
    meaning("", "permissions perms access rights privileges entitlements effective what-can", WHAT),
    meaning(
        "",
        "who-can whocan who-has",
        "`charter who PERMISSION OBJECT` lists the users who may do something",
    ),
    meaning("", "history logs changes activity trail timeline blame", "`charter audit` shows the history"),
    meaning(
        "",
        "status health healthcheck ping info diagnose",
        "`charter account whoami` shows your server and user, and `charter system doctor` checks a server's host",
    ),
    meaning("", "me self id", "`charter account whoami` shows who you are signed in as"),
    meaning("", "share", "`charter grant allow USER --role ROLE --on OBJECT` shares an object"),
    meaning("", "assign give allow permit bind attach promote add-role assign-role policy", GIVE),
    meaning(
        "",
        "deny forbid prohibit",
        "`charter grant deny USER -p PERMISSION --on OBJECT` forbids something",
    ),
    meaning("", "revoke unassign unshare unbind detach demote ungrant remove-role", TAKE),
    meaning("", "join add-member addmember add-to-group", JOIN),
    meaning("", "leave kick remove-member remove-from-group", LEAVE),
    meaning(
        "",
        "disable deactivate lock block ban pause freeze",
        "`charter user suspend USER` locks a user out",
    ),
    meaning(
        "",
        "enable activate unlock unblock unban unsuspend resume",
        "`charter user reactivate USER` ends a suspension",
    ),
    meaning("", "invite onboard signup register", "`charter user invite` invites a person"),
    meaning("", "offboard deprovision terminate", "`charter user offboard` ends a person's access"),
    meaning("", "ask", "`charter request ask` asks for access"),
    meaning("", "approve", "`charter request approve` approves a request"),
    meaning("", "reject decline", "`charter request decline` declines a request"),
    meaning(
        "",
        "sudo elevate break-glass breakglass assume",
        "`charter escalate` takes a role for a limited time",
    ),
    meaning("", "revert rollback", "`charter undo last` undoes your last change"),
    meaning("", "signin auth authenticate connect", "`charter login` signs you in"),
    meaning("", "signout sign-out", "`charter account logout` signs you out"),
    meaning("", "passwd", "`charter account password` changes your password"),
    meaning("", "mfa 2fa totp otp passkey", "`charter account factor` manages your second factors"),
    meaning("", "start run server daemon up", "`charter serve` runs the server"),
    meaning("", "apply schema model", APPLY),
];

/// Other words for the names of commands. Plurals need no row.
pub(super) const OTHER_WORDS: [(&str, &str); 10] = [
    ("user", "people person member service service-account"),
    ("group", "team"),
    ("object", "resource"),
    ("application", "app"),
    ("token", "api-key apikey"),
    ("ls", "search find all"),
    ("show", "describe view inspect info details"),
    ("create", "make"),
    ("edit", "rename modify change set"),
    ("rm", "del destroy drop erase"),
];

/// Options of other programs, and what to type in their place.
pub(super) const OPTIONS: [(&str, &str); 10] = [
    ("--since --after --start", "`--from TIME` says when something begins"),
    (
        "--expires --expires-at --expiry --ttl",
        "`--until TIME` says when something ends, and takes a duration too",
    ),
    ("--json", "`-o json` prints JSON"),
    ("--yaml", "`-o yaml` prints YAML"),
    ("--csv", "`-o csv` prints CSV"),
    ("--format", "`-o FORMAT` chooses the format, such as `-o json`"),
    (
        "--dry-run --dryrun --simulate --what-if",
        "`--preview` shows what a change would do, without making it",
    ),
    ("--force -f --confirm --no-confirm", "`--yes` answers the question for confirmation"),
    ("--url --host --endpoint --address", "`--server URL` chooses the server"),
    ("--token --api-key", "`--token-file FILE` or the variable `CHARTER_TOKEN` gives a token"),
];
