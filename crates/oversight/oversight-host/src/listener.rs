//! Begins the e-mails about a command's requests and reviews, once that command is durable.

use crate::{
    requests::{self, notices::as_request_event},
    reviews::{self, notices::ReviewOccasion},
};
use charter_control::{AfterCommit, ControlPlane, Listener};
use charter_events::{Event, Timestamp};
use charter_policy::{Caller, Policy};
use std::sync::Arc;

struct Notices {
    control: ControlPlane,
}

pub(crate) fn start(control: &ControlPlane) {
    let notices = Arc::new(Notices { control: control.clone() });
    control.add_listener(notices.clone());
    // The engine does not keep a listener alive, so this task does until the server stops.
    control.spawn(async move { notices.control.stop_signal().cancelled().await });
}

impl Listener for Notices {
    fn decided(
        self: Arc<Self>,
        before: &Policy,
        _: &Caller,
        events: &[Event],
        _: Timestamp,
    ) -> Option<AfterCommit> {
        let request_events: Vec<_> =
            events.iter().filter(|event| as_request_event(event).is_some()).cloned().collect();
        let review_occasions: Vec<_> = events.iter().filter_map(ReviewOccasion::of).collect();
        let version = before.version().plus(events.len() as u64)?;
        Some(Box::new(move || {
            let control = &self.control;
            if !request_events.is_empty() {
                control.spawn(requests::notices::send(control.clone(), request_events, version));
            }
            for occasion in review_occasions {
                control.spawn(reviews::notices::send(control.clone(), occasion, version));
            }
        }))
    }
}
