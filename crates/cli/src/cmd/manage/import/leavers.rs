//! Suspends the leavers of a file that is not imported because a line is invalid or a user is missing. Otherwise one
//! mistake in a nightly export would keep every leaver's access.

use super::{
    Args, ImportContext, ImportKind, LineKind, ReportedLine, file::ImportFile, import_with_retries, is_fatal,
    listed, report::LineResult, users,
};
use crate::{app::App, client::route, exit::Outcome};
use charter_api_types::{User, UserStatus};
use charter_events::{ExternalId, Slug};
use charter_import_files::Columns;
use charter_people_lists::Person;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Whether the lines of a file suspend each user that they name.
#[derive(Default)]
pub(super) struct Leavers(BTreeMap<Slug, bool>);

impl Leavers {
    /// Notes one line. A user whose lines contradict each other is no leaver: the lines may mean two people.
    pub(super) fn note(&mut self, username: Slug, is_suspended: bool) {
        *self.0.entry(username).or_insert(true) &= is_suspended;
    }

    /// Suspends the leavers, and says what became of each.
    pub(super) async fn suspend(self, app: &App, args: &Args) -> Outcome<()> {
        if !self.0.values().any(|is_suspended| *is_suspended) {
            return Ok(());
        }
        let context = ImportContext::new(app, args)?;
        let verb = if args.dry_run { "would be" } else { "is" };
        for (username, _) in self.0.iter().filter(|(_, is_suspended)| **is_suspended) {
            match import_with_retries(&mut Suspensions, &context, username).await {
                Ok(result) if result == LineResult::unchanged() => {}
                Ok(_) => {
                    app.out.warn(&format!("Although the file is not imported, {username} {verb} suspended."))
                }
                Err(failure) if is_fatal(&failure) => return Err(failure),
                Err(failure) => app.out.warn(&format!("{username} can't be suspended: {}", failure.message)),
            }
        }
        Ok(())
    }
}

/// Reads only the username, the id and the status of each line, so that no other value hides a leaver.
struct Statuses;

impl LineKind for Statuses {
    type Line = users::Line;
    const COLUMNS: Columns = Columns::USERS;

    fn normalize(members: &mut Map<String, Value>) -> Result<(), String> {
        members.retain(|name, _| ["username", "external_id", "status"].contains(&name.as_str()));
        members.retain(|name, value| name != "external_id" || ExternalId::deserialize(&*value).is_ok());
        listed::user(members)
    }

    fn unique(_: &users::Line) -> Option<String> {
        None
    }
}

/// Returns the people of a JSON file, whatever is wrong with their other values.
pub(super) fn people_of_json(app: &App, file: &ImportFile) -> Outcome<impl Iterator<Item = Person> + use<>> {
    Ok(file.lines::<Statuses>(app)?.into_iter().filter_map(|line| line.read.ok()).map(Person::from))
}

impl ReportedLine for Slug {
    const WHAT: &str = "users";

    fn name(&self) -> String {
        self.to_string()
    }
}

struct Suspensions;

impl ImportKind for Suspensions {
    type Line = Slug;

    async fn import_line(&mut self, context: &ImportContext, username: &Slug) -> Outcome<LineResult> {
        let user = match context.client.get(&route(&["users", username.as_str()])?, &[]).await {
            Ok(user) => user.parse::<User>()?,
            Err(failure) if failure.status == Some(404) => return Ok(LineResult::unchanged()),
            Err(failure) => return Err(failure),
        };

        // The name may be the external id of another user.
        if user.username.as_deref() != Some(username.as_str()) {
            return Ok(LineResult::unchanged());
        }
        match user.status {
            UserStatus::Active | UserStatus::Invited => {
                users::suspend(context, username.as_str()).await?;
                return Ok(LineResult::changed(&["status".to_owned()]));
            }
            UserStatus::Suspended => users::repeat_suspension(context, username.as_str()).await?,
            _ => {}
        }
        Ok(LineResult::unchanged())
    }
}
