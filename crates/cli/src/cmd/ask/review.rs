//! `charter what USER --all`: reports everything a user has, and from where, for an access review. It consists of
//! requests that the caller may also send one by one, so it shows no more than the caller may see, and it says what is
//! missing.

mod gaps;
mod print;

use self::gaps::{Gaps, Section};
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{args::AsOfArgs, names::without_user_prefix},
    exit::{Exit, Failure, Outcome},
    output::rows_of,
};
use charter_api_types::{
    CurrentUser, EffectivePermission, EffectiveRequest, EffectiveResponse, Eligibility, Grant, GroupRef,
    List, ObjectRow, PermissionState, Role, ScopeRef, Token, User, UserRef,
};
use charter_events::Timestamp;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// The most rows of a list in the report.
const ROWS_MAX: usize = 10_000;
/// The most objects whose permissions are requested.
const PLACES_MAX: usize = 1_000;
/// How often a report is started because something changed while it was gathered.
const TRIES_MAX: usize = 3;

pub(super) async fn run(app: &App, user: &str, as_of: AsOfArgs) -> Outcome {
    let client = app.client()?;
    let mut report = gather(app, &client, user, as_of).await?;
    let mut tries = 1;
    while report.versions.len() > 1 && tries < TRIES_MAX {
        report = gather(app, &client, user, as_of).await?;
        tries += 1;
    }
    if let (Some(first), Some(last)) = (report.versions.first(), report.versions.last())
        && first != last
    {
        let why = format!("a single version: access changed between versions {first} and {last}");
        for section in Section::ALL {
            report.gaps.note(section, &why);
        }
    }
    print::report(app, &report)?;
    Ok(Exit::Done)
}

/// The data of the report.
#[derive(Debug, Default)]
struct Report {
    user: Account,
    memberships: Vec<GroupRef>,
    grants: Vec<HeldGrant>,
    roles: Vec<Role>,
    eligibilities: Vec<Eligibility>,
    places: Vec<Place>,
    owned: Vec<ObjectRow>,
    tokens: Vec<Token>,
    gaps: Gaps,
    /// On a server that does not mark its lists, only an administrator is known to see everything.
    is_by_administrator: bool,
    /// The versions at which the permissions were evaluated. If there are several, something changed in the meantime.
    versions: BTreeSet<u64>,
    at: Option<Timestamp>,
}

/// What the caller may know about the user.
#[derive(Debug, Serialize)]
#[serde(untagged)]
enum Account {
    Whole(Box<User>),
    /// The user is the caller, who may not read users.
    Own(UserRef),
    Named {
        username: String,
    },
}

impl Default for Account {
    fn default() -> Self {
        Self::Named { username: String::new() }
    }
}

#[derive(Debug, Serialize, serde::Deserialize)]
struct HeldGrant {
    #[serde(flatten)]
    grant: Grant,
    /// The slug of the group, unless the grant is the user's own.
    through: Option<String>,
}

/// A scope, with the permissions that are allowed or denied there.
#[derive(Debug, Serialize)]
struct Place {
    place: String,
    permissions: Vec<EffectivePermission>,
}

impl Report {
    /// Returns a part of the report. If the caller lacks a permission for it, the report says so and continues.
    fn optional_part<T: Default>(
        &mut self,
        section: Section,
        what: &str,
        response: Outcome<T>,
    ) -> Outcome<T> {
        match response {
            Ok(part) => Ok(part),
            Err(failure) if matches!(failure.status, Some(403 | 404)) => {
                self.gaps.note(section, &format!("{what}: {}", failure.message));
                Ok(T::default())
            }
            Err(failure) => Err(failure),
        }
    }

    /// Reads the rows of a list, and notes if there are more.
    async fn rows<T: DeserializeOwned>(
        &mut self,
        client: &Client,
        section: Section,
        what: &str,
        path: &str,
        query: &[(&str, String)],
    ) -> Outcome<Vec<T>> {
        let listed = client.list(path, query, ROWS_MAX).await;
        let found = self.optional_part(section, what, listed)?;
        if found.may_hide_rows.unwrap_or(!self.is_by_administrator) {
            self.gaps.note_hidden_rows(section);
        }
        if found.has_more {
            self.gaps.note(section, &format!("{what}: all after the first {ROWS_MAX}"));
        }
        found.parse()
    }
}

