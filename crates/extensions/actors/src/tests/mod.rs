//! Nodes in this process, with real sockets, components and buckets. Each case runs on a folder and on an S3 server.

mod actors;
mod cluster;
mod components;
mod events;
mod readiness;
mod sockets;
mod world;

use world::World;

macro_rules! cases {
    ($($module:ident::$case:ident,)*) => {
        mod on_a_folder {
            $(
                #[tokio::test(flavor = "multi_thread")]
                async fn $case() {
                    super::$module::$case(&super::World::on_folder()).await;
                }
            )*
        }

        #[tokio::test(flavor = "multi_thread")]
        #[ignore = "needs SeaweedFS: make test SUITE=deploys"]
        async fn every_case_holds_on_s3() {
            let server = charter_test_services::S3::start().unwrap();
            $(
                println!("{}", stringify!($case));
                Box::pin($module::$case(&World::on_s3(&server, stringify!($case)).await)).await;
            )*
        }
    };
}

cases! {
    events::queued_request_is_decided_by_the_class_that_it_takes,
    events::request_runs_on_the_code_that_admitted_it,
    events::new_values_drop_the_instance_and_keep_the_database,
    events::value_of_the_node_wins_by_name,
    sockets::socket_of_a_class_made_internal_is_closed_with_1008,
    sockets::sockets_on_both_nodes_outlive_the_move_of_their_actor,
    cluster::two_nodes_apply_the_deployed_rules_and_values,
    cluster::state_continues_on_the_other_node_after_a_crash,
    cluster::node_that_has_lost_an_actor_stores_nothing,
    cluster::concurrent_requests_through_both_nodes_all_count,
    readiness::unusable_version_makes_a_node_unready_and_an_outage_does_not,
    actors::large_database_survives_with_one_snapshot,
    actors::alarm_rings_while_the_actor_sleeps_and_again_after_a_failure,
}
