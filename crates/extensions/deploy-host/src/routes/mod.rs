//! The part of apps in the API.

mod apps;
mod deploys;
mod problems;
mod views;

use crate::codes;
use charter_events::CorePermission;
use charter_http_core::{
    feature::Feature,
    parameter::{CURSOR, LIMIT},
    route::Route,
    routes,
    rule::Gate::{Key, SignedIn},
};

/// Its state is [`Apps`](crate::Apps), if the server has a bucket.
pub const FEATURE: Feature =
    Feature { codes: &[codes::CODES, codes::CODES_OF_ACTOR_NODES], ..Feature::with_routes(ROUTES) };

static ROUTES: &[Route] = routes! {
    read   GET    "/api/v1/apps", Key(CorePermission::AppRead), [LIMIT, CURSOR], apps::list;
    check  POST   "/api/v1/apps/check", SignedIn, [], apps::check;
    read   GET    "/api/v1/apps/{tenant}/{app}", Key(CorePermission::AppRead), [], apps::get;
    read   GET    "/api/v1/apps/{tenant}/{app}/history", Key(CorePermission::AppRead), [LIMIT, CURSOR], apps::history;
    read   GET    "/api/v1/apps/{tenant}/{app}/versions/{version}", Key(CorePermission::AppRead), [], apps::version;
    read   GET    "/api/v1/apps/{tenant}/{app}/diff/{from}/{to}", Key(CorePermission::AppRead), [], apps::diff;
    // The first deploy needs `core.app.create`, and every later one `core.app.deploy`.
    upload POST   "/api/v1/apps/{tenant}/{app}/deploy", SignedIn, [], deploys::deploy;
    slow   POST   "/api/v1/apps/{tenant}/{app}/rollback", Key(CorePermission::AppDeploy), [], deploys::rollback;
    read   POST   "/api/v1/apps/{tenant}/{app}/collect", Key(CorePermission::AppDeploy), [], deploys::collect;
};