async fn gather(app: &App, client: &Client, user: &str, as_of: AsOfArgs) -> Outcome<Report> {
    let mut report = Report::default();
    let (is_caller, name) = find_user(client, &mut report, user, as_of).await?;
    grants(client, &mut report, &name, as_of).await?;
    let of_user = [as_of.query(), vec![("user", name.clone())]].concat();
    report.eligibilities =
        report.rows(client, Section::Eligibilities, "eligibilities", "/eligibilities", &of_user).await?;
    roles(client, &mut report, as_of).await?;
    if as_of.is_now() {
        let query = [("owner", name.clone())];
        report.owned = report.rows(client, Section::Owned, "owned objects", "/objects", &query).await?;
    } else {
        report.gaps.note(Section::Owned, "owned objects: they are only known for the current version");
    }
    places(app, client, &mut report, (!is_caller).then_some(name.as_str()), as_of).await?;
    if as_of.is_now() {
        let path = if is_caller { "/user/me/tokens".to_owned() } else { route(&["users", &name, "tokens"])? };
        let tokens = client.get(&path, &[]).await.and_then(|list| Ok(list.parse::<List<Token>>()?.items));
        report.tokens = report.optional_part(Section::Tokens, "API tokens", tokens)?;
    } else {
        report.gaps.note(Section::Tokens, "API tokens: they are only known for the current version");
    }
    Ok(report)
}

/// Finds the user. Returns whether the user is the caller, and the name to request their data by.
async fn find_user(
    client: &Client,
    report: &mut Report,
    user: &str,
    as_of: AsOfArgs,
) -> Outcome<(bool, String)> {
    let me: CurrentUser = client.get("/user/me", &[]).await?.parse()?;
    let my_id = me.user.id.to_string();
    let requested = if user == "me" { &my_id } else { without_user_prefix(user) };
    let is_me = |name: &str| name == my_id || me.user.username.as_deref() == Some(name);
    let id = match client.get(&route(&["users", requested])?, &as_of.query()).await {
        Ok(shown) => {
            let user: User = shown.parse()?;
            // A historical request is not refused for this: its answer has no profile.
            if user.administrator.is_none() {
                report.gaps.note(Section::Account, "account and groups: this needs core.user.read");
            }
            match &user.groups {
                Some(groups) => report.memberships.clone_from(groups),
                None if report.gaps.affect(Section::Groups) => {}
                None => report
                    .gaps
                    .note(Section::Groups, "groups, and grants through them: this needs core.group.read"),
            }
            let id = user.id.to_string();
            report.user = Account::Whole(Box::new(user));
            id
        }
        Err(failure) if failure.status == Some(403) => {
            report.optional_part::<()>(Section::Account, "account and groups", Err(failure))?;
            if is_me(requested) {
                report.user = Account::Own(me.user.clone());
                my_id.clone()
            } else {
                report.user = Account::Named { username: requested.to_owned() };
                requested.to_owned()
            }
        }
        Err(failure) => return Err(failure),
    };
    let is_caller = is_me(&id);
    // A historical request needs `core.audit.read`, and then hides nothing.
    report.is_by_administrator = as_of.is_now() && me.administrator;
    if is_caller {
        report.gaps.note_limited_token(&me);
    }
    Ok((is_caller, id))
}

/// Adds the user's own grants, then those of their groups.
async fn grants(client: &Client, report: &mut Report, name: &str, as_of: AsOfArgs) -> Outcome<()> {
    let groups: Vec<_> = report.memberships.iter().map(|group| Some(group.slug.clone())).collect();
    for through in std::iter::once(None).chain(groups) {
        let mut query = as_of.query();
        query.push((
            "subject",
            through.as_ref().map_or_else(|| format!("user:{name}"), |slug| format!("group:{slug}")),
        ));
        for grant in report.rows(client, Section::Grants, "grants", "/grants", &query).await? {
            report.grants.push(HeldGrant { grant, through: through.clone() });
        }
    }
    Ok(())
}

