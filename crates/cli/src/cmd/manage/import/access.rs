//! Imports the items that give access: grants and memberships. The server compares them with what exists.

use super::{
    ImportContext, Listed, read_list,
    requests::{Sender, Tried},
};
use crate::{client::route, exit::Outcome};
use charter_api_types::{ChangeItem, ItemOutcome, User};
use charter_events::{Effect, SubjectReference, unicode::composed};
use std::collections::HashSet;

#[derive(Default)]
pub(super) struct AccessImport {
    /// The ids, usernames and external ids of the offboarded users, in lower case. They are read when first needed.
    offboarded: Option<HashSet<String>>,
}

impl AccessImport {
    /// Imports as many items as fit into a request, and returns the server's warnings. Without `--update`, an item that
    /// would replace something is left out, and has the result `Changed`.
    pub(super) async fn import(
        &mut self,
        context: &ImportContext,
        needed: Option<&ChangeItem>,
        part: &mut [Tried],
    ) -> Outcome<Vec<String>> {
        let trial = Sender { client: &context.client, needed, dry_run: true };
        let mut accepted: Vec<&mut Tried> = part.iter_mut().collect();
        let warnings = match self.keep_accepted(context, &trial, &mut accepted).await {
            Ok(warnings) => warnings,
            Err(failure) => {
                // The results so far are those of a dry run, and must not be reported as changes.
                accepted.into_iter().for_each(|tried| tried.result = None);
                return Err(failure);
            }
        };
        if context.dry_run() || accepted.iter().all(|tried| outcome_of(tried) == Some(ItemOutcome::Unchanged))
        {
            return Ok(warnings);
        }
        Sender { dry_run: false, ..trial }.send_each(accepted).await
    }

    /// An item that is left out can change what another item would replace, so the remaining items are tried again.
    async fn keep_accepted(
        &mut self,
        context: &ImportContext,
        trial: &Sender<'_>,
        accepted: &mut Vec<&mut Tried>,
    ) -> Outcome<Vec<String>> {
        loop {
            let warnings = trial.send_each(accepted.iter_mut().map(|tried| &mut **tried).collect()).await?;
            accepted.retain(|tried| outcome_of(tried).is_some());
            let count = accepted.len();
            accepted.retain(|tried| context.update || outcome_of(tried) != Some(ItemOutcome::Changed));
            for tried in accepted.iter_mut().filter(|tried| outcome_of(tried) != Some(ItemOutcome::Unchanged))
            {
                self.refuse_if_offboarded(context, tried).await?;
            }
            accepted.retain(|tried| outcome_of(tried).is_some());
            if accepted.len() == count {
                return Ok(warnings);
            }
        }
    }

    async fn refuse_if_offboarded(&mut self, context: &ImportContext, tried: &mut Tried) -> Outcome<()> {
        let Some(name) = gaining_user(&tried.item).filter(|_| !context.readmits_offboarded) else {
            return Ok(());
        };
        if self.offboarded.is_none() {
            self.offboarded = Some(read_offboarded(context).await?);
        }
        // The name may be that of another user too, and only the server knows whom it means.
        if self.offboarded.as_ref().is_some_and(|names| names.contains(&folded(name))) {
            let user: User = context.client.get(&route(&["users", name])?, &[]).await?.parse()?;
            if let Err(refusal) = context.require_not_offboarded(&user) {
                tried.result = Some(Err(refusal));
            }
        }
        Ok(())
    }
}

/// Returns `None` for a refused item.
pub(super) const fn outcome_of(tried: &Tried) -> Option<ItemOutcome> {
    match &tried.result {
        Some(Ok(result)) => Some(result.outcome),
        _ => None,
    }
}

fn gaining_user(item: &ChangeItem) -> Option<&str> {
    let allow = item.grant.as_ref().filter(|grant| grant.effect.unwrap_or_default() == Effect::Allow);
    match allow.and_then(|grant| SubjectReference::parse(&grant.subject)) {
        Some(SubjectReference::User(name)) => Some(name),
        _ => item.member.as_ref().map(|member| member.user.as_str()),
    }
}

fn folded(name: &str) -> String {
    composed(name).to_lowercase()
}

/// A caller may give access without being allowed to read users. They learn of no offboarded user.
async fn read_offboarded(context: &ImportContext) -> Outcome<HashSet<String>> {
    let mut users: Vec<User> = Vec::new();
    for status in ["suspended", "awaiting_deletion"] {
        match read_list(&context.client, "/users", &[("status", status.to_owned())]).await? {
            Listed::Rows(rows) => users.extend(rows),
            // An application can list its users only without a filter.
            Listed::Hidden(_) => {
                if let Listed::Rows(all) = read_list(&context.client, "/users", &[]).await? {
                    users = all;
                }
                break;
            }
        }
    }
    let names = |user: User| [Some(user.id.to_string()), user.username, user.external_id];
    Ok(users
        .into_iter()
        .filter(|user| user.has_left)
        .flat_map(names)
        .flatten()
        .map(|it| folded(&it))
        .collect())
}
