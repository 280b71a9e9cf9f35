//! Nodes as processes, beside real servers that deploy to their bucket.

mod agent;
mod buckets;
mod deletion;
mod flags;
mod node;
mod operation;
mod permissions;
mod python;
mod recovery;
mod socket;
mod storm;
mod wait;

use crate::deploy_cli::fixture::Fixture;
use charter_test_services::S3;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn every_case_holds_on_a_folder() {
    run_every_case(Fixture::on_folder().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS: make test SUITE=deploys"]
async fn every_case_holds_on_s3() {
    let s3 = S3::start().unwrap();
    run_every_case(Fixture::on_s3(&s3).await).await;
}

/// The cases share their servers, which take seconds to start. Each has an app of its own.
async fn run_every_case(mut fixture: Fixture) {
    macro_rules! run {
        ($($file:ident::$case:ident),+ $(,)?) => {$(
            fixture.app = format!("acme/{}", stringify!($case));
            Box::pin($file::$case(&fixture)).await;
        )+};
    }
    run!(
        flags::node_starts_on_a_version_of_format_2,
        flags::access_flag_lasts_until_rules_are_deployed,
        flags::values_stay_out_of_the_log_and_secrets_out_of_the_bucket,
        flags::open_app_and_missing_class_are_warned_about,
        recovery::state_survives_kill_and_continues_on_the_other_node,
        deletion::actor_is_deleted_with_or_without_its_node,
    );
}
