//! A user or customer whom an application's tables lack is shut out at once, and deleted only after 30 days of absence.

use crate::{
    customers::two_customers,
    fixture::*,
    goals::{changes, named},
    integration_fixture::*,
};
use charter_commands::{goals::*, *};
use charter_events::{IntegrationRow, Scope};
use charter_policy::UserStatus;

const DAY: u32 = 86_400;

fn absence_of_alice(w: &World) -> ApplyChanges {
    let deletion = ScheduleDeletion { user: user("alice"), erase_at: w.now.plus_seconds(30 * DAY) };
    let removal = UserRemoval { deletion, objects: None, erase: false, offboard: true };
    let withholding = Withholding { grants: true, members: true, stated_owners: Vec::new() };
    changes([Goal::Absent { removal: Box::new(Goal::NoUser(removal)), withholding }])
}

fn status_of_alice(w: &World) -> Option<UserStatus> {
    w.policy.user(user("alice")).map(|account| account.status)
}

#[test]
fn absent_user_is_suspended_for_30_days_and_then_erased() {
    let (mut w, docs) = Docs::new();
    w.ok("docs", absence_of_alice(&w));
    assert!(!w.can("alice", READ, Scope::Object(docs.doc)));

    w.now = w.now.plus_seconds(30 * DAY - 1);
    assert_eq!(w.ok("docs", absence_of_alice(&w)).events, []);
    assert_eq!(status_of_alice(&w), Some(UserStatus::Suspended));

    w.now = w.now.plus_seconds(1);
    w.ok("docs", absence_of_alice(&w));
    assert!(!matches!(status_of_alice(&w), Some(UserStatus::Active | UserStatus::Suspended)));
    assert!(w.policy.object(docs.doc).is_some());
}

#[test]
fn only_the_application_confirms_and_only_a_row_that_has_returned() {
    let (mut w, _) = Docs::new();
    w.ok("docs", absence_of_alice(&w));
    let confirmation = ConfirmRows { rows: vec![IntegrationRow::User(user("alice"))] };

    w.refused("root", confirmation.clone(), Code::IntegrationBoundary);
    w.refused_as(&through_docs("bob"), confirmation.clone(), Code::IntegrationBoundary);
    assert_eq!(w.ok("docs", confirmation).events, []);
}

fn absence_of_acme() -> ApplyChanges {
    let withholding = Withholding { grants: true, members: true, stated_owners: Vec::new() };
    changes([Goal::Absent { removal: Box::new(Goal::NoCustomer(named("folder:acme"))), withholding }])
}

#[test]
fn absent_customer_is_shut_out_for_30_days_and_then_deleted() {
    let (mut w, acme) = two_customers();
    let home = acme.object().unwrap();
    assert!(w.can("alice", "core.grant.manage", acme));
    w.ok("docs", absence_of_acme());
    assert!(!w.can("alice", "core.grant.manage", acme));

    w.now = w.now.plus_seconds(30 * DAY - 1);
    assert_eq!(w.ok("docs", absence_of_acme()).events, []);
    assert!(w.policy.object(home).is_some());

    w.now = w.now.plus_seconds(1);
    w.ok("docs", absence_of_acme());
    assert!(w.policy.object(home).is_none());
}
