//! Says which events of a command only follow from its other events, and so need no place in its sentence.

use super::audit_entries::Cells;
use charter_events::FactorKind;
use charter_policy::{CUSTOMER_CEILING, CUSTOMER_MEMBERS};
use std::collections::HashSet;
use uuid::Uuid;

/// Events that give no access, and that many commands cause. In a command without other events, the earliest of these
/// types is the change, and the rest follows from it.
pub(super) const CONSEQUENCES: &[&str] = &[
    "escalation.eligibility_withdrawn",
    "escalation.revoked",
    "escalation.cancelled",
    "escalation.expired",
    "credential.sessions_ended",
    "credential.session_ended",
    "credential.token_kept",
    "credential.token_revoked",
    "access_request.lapsed",
    "grant.ended",
    "grant.keys_removed",
    "group.built_in_created",
    "integration.resource_added",
    "integration.acted",
    "integration.checked",
    "integration.row_vanished",
    "integration.row_returned",
    "integration.row_confirmed",
    "integration.access_withheld",
    "history.undone",
    "history.set_applied",
    "history.grant_restored",
    "customer.ended",
    "agent.disconnected",
    "agent.job_finished",
];

/// A user together with an object, or with the platform.
#[derive(PartialEq, Eq, Hash)]
struct Holding {
    user: Option<Uuid>,
    object: Option<Uuid>,
}

impl Holding {
    fn of(row: Cells<'_>) -> Self {
        Self { user: row.id("user_id"), object: row.id("object_id") }
    }
}

/// The changes of a command that explain other events of it.
#[derive(Default)]
pub(super) struct Causes {
    new_owners: HashSet<Holding>,
    ended_escalations: HashSet<Holding>,
    /// The ids of deleted groups and users, and of new users.
    created_or_deleted: HashSet<Uuid>,
    /// The users who add or lose a factor other than their recovery codes.
    with_other_factor: HashSet<Uuid>,
    removes_types: bool,
    removes_permissions: bool,
    new_customers: HashSet<Uuid>,
    deleted_customers: HashSet<Uuid>,
}

impl Causes {
    pub(super) fn among(rows: &[Cells<'_>]) -> Self {
        let mut causes = Self {
            new_customers: &objects_of(rows, "customer.created") & &objects_of(rows, "home.declared"),
            deleted_customers: &objects_of(rows, "customer.ended") & &objects_of(rows, "object.deleted"),
            ..Self::default()
        };
        for row in rows {
            match row.event_type() {
                "object.created" | "object.transferred" => {
                    causes.new_owners.extend(row.id("user_id").map(|_| Holding::of(*row)));
                }
                "escalation.revoked" | "escalation.expired" => {
                    causes.ended_escalations.extend(row.id("user_id").map(|_| Holding::of(*row)));
                }
                "factor.added" | "factor.removed" if !is_of_recovery_codes(*row) => {
                    causes.with_other_factor.extend(row.id("user_id"));
                }
                "catalog.object_types_removed" => causes.removes_types = true,
                "catalog.permissions_removed" => causes.removes_permissions = true,
                "group.deleted" => causes.created_or_deleted.extend(row.id("group_id")),
                "user.registered" | "user.erased" => causes.created_or_deleted.extend(row.id("user_id")),
                _ => {}
            }
        }
        causes
    }

    pub(super) fn explain(&self, row: Cells<'_>) -> bool {
        let has = |column| row.id(column).is_some_and(|id| self.created_or_deleted.contains(&id));
        if self.is_part_of_customer(row) {
            return true;
        }
        match row.event_type() {
            "customer.created" => !row.id("object_id").is_some_and(|id| self.new_customers.contains(&id)),
            "grant.issued" => row.id("role_id").is_some() && self.new_owners.contains(&Holding::of(row)),
            "grant.revoked" | "grant.expired" => {
                row.id("role_id").is_some() && self.ended_escalations.contains(&Holding::of(row))
            }
            "keeper.distrusted" | "user.profile_changed" => states(row, "untrusted_keeper"),
            "factor.added" | "factor.removed" if is_of_recovery_codes(row) => {
                has("user_id") || row.id("user_id").is_some_and(|user| self.with_other_factor.contains(&user))
            }
            // A removed type leaves the permissions that applied to it, and a type ends with its own permissions.
            "catalog.permissions_registered" => self.removes_types && !states(row, "added"),
            "catalog.object_types_removed" => self.removes_permissions,
            "group.member_removed" => has("group_id") || has("user_id"),
            "credential.password_changed" | "user.deletion_scheduled" | "factor.removed" => has("user_id"),
            name => CONSEQUENCES.contains(&name),
        }
    }

    /// Whether a row makes a part of a new customer, or removes what a deleted customer had.
    fn is_part_of_customer(&self, row: Cells<'_>) -> bool {
        let is_one_of = |column, homes: &HashSet<Uuid>| row.id(column).is_some_and(|id| homes.contains(&id));
        let text = |column, member: &str| Some(row.json(column)?.get(member)?.as_str()?.to_owned());
        match row.event_type() {
            "object.created" | "home.declared" | "home.rule_set" => {
                is_one_of("object_id", &self.new_customers)
            }
            "ceiling.set" => {
                is_one_of("object_id", &self.new_customers)
                    && text("names", "ceiling").as_deref() == Some(CUSTOMER_CEILING)
            }
            "group.created" => {
                is_one_of("home_id", &self.new_customers)
                    && text("names", "group").as_deref() == Some(CUSTOMER_MEMBERS)
            }
            "object.deleted" if is_one_of("object_id", &self.deleted_customers) => false,
            "object.deleted" | "ceiling.removed" | "group.deleted" | "role.deleted" => {
                is_one_of("home_id", &self.deleted_customers)
            }
            _ => false,
        }
    }
}

fn is_of_recovery_codes(row: Cells<'_>) -> bool {
    let kind_in = |column| row.json(column)?.remove("kind");
    kind_in("old_value")
        .or_else(|| kind_in("new_value"))
        .is_some_and(|kind| kind == FactorKind::RecoveryCodes.as_str())
}

fn objects_of(rows: &[Cells<'_>], event_type: &str) -> HashSet<Uuid> {
    rows.iter().filter(|row| row.event_type() == event_type).filter_map(|row| row.id("object_id")).collect()
}

/// Whether a row states a fact. In an old log, that is the row of the fact's sign.
pub(super) fn states(row: Cells<'_>, fact: &str) -> bool {
    row.json("new_value").is_some_and(|values| values.contains_key(fact))
}
