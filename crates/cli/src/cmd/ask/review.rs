//! `charter what USER --all`: reports everything a user has, and from where, for an access review. It consists of
//! requests that the caller may also send one by one, so it shows no more than the caller may see, and it says what is
//! missing.

mod gaps;
mod print;

use self::gaps::{Gaps, Section};
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{args::AsOfArgs, names::without_user_prefix, table_layouts, values::is_true},
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::EffectiveRequest;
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
    user: Value,
    memberships: Vec<Value>,
    /// Each grant has a member `through`: the slug of the group, or null for a grant of the user's own.
    grants: Vec<Value>,
    roles: Vec<Value>,
    eligibilities: Vec<Value>,
    /// Each place, with the permissions that are allowed or denied there.
    places: Vec<Value>,
    owned: Vec<Value>,
    tokens: Vec<Value>,
    gaps: Gaps,
    /// On a server that does not mark its lists, only an administrator is known to see everything.
    is_by_administrator: bool,
    /// The versions at which the permissions were evaluated. If there are several, something changed in the meantime.
    versions: BTreeSet<u64>,
    at: Value,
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
    async fn rows(
        &mut self,
        client: &Client,
        section: Section,
        what: &str,
        path: &str,
        query: &[(&str, String)],
    ) -> Outcome<Vec<Value>> {
        let listed = client.list(path, query, ROWS_MAX).await;
        let found = self.optional_part(section, what, listed)?;
        if found.may_hide_rows.unwrap_or(!self.is_by_administrator) {
            self.gaps.note_hidden_rows(section);
        }
        if found.has_more {
            self.gaps.note(section, &format!("{what}: all after the first {ROWS_MAX}"));
        }
        Ok(found.rows)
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
        let tokens = client.list_unpaged(&path).await;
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
    let me = client.get("/user/me", &[]).await?.body;
    let my = |member: &str| me.pointer(&format!("/user/{member}")).and_then(Value::as_str);
    let requested = if user == "me" { my("id").unwrap_or(user) } else { without_user_prefix(user) };
    let is_me = |name: &str| my("id") == Some(name) || my("username") == Some(name);
    let shown = client.get(&route(&["users", requested])?, &as_of.query()).await;
    match shown {
        Ok(shown) => {
            report.user = shown.body;
            // A historical request is not refused for this: its answer has no profile.
            if report.user.get("administrator").is_none_or(Value::is_null) {
                report.gaps.note(Section::Account, "account and groups: this needs core.user.read");
            }
            match report.user.get("groups").and_then(Value::as_array).cloned() {
                Some(groups) => report.memberships = groups,
                None if report.gaps.affect(Section::Groups) => {}
                None => report
                    .gaps
                    .note(Section::Groups, "groups, and grants through them: this needs core.group.read"),
            }
        }
        Err(failure) if failure.status == Some(403) => {
            report.optional_part::<()>(Section::Account, "account and groups", Err(failure))?;
            report.user = if is_me(requested) {
                me.get("user").cloned().unwrap_or_default()
            } else {
                json!({"username": requested})
            };
        }
        Err(failure) => return Err(failure),
    }
    let id = report.user.get("id").and_then(Value::as_str).unwrap_or(requested).to_owned();
    let is_caller = is_me(&id);
    // A historical request needs `core.audit.read`, and then hides nothing.
    if as_of.is_now() {
        report.is_by_administrator = is_true(&me, "administrator");
    }
    if is_caller {
        report.gaps.note_limited_token(&me);
    }
    Ok((is_caller, id))
}

/// Adds the user's own grants, then those of their groups.
async fn grants(client: &Client, report: &mut Report, name: &str, as_of: AsOfArgs) -> Outcome<()> {
    let slugs = report.memberships.iter().filter_map(|group| group.get("slug").and_then(Value::as_str));
    let slugs: Vec<String> = slugs.map(str::to_owned).collect();
    let subjects = std::iter::once((format!("user:{name}"), Value::Null))
        .chain(slugs.into_iter().map(|slug| (format!("group:{slug}"), Value::from(slug))));
    for (subject, through) in subjects {
        let mut query = as_of.query();
        query.push(("subject", subject));
        for mut grant in report.rows(client, Section::Grants, "grants", "/grants", &query).await? {
            if let Some(members) = grant.as_object_mut() {
                members.insert("through".to_owned(), through.clone());
            }
            report.grants.push(grant);
        }
    }
    Ok(())
}

/// Adds the roles that these grants give, with their permissions.
async fn roles(client: &Client, report: &mut Report, as_of: AsOfArgs) -> Outcome<()> {
    let slugs = report.grants.iter().filter_map(|grant| grant.pointer("/role/slug").and_then(Value::as_str));
    let slugs: BTreeSet<String> = slugs.map(str::to_owned).collect();
    for slug in slugs {
        let role = client.get(&route(&["roles", &slug])?, &as_of.query()).await.map(|answer| answer.body);
        let role = report.optional_part(Section::Roles, "permissions of roles", role)?;
        if !role.is_null() {
            report.roles.push(role);
        }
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
    let scopes = report.grants.iter().filter_map(|grant| grant.pointer("/scope/object"));
    let objects: BTreeSet<String> =
        scopes.chain(&report.owned).map(|object| table_layouts::OBJECT_REF.name_of(object)).collect();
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
        let answer = client.inspect("/effective", &as_of.query(), &request).await.map(|answer| answer.body);
        let answer =
            report.optional_part(Section::Permissions, &format!("permissions on {place}"), answer)?;
        bar.set_position(done);
        let Some(permissions) = answer.get("permissions").and_then(Value::as_array) else { continue };
        report.versions.extend(answer.get("policy_version").and_then(Value::as_u64));
        report.at = answer.get("at").cloned().unwrap_or_default();
        let is_set = |row: &&Value| {
            row.get("state").and_then(Value::as_str) != Some("not_set")
                && row.get("does_not_apply").and_then(Value::as_bool) != Some(true)
        };
        let permissions: Vec<Value> = permissions.iter().filter(is_set).cloned().collect();
        report.places.push(json!({"place": place, "permissions": permissions}));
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
        members.insert(Section::Account.json_member().to_owned(), self.user.clone());
        members.insert("policy_version".to_owned(), self.versions.last().copied().into());
        members.insert("at".to_owned(), self.at.clone());
        for (section, rows) in [
            (Section::Groups, &self.memberships),
            (Section::Grants, &self.grants),
            (Section::Eligibilities, &self.eligibilities),
            (Section::Roles, &self.roles),
            (Section::Permissions, &self.places),
            (Section::Owned, &self.owned),
            (Section::Tokens, &self.tokens),
        ] {
            members.insert(section.json_member().to_owned(), rows.clone().into());
        }
        members.insert("not_shown".to_owned(), self.gaps.texts().collect());
        members.insert(
            "incomplete".to_owned(),
            self.gaps.affected_sections().map(Section::json_member).collect(),
        );
        Value::Object(members)
    }
}
