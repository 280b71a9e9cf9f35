//! The history of sign-ins, as time passes and users are erased.

use super::{
    fixture::Fixture,
    identity::{create_user, set_up},
};
use crate::{SignInMethod, SignInOrigin, SignInOutcome, SignInQuery};
use charter_commands::ScheduleDeletion;
use charter_events::UserId;
use charter_store::{RecordKind, RecordQuery, SecretStore};
use std::time::Duration;

const DAY: Duration = Duration::from_secs(24 * 3_600);
const ALL: SignInQuery = SignInQuery { user: None, outcome: None, from: None, before: None, limit: 500 };

fn record(fixture: &Fixture, user: Option<UserId>, outcome: SignInOutcome) {
    let origin =
        SignInOrigin { method: SignInMethod::Password, address: None, user_agent: None, proved_at: None };
    fixture.control.accounts().record_sign_in(user, origin, outcome, None, None);
}

async fn stored(fixture: &Fixture, kind: RecordKind) -> usize {
    fixture.store.records(RecordQuery::of_kind(kind)).await.unwrap().len()
}

#[tokio::test]
async fn sign_ins_and_the_count_of_dropped_ones_end_after_their_days() {
    let (fixture, _) = set_up().await;
    let accounts = fixture.control.accounts();
    for _ in 0..103 {
        record(&fixture, None, SignInOutcome::Refused);
    }
    fixture.clock.advance(89 * DAY);
    fixture.control.housekeeping(true).await;
    assert_eq!(accounts.sign_ins(ALL).await.unwrap().entries.len(), 100);
    assert_eq!(accounts.dropped_sign_ins().await.unwrap(), 3);

    fixture.clock.advance(3 * DAY);
    assert!(accounts.sign_ins(ALL).await.unwrap().entries.is_empty());
    assert_eq!(accounts.dropped_sign_ins().await.unwrap(), 0);
    fixture.control.housekeeping(true).await;
    assert_eq!(stored(&fixture, RecordKind::SignIn).await, 0);
    assert_eq!(stored(&fixture, RecordKind::DroppedSignIns).await, 0);
}

#[tokio::test]
async fn sign_in_that_waits_during_an_erasure_is_not_stored() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    record(&fixture, Some(alice), SignInOutcome::Accepted);
    let erase_at = fixture.control.now().plus_seconds(60);
    fixture.submit(root, ScheduleDeletion { user: alice, erase_at }).await.unwrap();
    fixture.clock.advance(Duration::from_secs(61));
    fixture.control.housekeeping(true).await;

    record(&fixture, Some(alice), SignInOutcome::Refused);
    fixture.control.accounts().flush_sign_ins().await;

    assert_eq!(stored(&fixture, RecordKind::SignIn).await, 0);
}

#[tokio::test]
async fn rare_outcome_is_found_behind_more_entries_than_one_read_has() {
    let (fixture, root) = set_up().await;
    record(&fixture, None, SignInOutcome::Limited);
    for _ in 0..10 {
        for _ in 0..110 {
            record(&fixture, root.user(), SignInOutcome::Accepted);
        }
        fixture.clock.advance(Duration::from_secs(3_600));
    }
    let limited = SignInQuery { outcome: Some(SignInOutcome::Limited), ..ALL };
    let page = fixture.control.accounts().sign_ins(limited).await.unwrap();
    assert_eq!(stored(&fixture, RecordKind::SignIn).await, 1_000);
    assert_eq!(page.entries.len(), 1);
    assert_eq!(page.continues_before, None);
}
