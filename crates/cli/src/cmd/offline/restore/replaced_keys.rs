//! Replaces the keys of the installation again that it had replaced before the failure, if their successors are lost. A
//! key may have been replaced because it had leaked.

use super::{
    args::Args,
    plan::{Plan, Start},
};
use crate::{
    app::App,
    exit::{Failure, Outcome, error_chain},
};
use charter_control::{Config, ControlPlane, KeyRing, Overlap, RequestMeta};
use charter_events::{KeyPurpose, Timestamp, Via};
use charter_policy::Caller;
use charter_server::store::{Access, StoreLocation};

pub(super) fn purposes(args: &Args, plan: &Plan) -> Outcome<Vec<KeyPurpose>> {
    let later = KeyRing::of_records(&plan.secrets.later_key_records, &args.wrapping.keys()?)?;
    let is_replaced =
        |key: &KeyPurpose| plan.secrets.replaced_keys.contains(key) || later.of(*key).current.generation > 0;
    Ok(KeyPurpose::ALL.into_iter().filter(is_replaced).collect())
}

pub(super) async fn replace_again(
    app: &App,
    args: &Args,
    location: &StoreLocation,
    plan: &Plan,
) -> Outcome<()> {
    let purposes = purposes(args, plan)?;
    if purposes.is_empty() || args.trial.is_some() {
        return Ok(());
    }
    let earlier_run_at = match &plan.start {
        Start::New(_) => None,
        Start::Earlier(run) => Some(run.record.recorded_at),
    };
    let config = Config { wrapping_keys: args.wrapping.keys()?, ..Config::for_host_command() };
    let opened = location.open(Access::Server).await?;
    let rotated = async {
        let control = ControlPlane::start(opened.store.clone(), config).await?.control;
        let rotated = rotate(app, &control, purposes, earlier_run_at).await;
        control.shutdown().await;
        rotated
    };
    let rotated = rotated.await;
    opened.close().await;
    rotated
}

async fn rotate(
    app: &App,
    control: &ControlPlane,
    mut purposes: Vec<KeyPurpose>,
    earlier_run_at: Option<Timestamp>,
) -> Outcome<()> {
    let ring = control.keys().current().await?;
    purposes.retain(|key| earlier_run_at.is_none() || ring.of(*key).current.created_at < earlier_run_at);
    if purposes.is_empty() {
        return Ok(());
    }
    let meta = RequestMeta { reason: app.reason(), ..RequestMeta::new(Via::Cli) };
    let rotated = control.keys().rotate(Caller::System, &purposes, Overlap::None, meta).await;
    rotated
        .map(drop)
        .map_err(|error| Failure::error(format!("a replaced key is in use again: {}", error_chain(&error))))
}
