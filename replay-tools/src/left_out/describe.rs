//! Says each difference of a comparison in a sentence.

use super::{Comparison, Usernames, differences::Difference, region::Region};
use charter_events::{EligibilityId, Scope, Subject, UserId};
use charter_policy::Caller;
use serde::Serialize;

/// How many names a sentence lists. The row has the ids of all users.
const LISTED_MAX: usize = 8;

/// A difference, as a report shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DifferenceRow {
    pub kind: &'static str,
    pub text: String,
    pub users: Vec<UserId>,
    /// All permissions and places of a difference in access, of which the text may name only some.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub permissions: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub places: Vec<String>,
}

struct Describer<'a> {
    comparison: &'a Comparison,
    usernames: Usernames<'a>,
}

impl Comparison {
    pub fn rows(&self, usernames: Usernames<'_>) -> Vec<DifferenceRow> {
        let describer = Describer { comparison: self, usernames };
        self.differences.iter().map(|difference| describer.row(difference)).collect()
    }
}

impl Describer<'_> {
    fn row(&self, difference: &Difference) -> DifferenceRow {
        let having = &self.comparison.having;
        match difference {
            Difference::Access(region) => self.of_region(region),
            Difference::Account(user) => {
                self.of_user("account", *user, "has an account that the other history lacks or has closed")
            }
            Difference::LiftableSuspension(user) => {
                self.of_user("account", *user, "can be reactivated by their directory")
            }
            Difference::Profile(user) => self.of_user(
                "account",
                *user,
                "has another name, address or identity, which may open the account to someone else",
            ),
            Difference::NoFactor(user) => self.of_user("account", *user, "needs no second factor"),
            Difference::Token(id) => match having.token(*id) {
                Some(token) => {
                    self.of_user("token", token.user, &format!("has the token \"{}\"", token.name))
                }
                None => of_thing("token", format!("The token {id} exists")),
            },
            Difference::Membership { group, user } => self.of_user(
                "membership",
                *user,
                &format!("is a member of {}", self.subject(Subject::Group(*group))),
            ),
            Difference::EscalationRules(id) => self.of_rules(*id),
            Difference::OpenRequest(id) => {
                of_thing("escalation", format!("The request for the escalation {id} is open"))
            }
            Difference::ReusedId(object) => {
                let name = self.place(Scope::Object(*object));
                of_thing(
                    "external_id",
                    format!("{name} names the object {object}, and another object in the other history"),
                )
            }
            Difference::UnknownObject(object) => {
                let name = self.place(Scope::Object(*object));
                of_thing(
                    "unknown_object",
                    format!(
                        "{name} lacks its restrictions, so list filters select it for all who have access to its container"
                    ),
                )
            }
            Difference::Application(name) => {
                of_thing("application", format!("The application {name} exists, or acts for more users"))
            }
            Difference::Agent(id) => {
                let name = having.agent(*id).map_or_else(|| id.to_string(), |agent| agent.name.to_string());
                of_thing(
                    "agent",
                    format!("The agent {name} accepts a credential that the other history does not have"),
                )
            }
            Difference::Module(name) => {
                of_thing("module", format!("The module {name} is installed, or has another release"))
            }
        }
    }

    fn of_user(&self, kind: &'static str, user: UserId, what: &str) -> DifferenceRow {
        DifferenceRow { users: vec![user], ..of_thing(kind, format!("{} {what}", self.user(user))) }
    }

    fn of_rules(&self, id: EligibilityId) -> DifferenceRow {
        let having = &self.comparison.having;
        let text = having.eligibility(id).map(|it| {
            let subject = self.subject(it.subject);
            format!(
                "{subject} can escalate to {} on {} under laxer rules",
                having.role_name(it.role),
                self.place(it.scope)
            )
        });
        of_thing("eligibility", text.unwrap_or_else(|| format!("The eligibility {id} has laxer rules")))
    }

    fn of_region(&self, region: &Region) -> DifferenceRow {
        let users = listed(&region.users, |user| self.user(*user));
        let permissions = listed(&region.permissions, ToString::to_string);
        let places = listed(&region.places, |place| self.place(*place));
        let (kind, verb) = if region.eligibility.is_some() {
            ("eligibility", "can escalate to")
        } else {
            ("access", "can use")
        };
        let mut text = format!("{users} {verb} {permissions} on {places}");
        if region.has_exceptions {
            text.push_str(", with exceptions");
        }
        text.extend(region.from.map(|time| format!(", from {time}")));
        text.extend(region.until.map(|time| format!(", until {time}")));
        DifferenceRow {
            kind,
            text,
            users: region.users.clone(),
            permissions: region.permissions.iter().map(ToString::to_string).collect(),
            places: region.places.iter().map(|place| self.place(*place)).collect(),
        }
    }

    fn user(&self, id: UserId) -> String {
        let states = [&self.comparison.having, &self.comparison.lacking];
        let name = states.iter().find_map(|state| {
            (self.usernames)(id, state.user(id)?.profile?, state.integration_of_user(id).map(|it| &it.name))
        });
        name.unwrap_or_else(|| id.to_string())
    }

    fn subject(&self, subject: Subject) -> String {
        match subject {
            Subject::User(user) => self.user(user),
            Subject::Group(id) => {
                let having = &self.comparison.having;
                let name = having.group(id).map(|group| having.slug_for(&Caller::System, group.reference));
                format!("the group {}", name.unwrap_or_else(|| id.to_string()))
            }
        }
    }

    fn place(&self, scope: Scope) -> String {
        let Comparison { having, lacking, .. } = self.comparison;
        match scope {
            Scope::Global => "the whole platform".to_owned(),
            Scope::Object(id) if having.object(id).is_some() => having.scope_name(scope),
            Scope::Object(_) => lacking.scope_name(scope),
        }
    }
}

const fn of_thing(kind: &'static str, text: String) -> DifferenceRow {
    DifferenceRow { kind, text, users: Vec::new(), permissions: Vec::new(), places: Vec::new() }
}

fn listed<T>(items: &[T], name: impl Fn(&T) -> String) -> String {
    let names: Vec<String> = items.iter().take(LISTED_MAX).map(name).collect();
    match items.len() - names.len() {
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}
