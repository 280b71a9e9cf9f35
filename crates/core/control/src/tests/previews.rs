//! Previews are decided a few at a time, and never on the async threads.

use super::fixture::{Fixture, code, group};
use crate::{CommandError, PreviewSlot, Request, RequestMeta};
use charter_commands::Command;
use charter_events::Via;
use charter_policy::Caller;

fn preview_request(caller: Caller, slot: &PreviewSlot, command: impl Into<Command>) -> Request {
    let meta = RequestMeta { preview: Some(slot.clone()), ..RequestMeta::new(Via::Api) };
    Request::new(caller, command.into(), meta)
}

#[tokio::test]
async fn preview_without_free_thread_is_refused_after_timeout() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let head = fixture.control.head();
    let previews = fixture.control.preview_pool();
    let turns: Vec<_> = std::iter::from_fn(|| previews.try_acquire(crate::ClientKey::Unidentified)).collect();
    assert_eq!(turns.len(), 2);
    let slot = PreviewSlot::default();
    let busy = fixture.control.submit(preview_request(admin.clone(), &slot, group("ops"))).await;
    assert_eq!(code(busy), "overloaded");
    assert!(slot.get().is_none());
    // Commands that are not previews have a separate queue.
    fixture.submit(admin.clone(), group("dev")).await.unwrap();
    drop(turns);
    let previewed = fixture.control.submit(preview_request(admin, &slot, group("ops"))).await;
    assert!(matches!(previewed, Err(CommandError::Previewed)), "{previewed:?}");
    assert_eq!(slot.get().unwrap().events.len(), 1);
    assert_eq!(fixture.control.head().offset.get(), head.offset.get() + 1, "only `dev` was made");
}

#[tokio::test]
async fn current_policy_head_and_time_are_of_one_version() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.submit(admin, group("ops")).await.unwrap();
    let present = fixture.control.current();
    assert_eq!(present.policy.version(), present.head.offset);
    assert_eq!(present.head, fixture.control.head());
    assert!(present.now >= present.head.recorded_at);
}
