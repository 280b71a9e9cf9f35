//! Compares a file with what its source has listed before. Only the caller knows whether a user who is missing has
//! left, or the file has only some of the users.

use super::{
    Args, ImportContext, ImportKind, Listed, ReportedLine, import_with_retries, is_fatal, read_list,
    report::LineResult, users,
};
use crate::{
    app::App,
    client::route,
    cmd::shared::values::counted,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{ImportListing, ImportListingChange, ImportListingName};
use charter_events::Slug;
use reqwest::Method;
use std::collections::HashSet;

/// The most listings that one request changes.
const CHANGED_MAX: usize = 1_000;
/// The most missing users or memberships that a refusal names.
const NAMED_MAX: usize = 100;

#[derive(Debug, clap::Args)]
pub(crate) struct SourceArgs {
    /// Where the file comes from, such as `hr`. `--update` compares it with what this source listed before
    #[arg(long, value_name = "NAME", default_value = "default")]
    source: Slug,
    /// The file has everything of its source: suspend the users, or end the memberships, that it lacks
    #[arg(long, requires = "update", conflicts_with = "partial")]
    complete: bool,
    /// The file has only a part of its source: leave alone what it lacks
    #[arg(long)]
    partial: bool,
}

/// What a file lists.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Listings {
    Users,
    Memberships,
}

/// The source of one import.
pub(super) struct Source<'a> {
    app: &'a App,
    args: &'a SourceArgs,
    context: ImportContext,
    /// Absent if the server remembers nothing for this caller.
    earlier: Option<Vec<ImportListing>>,
}

impl<'a> Source<'a> {
    pub(super) async fn read(
        app: &'a App,
        import: &Args,
        args: &'a SourceArgs,
        listings: Listings,
    ) -> Outcome<Self> {
        let context = ImportContext::new(app, import)?;
        let query = [
            ("source", args.source.to_string()),
            ("memberships", (listings == Listings::Memberships).to_string()),
        ];
        let earlier = match read_list(&context.client, "/import-listings", &query).await {
            Ok(Listed::Rows(rows)) => Ok(rows),
            Ok(Listed::Hidden(refusal)) => Err(refusal),
            // The server is not upgraded yet.
            Err(refusal) if refusal.status == Some(404) => Err(refusal),
            Err(failure) => return Err(failure),
        };
        let earlier = match earlier {
            Ok(rows) => Some(rows),
            Err(refusal) if args.complete => {
                return Err(refusal.hint("`--complete` has to read what the source listed"));
            }
            Err(refusal) => {
                if import.update && !args.partial {
                    app.out.warn(&format!(
                        "warning: this import can't tell who is missing: {}",
                        refusal.message
                    ));
                }
                None
            }
        };
        Ok(Self { app, args, context, earlier })
    }

    /// Returns what the source listed before, and the file lacks.
    pub(super) fn missing_from(&self, listed: &HashSet<ImportListingName>) -> Vec<&ImportListing> {
        let is_listed =
            |listing: &ImportListing| listed.contains(&by_name(listing)) || listed.contains(&by_id(listing));
        let earlier = self.earlier.iter().flatten().filter(|_| self.context.update && !self.args.partial);
        let mut missing: Vec<_> = earlier.filter(|listing| !is_listed(listing)).collect();
        missing.sort_by_cached_key(|listing| listing.name());
        missing
    }

    /// Fails if something is missing, and the caller has not said what that means.
    pub(super) fn require_choice(&self, missing: &[&ImportListing], is_file_empty: bool) -> Outcome<()> {
        let in_force: Vec<_> = missing.iter().filter(|listing| listing.is_in_force).collect();
        let Some(first) = in_force.first() else { return Ok(()) };
        if self.args.complete && is_file_empty {
            return Err(Failure::usage(
                "the file has no entries, so it can't be complete: the export may have failed",
            ));
        }
        if self.args.complete {
            return Ok(());
        }
        let (noun, verb) = if first.group.is_some() { ("membership", "end") } else { ("user", "suspend") };
        let names: Vec<String> = in_force.iter().take(NAMED_MAX).map(|listing| listing.name()).collect();
        let more = if in_force.len() > NAMED_MAX { ", and more" } else { "" };
        let message = format!(
            "the file was not imported, because it lacks {} that the source `{}` listed before: {}{more}",
            counted(in_force.len(), noun),
            self.args.source,
            names.join(", "),
        );
        Err(Failure::new(Exit::Conflict, message)
            .hint(format!("add `--complete` to {verb} what is missing, or `--partial` to leave it"))
            .hint("`--source NAME` keeps the files of different sources apart"))
    }

