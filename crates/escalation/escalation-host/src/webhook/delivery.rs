//! Sends each event at least once. The log is the queue and records the position, so one server at a time sends, and
//! any other one can go on. The recorded position is that of the lane that is further behind.

use crate::webhook::{
    endpoint::Endpoint,
    lane::{Kind, Lane, POLL_EVERY, Progress, count},
};
use charter_commands::RecordNotified;
use charter_control::{ControlPlane, PeriodicWork, Request};
use charter_store::{Leadership, Task, causes};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// How often the position is recorded while events wait. Each record is an event.
const RECORD_EVERY: Duration = Duration::from_secs(10);

/// Begins to send events to a webhook. It ends with the control plane.
pub fn start_delivery(control: &ControlPlane, endpoint: Endpoint) {
    for outcome in ["sent", "set_aside", "dropped"] {
        count(outcome, 0);
    }
    let delivery = Delivery { control: control.clone(), endpoint, lead: None };
    control.spawn(delivery.repeat_until(control.stop_signal().clone()));
}

struct Delivery {
    control: ControlPlane,
    endpoint: Endpoint,
    lead: Option<Box<dyn Leadership>>,
}

impl PeriodicWork for Delivery {
    const PAUSE: Duration = POLL_EVERY;

    async fn round(&mut self) {
        let Self { control, endpoint, lead } = self;
        report_failing(false);
        if let Some((position, _)) = control.policy().unnotified_escalation_events()
            && control.ensure_leadership(Task::Webhook, lead).await
        {
            let alarms = Lane::new(control, endpoint, Kind::Alarms, position);
            let others = Lane::new(control, endpoint, Kind::OtherEvents, position);
            let progress = [alarms.progress(), others.progress()];
            tokio::select! {
                never = alarms.run() => match never {},
                never = others.run() => match never {},
                () = record_progress(control, lead, progress) => {}
            }
        }
    }
}

/// Ends when the webhook has got everything, or this server has lost the leadership.
async fn record_progress(
    control: &ControlPlane,
    lead: &mut Option<Box<dyn Leadership>>,
    lanes: [watch::Receiver<Progress>; 2],
) {
    let mut recorded_at = Instant::now();
    loop {
        tokio::time::sleep(POLL_EVERY).await;
        if !control.ensure_leadership(Task::Webhook, lead).await {
            return;
        }
        let Some((recorded, last)) = control.policy().unnotified_escalation_events() else { return };
        let [alarms, others] = lanes.each_ref().map(|lane| *lane.borrow());
        report_failing(alarms.is_failing || others.is_failing);
        let through = alarms.position.min(others.position);
        if through > recorded && (through >= last || recorded_at.elapsed() >= RECORD_EVERY) {
            recorded_at = Instant::now();
            if let Err(error) = control.submit(Request::by_system(RecordNotified { through })).await {
                tracing::warn!(error = %causes(&error), "the position of the webhook was not recorded");
            }
        }
    }
}

fn report_failing(is_failing: bool) {
    metrics::gauge!("charter_webhook_failing").set(u8::from(is_failing));
}