/// Adds the roles that these grants give, with their permissions.
async fn roles(client: &Client, report: &mut Report, as_of: AsOfArgs) -> Outcome<()> {
    let roles = report.grants.iter().filter_map(|held| held.grant.role.as_ref());
    for slug in roles.map(|role| role.slug.clone()).collect::<BTreeSet<_>>() {
        let role =
            client.get(&route(&["roles", &slug])?, &as_of.query()).await.and_then(|answer| answer.parse());
        let role: Option<Role> = report.optional_part(Section::Roles, "permissions of roles", role)?;
        report.roles.extend(role);
    }
    Ok(())
}

/// Adds the user's permissions platform-wide, on every object with a grant of theirs, and on the objects they own.
async fn places(
    app: &App,
    client: &Client,
    report: &mut Report,
    user: Option<&str>,
    as_of: AsOfArgs,
) -> Outcome<()> {
    let scopes = report.grants.iter().filter_map(|held| match &held.grant.scope {
        ScopeRef::Object { object } => Some(object.to_string()),
        ScopeRef::Global | ScopeRef::Hidden => None,
    });
    let owned = report.owned.iter().map(|object| format!("{}:{}", object.object_type, object.external_id));
    let objects: BTreeSet<String> = scopes.chain(owned).collect();
    if objects.len() > PLACES_MAX {
        report
            .gaps
            .note(Section::Permissions, &format!("permissions: on all objects after the first {PLACES_MAX}"));
    }
    let bar = app.out.progress("checking", Some(objects.len().min(PLACES_MAX) as u64));
    let objects = std::iter::once(None).chain(objects.into_iter().take(PLACES_MAX).map(Some));
    for (done, object) in (0..).zip(objects) {
        let place = object.clone().unwrap_or_else(|| "global".to_owned());
        let request = EffectiveRequest { user: user.map(str::to_owned), object };
        let answer =
            client.inspect("/effective", &as_of.query(), &request).await.and_then(|answer| answer.parse());
        let answer =
            report.optional_part(Section::Permissions, &format!("permissions on {place}"), answer)?;
        bar.set_position(done);
        let Some(EffectiveResponse { mut permissions, policy_version, at, .. }) = answer else { continue };
        report.versions.insert(policy_version.get());
        report.at = Some(at);
        permissions.retain(|it| it.state != PermissionState::NotSet && !it.does_not_apply);
        report.places.push(Place { place, permissions });
    }
    bar.finish();
    if report.places.is_empty() {
        return Err(Failure::new(Exit::Denied, "you can't see the access of this user")
            .hint("it needs core.decision.read, which the role viewer has"));
    }
    Ok(())
}

impl Report {
    /// Returns the report as one document.
    fn document(&self) -> Value {
        let mut members = Map::new();
        members.insert(Section::Account.json_member().to_owned(), json!(self.user));
        members.insert("policy_version".to_owned(), self.versions.last().copied().into());
        members.insert("at".to_owned(), json!(self.at));
        for (section, rows) in [
            (Section::Groups, rows_of(&self.memberships)),
            (Section::Grants, rows_of(&self.grants)),
            (Section::Eligibilities, rows_of(&self.eligibilities)),
            (Section::Roles, rows_of(&self.roles)),
            (Section::Permissions, rows_of(&self.places)),
            (Section::Owned, rows_of(&self.owned)),
            (Section::Tokens, rows_of(&self.tokens)),
        ] {
            members.insert(section.json_member().to_owned(), rows.into());
        }
        members.insert("not_shown".to_owned(), self.gaps.texts().collect());
        members.insert(
            "incomplete".to_owned(),
            self.gaps.affected_sections().map(Section::json_member).collect(),
        );
        Value::Object(members)
    }
}