    /// Takes away what a complete file lacks, and says what became of each. Returns the exit code of the first refusal.
    pub(super) async fn take_away(&self, missing: &[&ImportListing]) -> Outcome<Option<Exit>> {
        if !self.args.complete {
            return Ok(None);
        }
        let mut exit = None;
        let mut settled = Vec::new();
        for listing in missing {
            if listing.is_in_force {
                let result = import_with_retries(&mut Removals, &self.context, *listing).await;
                if let Some(refused) = self.report(listing, result)? {
                    exit = exit.or(Some(refused));
                    continue;
                }
            }
            settled.push(by_id(listing));
        }
        for remove in settled.chunks(CHANGED_MAX) {
            self.store(Vec::new(), remove.to_vec()).await?;
        }
        Ok(exit)
    }

    fn report(&self, listing: &ImportListing, result: Outcome<LineResult>) -> Outcome<Option<Exit>> {
        let name = listing.name();
        let ended = if listing.group.is_some() { "removed" } else { "suspended" };
        let (verb, exit) = match result {
            Ok(_) if self.context.dry_run() => (format!("would be {ended}"), None),
            Ok(_) => (format!("is {ended}"), None),
            Err(failure) if is_fatal(&failure) => return Err(failure),
            Err(failure) => (format!("can't be {ended}: {}", failure.message), Some(failure.exit)),
        };
        self.app.out.warn(&format!("The file lacks {name}, who {verb}."));
        Ok(exit)
    }

    /// Lets the server remember what the file lists.
    pub(super) async fn remember(&self, mut listed: HashSet<ImportListingName>) -> Outcome<()> {
        let Some(earlier) = &self.earlier else { return Ok(()) };
        for listing in earlier {
            listed.remove(&by_name(listing));
        }
        for add in Vec::from_iter(listed).chunks(CHANGED_MAX) {
            self.store(add.to_vec(), Vec::new()).await?;
        }
        Ok(())
    }

    async fn store(&self, add: Vec<ImportListingName>, remove: Vec<ImportListingName>) -> Outcome<()> {
        if self.context.dry_run() {
            return Ok(());
        }
        let change = ImportListingChange { source: self.args.source.clone(), add, remove };
        let stored = self.context.client.post("/import-listings", &change).await;
        stored
            .map(drop)
            .map_err(|failure| failure.hint("import the file again, so that Charter remembers what it lists"))
    }
}

fn by_name(listing: &ImportListing) -> ImportListingName {
    ImportListingName { user: listing.user.to_string(), ..by_id(listing) }
}

fn by_id(listing: &ImportListing) -> ImportListingName {
    ImportListingName {
        user: listing.user.id.to_string(),
        group: listing.group.as_ref().map(|group| group.slug.clone()),
    }
}

impl ReportedLine for ImportListing {
    const WHAT: &str = "listings";

    fn name(&self) -> String {
        match &self.group {
            Some(group) => format!("{} in {}", self.user, group.slug),
            None => self.user.to_string(),
        }
    }
}

struct Removals;

impl ImportKind for Removals {
    type Line = ImportListing;

    async fn import_line(&mut self, context: &ImportContext, listing: &ImportListing) -> Outcome<LineResult> {
        let user = listing.user.id.to_string();
        match &listing.group {
            Some(group) => {
                let at = route(&["groups", &group.id.to_string(), "members", &user])?;
                context.accept_preview(context.client.send(Method::DELETE, &at).await)?;
            }
            None => users::suspend(context, &user).await?,
        }
        Ok(LineResult::changed(&[]))
    }
}
