//! Customers. A home is a customer while it has a group `members`, and a ceiling that shuts out everyone else. Each
//! command that completes or removes these parts also records that.

use super::{
    Activity, AuditDetails, FoldContext, Operation, Target, UndoAdvice,
    feature::{Feature, as_entries},
};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{CustomerCreated, CustomerEnded, CustomerEvent, Event, GroupId, ObjectId, SlugInHome};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

/// The slug of the group that holds a customer's members.
pub const CUSTOMER_MEMBERS: &str = "members";
/// The slug of the ceiling that keeps all other users out of a new customer.
pub const CUSTOMER_CEILING: &str = "only";

/// The group of members of each customer, by its home.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Customers(#[serde(with = "as_entries")] OrdMap<ObjectId, GroupId>);

impl Policy {
    /// Returns the group of a customer's members; `None` if the object is no customer.
    pub fn members_of_customer(&self, home: ObjectId) -> Option<GroupId> {
        self.features.customers.0.get(&home).copied()
    }

    /// Returns the group `members` of a home, whether or not a ceiling makes the home a customer.
    pub fn members_group_of_home(&self, home: ObjectId) -> Option<GroupId> {
        let slug = self.is_home(home).then(|| SlugInHome { home, local: CUSTOMER_MEMBERS }.to_string())?;
        self.group_by_slug(&slug)
    }

    /// Returns the home in which the next event may complete or remove the parts of a customer. A group can't be
    /// deleted while a ceiling names it, so only ceilings and slugs matter.
    #[doc(hidden)]
    pub fn home_whose_parts_change(&self, event: &Event) -> Option<ObjectId> {
        let folder = match event {
            Event::CeilingSet(e) => e.scope.object(),
            Event::CeilingRemoved(e) => self.ceiling(e.ceiling)?.scope.object(),
            Event::GroupSlugChanged(e) => self.home_of_group(e.group),
            _ => None,
        };
        folder.filter(|folder| self.is_home(*folder))
    }

    /// Returns the event that is due because a home has gained or lost the parts of a customer.
    #[doc(hidden)]
    pub fn change_of_customer(&self, home: ObjectId) -> Option<Event> {
        let members =
            self.members_group_of_home(home).filter(|group| self.customer_with_members(*group).is_some());
        (members != self.members_of_customer(home)).then(|| match members {
            Some(members) => {
                let integration = self.integration_of_object(home).map(|it| it.service);
                CustomerCreated { home, members, integration }.into()
            }
            None => CustomerEnded { home }.into(),
        })
    }
}

impl Feature for Customers {
    type Event<'a> = CustomerEvent<'a>;

    fn apply(&mut self, event: CustomerEvent<'_>, _: FoldContext<'_>) -> Result<(), FoldError> {
        match event {
            CustomerEvent::Created(e) => self.0.insert(e.home, e.members),
            CustomerEvent::Ended(e) => self.0.remove(&e.home),
        };
        Ok(())
    }

    /// The digest already covers the parts of each customer.
    fn digest(&self, _: &mut DigestWriter) {}

    fn audit_details(before: &Policy, event: CustomerEvent<'_>) -> AuditDetails {
        let home = home_of(event);
        let name = before.object(home).map_or("a deleted folder", |folder| folder.name.as_str());
        let summary = match event {
            CustomerEvent::Created(_) => format!("made {name} a customer"),
            CustomerEvent::Ended(_) => format!("ended {name} as a customer"),
        };
        AuditDetails { object: Some(home), ..AuditDetails::of(summary) }
    }

    fn operation(_: &Policy, event: CustomerEvent<'_>) -> Operation {
        Operation { activity: Activity::Update, target: Target::Object(home_of(event)) }
    }

    fn undo_advice(_: CustomerEvent<'_>) -> Option<UndoAdvice> {
        None
    }
}

const fn home_of(event: CustomerEvent<'_>) -> ObjectId {
    match event {
        CustomerEvent::Created(e) => e.home,
        CustomerEvent::Ended(e) => e.home,
    }
}
