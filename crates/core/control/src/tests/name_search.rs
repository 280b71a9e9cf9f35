//! Searching users by name: on which threads it runs.

use super::fixture::{Fixture, meta};
use crate::{NewUser, UserOrder, UserQuery};
use charter_events::{Profile, UserId, UserKind};
use charter_policy::Caller;
use std::{sync::mpsc, thread, time::Duration};

#[tokio::test]
async fn name_search_does_not_block_the_async_thread() {
    let fixture = Fixture::new().await;
    let username = "bob".parse().unwrap();
    let profile =
        Profile { username, display_name: None, email: None, ..super::identity::test_profile("bob") };
    let new = NewUser { kind: UserKind::Person, profile, password: None };
    let bob =
        fixture.control.accounts().register_user(Caller::System, new, meta()).await.unwrap().created.unwrap();
    let (locked, is_locked) = mpsc::channel();
    let (other_work, other_work_done) = mpsc::channel();
    let control = fixture.control.clone();
    // Locks the index until the async thread has handled other work.
    let holder = thread::spawn(move || {
        let index_lock = control.accounts().lock_name_index();
        locked.send(()).unwrap();
        let outcome = other_work_done.recv_timeout(Duration::from_secs(20));
        drop(index_lock);
        outcome
    });
    is_locked.recv().unwrap();
    let control = fixture.control.clone();
    let search = tokio::spawn(async move {
        let kind = None;
        let status = None;
        let query = UserQuery { search: Some("BO"), kind, status, order: UserOrder::Name, descending: false };
        control.accounts().find_users(&control.policy(), query).await.unwrap()
    });
    // Lets the search run until it waits for the index.
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    other_work.send(()).unwrap();
    assert_eq!(search.await.unwrap(), [UserId::new(bob)]);
    assert_eq!(holder.join().unwrap(), Ok(()), "the async thread was blocked by the search");
}
