//! Customers: homes in which only the members of one group can have access.

use crate::{GroupId, ObjectId, UserId, registry::payload};

payload! {
    /// A home became a customer. Earlier events have created its group of members, and the ceiling that shuts out
    /// everyone else.
    CustomerCreated {
        /// The home, whose id also identifies the customer.
        home: ObjectId,
        /// The group of the customer's members.
        members: GroupId,
        /// The service of the integration whose customer this is. Absent: an administrator has built these parts
        /// outside all integrations, and the API does not list the home as a customer.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        integration: Option<UserId>,
    }
}

payload! {
    /// A home is no longer a customer, because it is being deleted, or has lost that ceiling or its group's name.
    CustomerEnded {
        /// The home.
        home: ObjectId,
    }
}
