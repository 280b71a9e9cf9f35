//! Takes the place of a deny that Charter can't apply, so that the users whom the deny names get no yes.
//!
//! In a customer whose members come from the tables, those users are shut out of that customer. Elsewhere, and for a
//! deny whose container is unknown, they are suspended. Both end by themselves when the deny's row is corrected.

use super::{
    dry_run::Differing,
    order::{activates_user, leaving_members},
};
use crate::{
    context::Context,
    error::Error,
    item::{Item, Kind, Source},
    part::{Job, Part},
    tables::Reader,
};
use std::collections::{BTreeMap, BTreeSet};

/// The users whom some denies name.
#[derive(Default)]
pub(super) struct DeniedUsers {
    /// By the id of the customer.
    to_shut_out: BTreeMap<String, BTreeSet<String>>,
    /// By the part that has the deny's row.
    to_suspend: BTreeMap<Part, BTreeSet<String>>,
    /// Whether a deny has no substitute, because the tables don't say whom it names, or have no users to suspend.
    pub(super) is_incomplete: bool,
}

impl DeniedUsers {
    /// `absent` has the containers that no row describes.
    pub(super) async fn of(
        context: &Context,
        reader: &mut Reader,
        denies: &[Item],
        absent: &BTreeSet<Part>,
    ) -> Result<Self, Error> {
        let users = reader.users_of(&denies.iter().filter_map(Item::subject).collect()).await?;
        let has_members = context.file().has(&Source::Customers) && context.file().has(&Source::Members);
        let mut denied = Self::default();
        for deny in denies {
            let named = deny.subject().and_then(|subject| users.get(&subject)).into_iter().flatten().cloned();
            denied.is_incomplete |=
                named.clone().next().is_none() && !is_group_of_customer(deny, has_members);
            match deny.part() {
                Part::Container(id) if has_members && !absent.contains(&deny.part()) => {
                    denied.to_shut_out.entry(id).or_default().extend(named);
                }
                part if context.file().has(&Source::Users) => {
                    denied.to_suspend.entry(part).or_default().extend(named)
                }
                _ => denied.is_incomplete = true,
            }
        }
        Ok(denied)
    }

    /// Takes out the repairs that would admit or activate these users. Returns whether there were such repairs.
    pub(super) fn hold_back(&self, differing: &mut Vec<Differing>) -> bool {
        let of_customer = |item: &Item| Some((item.container.as_deref()?.to_owned(), item.named_user()?));
        let admissions =
            differing.iter().filter(|it| is_admission(it)).filter_map(|it| of_customer(&it.item));
        let is_denied = |(customer, user): &(String, String)| {
            self.to_shut_out.get(customer).is_some_and(|it| it.contains(user))
        };
        let outsiders: BTreeSet<(String, String)> = admissions.filter(is_denied).collect();
        let is_held = |it: &mut Differing| match it.item.kind {
            // Charter would refuse these for a user who is no member.
            Kind::CustomerMember | Kind::GroupMember | Kind::Allow => {
                !it.item.is_removal
                    && !outsiders.is_empty()
                    && of_customer(&it.item).is_some_and(|it| outsiders.contains(&it))
            }
            _ => {
                activates_user(it)
                    && self.to_suspend.values().any(|users| users.contains(&it.item.external_id()))
            }
        };
        differing.extract_if(.., is_held).count() > 0
    }

    pub(super) fn removals(&self, context: &Context) -> Vec<Differing> {
        let of_customer = |(id, users): (&String, &BTreeSet<String>)| {
            let customer = context.file().container_reference(id);
            users.iter().map(|user| leaving_members(&customer, user)).collect::<Vec<_>>()
        };
        self.to_shut_out.iter().flat_map(of_customer).collect()
    }

    /// Notes who is suspended because of the job's places, and returns the users for whom that has changed. Unless the
    /// job has tried all its denies, no suspension ends.
    pub(super) fn note_suspensions(
        mut self,
        context: &Context,
        job: &Job,
        has_tried_all: bool,
    ) -> BTreeSet<Part> {
        let mut suspended = context.suspended();
        let mut changed = BTreeSet::new();
        for place in job.places() {
            let users = self.to_suspend.remove(place).unwrap_or_default();
            changed.extend(suspended.replace(place, users, has_tried_all).into_iter().map(Part::User));
        }
        changed
    }
}

pub(super) fn is_admission(repair: &Differing) -> bool {
    repair.item.kind == Kind::CustomerMember && !repair.item.is_removal
}

/// The tables have all members of such a group, so it may really be empty. Any other group may be the company's.
fn is_group_of_customer(deny: &Item, has_members: bool) -> bool {
    has_members
        && deny.subject().is_some_and(|subject| subject.starts_with("group:") && subject.contains('/'))
}
