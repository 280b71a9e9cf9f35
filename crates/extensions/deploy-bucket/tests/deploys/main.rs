//! Tests of the formats, of deploys and of buckets. They are one binary, so that it is linked once.
//!
//! Expected ids and digests were computed with `sha256sum`. Quotations are from the specification of the formats.
#![expect(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "a test that can't go on should stop at once"
)]

/// Makes each case a test on a folder. `run_on_s3` runs them all on one server, which takes seconds to start.
macro_rules! on_every_bucket {
    ($($case:ident),* $(,)?) => {
        pub(crate) async fn run_on_s3(server: &charter_test_services::S3) {
            $($case(crate::s3::open(server, server.port(), stringify!($case))).await;)*
        }

        mod folder {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn $case() {
                let (_folder, app) = crate::app_in_folder();
                super::$case(app).await;
            })*
        }
    };
}

mod buckets;
mod collection;
mod config_files;
mod damage;
mod format_1_tool;
mod lineage;
mod manifest;
mod mixed_versions;
mod model;
mod plans;
mod properties;
mod proxy;
mod s3;

use bytes::Bytes;
use charter_deploy_bucket::{App, Bucket, Deploy, Plan, Values, VersionId};
use proptest::test_runner::{Config, RngSeed};
use tempfile::TempDir;

/// The digests of `component('A')`, of `component('B')`, and of the line `GREETING='Hello'`.
const A: &str = "0c7b9696270e338d281de8ffc9f9719c286675b154fbf7e1090607e11bab7f92";
const B: &str = "3a74cd78f793d1d57b93e7a46cca768e6266dfab7c512f1b62d0170602370af6";
const HELLO: &str = "235c6a19e29b4ae8e840ac2d6fe58c931c9d7bd0ff28cc3988d5ff696d76c981";
/// The ids of a first deploy of `room` as A, and of a second one of `room` as B.
const X: &str = "8f2c2a356edccf49";
const Y: &str = "190a291ff9618391";

/// Returns the header of a component and one letter. Only a node looks further.
fn component(code: char) -> Bytes {
    format!("\0asm\r\0\x01\0{code}").into()
}

/// Builds a deploy from flags such as `actor room=A`, `access room=internal` and `config room=NAME=value`.
fn flags(flags: &[&str]) -> Deploy {
    let mut deploy = Deploy::default();
    for flag in flags {
        let (flag, rest) = flag.split_once(' ').unwrap();
        let (class, text) = rest.split_once('=').unwrap();
        let class = class.parse().unwrap();
        match flag {
            "actor" => drop(deploy.components.insert(class, component(text.parse().unwrap()))),
            "access" => drop(deploy.access.insert(class, text.parse().unwrap())),
            _ => drop(deploy.config.insert(class, Values::from_file(text.as_bytes()).unwrap())),
        }
    }
    deploy
}

fn app_in(bucket: Bucket) -> App {
    App::new(bucket, "acme/chat".parse().unwrap())
}

fn app_in_folder() -> (TempDir, App) {
    let folder = tempfile::tempdir().unwrap();
    let bucket = Bucket::open(folder.path().to_str().unwrap(), None).unwrap();
    (folder, app_in(bucket))
}

async fn uploaded(app: &App, given: &[&str]) -> Plan {
    let plan = app.plan_deploy(flags(given)).await.unwrap();
    app.upload(&plan).await.unwrap();
    plan
}

async fn deploy(app: &App, given: &[&str]) -> Plan {
    let plan = uploaded(app, given).await;
    app.switch(&plan).await.unwrap();
    plan
}

async fn roll_back(app: &App, allow_reopen: bool) -> charter_deploy_bucket::Result<Plan> {
    let plan = app.plan_rollback(allow_reopen).await?;
    app.upload(&plan).await?;
    app.switch(&plan).await.map(|()| plan)
}

fn id(text: &str) -> VersionId {
    text.parse().unwrap()
}

/// Returns the key of one of the app's objects.
fn key(name: &str) -> String {
    format!("apps/acme/chat/{name}")
}

async fn stored(app: &App, name: &str) -> String {
    let object = app.bucket().get(&key(name), 1 << 20).await.unwrap().unwrap();
    String::from_utf8(object.bytes.into()).unwrap()
}

/// Returns the names of all objects of the app.
async fn objects(app: &App) -> Vec<String> {
    app.bucket().list(&key("")).await.unwrap().into_iter().map(|entry| entry.name).collect()
}

fn lines(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}

/// Returns the message of a result that has to be an error.
#[track_caller]
fn refusal<T>(result: charter_deploy_bucket::Result<T>) -> String {
    result.map(drop).unwrap_err().to_string()
}

fn seeded(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(13), failure_persistence: None, ..Config::default() }
}
