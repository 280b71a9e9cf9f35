//! `charter deploy` against real servers, on a folder and on S3. No node runs here.

mod clauses;
pub(crate) mod closed;
mod conditions;
mod faults;
pub(crate) mod fixture;
pub(crate) mod mock;
mod permissions;
pub(crate) mod proxy;
mod rollback;
mod versions;
mod wrong_bucket;

use charter_test_services::S3;
use fixture::Fixture;

/// Makes each case a test on a folder, and all of them one test on S3, which takes seconds to start.
macro_rules! on_both_buckets {
    ($($file:ident::$case:ident),+ $(,)?) => {
        $(#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        #[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
        async fn $case() {
            $file::$case(&Fixture::on_folder().await).await;
        })+

        async fn run_every_case(fixture: &mut Fixture) {
            $(
                fixture.app = format!("acme/{}", stringify!($case));
                Box::pin($file::$case(fixture)).await;
            )+
        }
    };
}

on_both_buckets!(
    clauses::rule_or_config_for_unknown_class_is_refused,
    clauses::deploy_without_access_keeps_the_rules,
    clauses::configuration_only_deploy_copies_the_components,
    clauses::rollback_that_reopens_needs_the_flag,
    clauses::concurrent_deploys_end_with_one_conflict,
    clauses::secret_is_warned_about_and_never_shown,
    clauses::same_classes_again_get_a_new_directory,
    closed::class_that_had_a_rule_returns_only_with_an_explicit_one,
    closed::component_that_nodes_can_not_run_is_refused_before_the_switch,
    permissions::service_deploys_one_app_and_no_other,
    permissions::revocation_during_the_upload_stops_the_deploy,
    permissions::revocation_during_the_switch_is_recorded_by_the_system,
    permissions::app_of_another_tool_is_not_taken_over_by_creating_it,
    faults::version_with_damaged_values_is_shown_and_rolled_back,
    faults::deploy_ends_although_its_client_is_gone,
    faults::switch_of_another_tool_is_recorded_by_the_system,
    faults::restored_bucket_continues_after_the_last_sequence,
    rollback::rollback_goes_to_any_version_that_was_current,
    rollback::damaged_current_version_has_a_way_out,
    versions::flags_are_checked_and_renames_are_warned_about,
    versions::versions_are_listed_compared_and_collected,
    versions::component_may_be_larger_than_other_bodies,
);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS: make test SUITE=deploys"]
async fn every_case_holds_on_s3_with_two_servers() {
    let s3 = S3::start().unwrap();
    wrong_bucket::missing_bucket_is_not_taken_for_an_empty_one(&s3).await;
    let mut fixture = Fixture::on_s3(&s3).await;
    run_every_case(&mut fixture).await;
    fixture.app = "acme/crashes".to_owned();
    faults::crash_after_the_switch_is_recorded_once(&mut fixture).await;
}
