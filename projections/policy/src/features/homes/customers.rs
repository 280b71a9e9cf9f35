//! Recognises customers. A customer is a home with a group `members`, and a ceiling that shuts out everyone else. No
//! event marks a customer.

use crate::{Policy, work};
use charter_events::{GroupId, ObjectId, Offset, SlugInHome};

/// The slug of the group that holds a customer's members.
pub const CUSTOMER_MEMBERS: &str = "members";
/// The slug of the ceiling that keeps all other users out of a new customer.
pub const CUSTOMER_CEILING: &str = "only";

impl Policy {
    /// Returns the group `members` of a home, whether or not a ceiling makes the home a customer.
    pub fn members_group_of_home(&self, home: ObjectId) -> Option<GroupId> {
        let slug = self.is_home(home).then(|| SlugInHome { home, local: CUSTOMER_MEMBERS }.to_string())?;
        self.group_by_slug(&slug)
    }

    /// Returns the group of a customer's members; `None` if the object is no customer.
    pub fn members_of_customer(&self, home: ObjectId) -> Option<GroupId> {
        self.members_group_of_home(home).filter(|group| self.customer_with_members(*group) == Some(home))
    }

    /// Returns the homes that exist, in the order of their ids.
    pub fn homes(&self) -> impl Iterator<Item = ObjectId> {
        let declared = self.features.homes.declared_at.keys().copied().inspect(|_| work::count(1));
        declared.filter(|home| self.type_of_object(*home).is_some())
    }

    /// Whether a command for a user must leave a customer a permanent holder of `core.grant.manage`.
    pub fn keeps_administrator(&self, home: ObjectId) -> bool {
        self.features.homes.rules.get(&home).is_some_and(|rule| rule.keeps_administrator)
    }

    /// Returns the last event that said whether a customer keeps an administrator.
    pub fn home_rule_set_at(&self, home: ObjectId) -> Option<Offset> {
        self.features.homes.rules.get(&home).map(|rule| rule.set_at)
    }

    /// Whether any customer was ever told to keep an administrator.
    pub fn has_home_rules(&self) -> bool {
        !self.features.homes.rules.is_empty()
    }
}
