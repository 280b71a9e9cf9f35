//! The access table of requests, reviews, findings and recorded decisions.

use crate::{
    findings::routes as findings,
    recorded_decisions::{break_glass, routes as recorded_decisions},
    requests::routes as access_requests,
    reviews::routes as access_reviews,
};
use charter_events::CorePermission;
use charter_http_core::{
    feature::Feature,
    parameter::{CURSOR, LIMIT},
    route::Route,
    routes,
    rule::Gate::{Key, SignedIn},
};

/// What this crate adds to the API.
pub const FEATURE: Feature = Feature { codes: &[recorded_decisions::CODES], ..Feature::with_routes(ROUTES) };

static ROUTES: &[Route] = routes! {
    // Asking needs no permission, and the grant of a yes is checked like any other.
    read   GET    "/api/v1/objects/{type}/{id}/request-options", SignedIn,
           [access_requests::PERMISSION], access_requests::options + ForUsers;
    read   GET    "/api/v1/access-requests", SignedIn,
           [LIMIT, CURSOR, access_requests::STATE, access_requests::VIEW], access_requests::list + ForUsers;
    write  POST   "/api/v1/access-requests", SignedIn, [], access_requests::create + ForUsers;
    read   GET    "/api/v1/access-requests/{id}", SignedIn, [], access_requests::get + ForUsers;
    write  POST   "/api/v1/access-requests/{id}/grant", SignedIn, [], access_requests::grant + ForUsers;
    write  POST   "/api/v1/access-requests/{id}/decline", SignedIn, [], access_requests::decline + ForUsers;
    write  POST   "/api/v1/access-requests/{id}/withdraw", SignedIn, [], access_requests::withdraw + ForUsers;

    // Starting and closing also take an administrator. An answer takes what revoking its item takes.
    read   GET    "/api/v1/access-reviews", SignedIn, [LIMIT, CURSOR, access_reviews::STATE], access_reviews::list;
    write  POST   "/api/v1/access-reviews", SignedIn, [], access_reviews::start;
    read   GET    "/api/v1/access-reviews/{id}", SignedIn, [], access_reviews::get;
    write  PATCH  "/api/v1/access-reviews/{id}", SignedIn, [], access_reviews::change;
    read   GET    "/api/v1/access-reviews/{id}/items", SignedIn,
           [LIMIT, CURSOR, access_reviews::ITEM_VIEW, access_reviews::ITEM_STATE, access_reviews::ITEM_KIND],
           access_reviews::items;
    write  POST   "/api/v1/access-reviews/{id}/answers", SignedIn, [], access_reviews::answer;
    write  POST   "/api/v1/access-reviews/{id}/close", SignedIn, [], access_reviews::close;
    read   GET    "/api/v1/access-reviews/{id}/evidence", Key(CorePermission::AuditRead), [], access_reviews::evidence;

    read   GET    "/api/v1/decisions", Key(CorePermission::AuditRead),
           [LIMIT, CURSOR, recorded_decisions::USER, recorded_decisions::CALLER, recorded_decisions::OBJECT,
            recorded_decisions::PERMISSION, recorded_decisions::GRANT, recorded_decisions::VERDICT,
            recorded_decisions::FROM, recorded_decisions::TO],
           recorded_decisions::list;
    read   GET    "/api/v1/decisions/{id}", Key(CorePermission::AuditRead), [], recorded_decisions::explain;
    read   GET    "/api/v1/escalations/{id}/decisions", SignedIn, [LIMIT, CURSOR], break_glass::list;

    read   GET    "/api/v1/findings", Key(CorePermission::AuditRead),
           [LIMIT, CURSOR, findings::DAYS, findings::KIND, findings::ID, findings::APPROVERS], findings::list;
};
