//! The access table of the routes that applications call often, and its handlers, one file for each area. A handler
//! parses the request, calls a use case, and builds the response.

mod access_feed;
mod allowed_objects;
pub(crate) mod changes;
mod check_batches;
mod check_bodies;
mod comparisons;
mod customers;
mod decisions;
mod filter;
pub(crate) mod grants;
mod health;
mod history;
mod objects;
pub(crate) mod references;
mod returned_rows;
mod sync;

pub(crate) use health::ApplicationDocument;

use crate::{
    pages::{self, manual},
    views::{
        access::question_details,
        lists::{object_words, search},
    },
};
use charter_events::CorePermission;
use charter_http_core::{
    codes::CodeTable,
    parameter::{AS_OF, CURSOR, LIMIT, OTHERS},
    route::Route,
    routes,
    rule::{
        Gate::{self, Key, Public, SignedIn},
        TypeKey,
    },
};

const READS: Gate = Gate::TypeKey(TypeKey::Read);
const CREATES: Gate = Gate::TypeKey(TypeKey::Create);
const MANAGES: Gate = Gate::TypeKey(TypeKey::Manage);

/// The routes of a server that has the manual. They are no part of the API.
pub(crate) static MANUAL_ROUTES: &[Route] = routes! {
    read   GET    "/docs", Public, [OTHERS], manual::redirect;
    read   GET    "/docs/", Public, [OTHERS], manual::serve;
    read   GET    "/docs/{*file}", Public, [OTHERS], manual::serve;
};

pub(crate) static ROUTES: &[Route] = routes! {
    read   GET    "/healthz", Public, [], health::healthz + Probe + Monitored;
    read   GET    "/readyz", Public, [], health::readyz + Probe + Monitored;
    read   GET    "/metrics", Key(CorePermission::ProjectionRead), [], health::metrics + Monitored + ServedWhenStale;
    read   GET    "/api/openapi.json", Public, [], health::openapi_json;
    read   GET    "/api/openapi/application.json", Public, [], health::application_openapi_json;

    read   GET    "/", Public, [OTHERS], pages::dashboard;
    read   GET    "/invitation", Public, [], pages::invitation;
    read   GET    "/reset-password", Public, [], pages::reset_password;
    read   GET    "/assets/{file}", Public, [], pages::asset;

    read   GET    "/api/v1/objects", SignedIn,
           [LIMIT, CURSOR, search::TEXT, search::SORT_OBJECTS, search::TYPE, search::PARENT, search::OWNER,
            object_words::WORDS, AS_OF],
           objects::list + ForUsers;
    write  POST   "/api/v1/objects", SignedIn, [], objects::create + ForUsers;
    read   GET    "/api/v1/objects/{type}/{id}", READS, [AS_OF], objects::get + ForUsers;
    write  PUT    "/api/v1/objects/{type}/{id}", CREATES, [], changes::put_object + ForUsers;
    change PATCH  "/api/v1/objects/{type}/{id}", MANAGES, [], objects::patch + ForUsers;
    change DELETE "/api/v1/objects/{type}/{id}", MANAGES, [], objects::delete + ForUsers;
    write  POST   "/api/v1/objects/{type}/{id}/transfer", Key(CorePermission::ObjectTransfer), [],
           objects::transfer + ForUsers;
    write  POST   "/api/v1/objects/{type}/{id}/move", Key(CorePermission::ObjectMove), [],
           objects::move_to_folder + ForUsers;
    write  POST   "/api/v1/objects/{type}/{id}/inheritance", Key(CorePermission::GrantManage), [],
           objects::set_inheritance + ForUsers;

    read   GET    "/api/v1/grants", SignedIn,
           [LIMIT, CURSOR, grants::SUBJECT, grants::SCOPE, grants::ROLE, grants::EXPIRES_BEFORE, AS_OF],
           grants::list + ForUsers;
    write  POST   "/api/v1/grants", Key(CorePermission::GrantManage), [], grants::issue + ForUsers;
    write  POST   "/api/v1/grants/batch", Key(CorePermission::GrantManage), [], grants::batch + ForUsers + Restartable;
    read   GET    "/api/v1/grants/{id}", SignedIn, [AS_OF], grants::get + ForUsers + Names("grant");
    write  DELETE "/api/v1/grants/{id}", SignedIn, [], grants::revoke + ForUsers + Names("grant");

    write  POST   "/api/v1/changes", SignedIn, [], changes::apply + ForUsers + Restartable;
    write  POST   "/api/v1/comparisons", SignedIn, [], comparisons::compare + ForIntegrations + Restartable + LargeBody;
    read   GET    "/api/v1/sync", SignedIn, [], sync::state + ForIntegrations;
    read   GET    "/api/v1/sync/head", SignedIn, [], sync::head + ForIntegrations + Monitored;
    read   POST   "/api/v1/sync/reports", SignedIn, [], sync::report + ForIntegrations + Monitored;
    read   GET    "/api/v1/sync/returned", SignedIn, [LIMIT, CURSOR], returned_rows::list + ForIntegrations;
    write  POST   "/api/v1/sync/confirmations", SignedIn, [], returned_rows::confirm + ForIntegrations;
    read   GET    "/api/v1/customers", SignedIn, [LIMIT, CURSOR, customers::INTEGRATION, customers::DETAILS],
           customers::list + ForUsers;

    check  POST   "/api/v1/check", SignedIn, [AS_OF], decisions::check + ForUsers + RecordsCaller;
    check  POST   "/api/v1/check/batch", SignedIn, [AS_OF], check_batches::decisions + ForUsers + RecordsCaller;
    check  POST   "/api/v1/check/batch/short", SignedIn, [AS_OF], check_batches::short + ForUsers + RecordsCaller;
    read   POST   "/api/v1/explain", SignedIn, [question_details::DETAILS, AS_OF],
           decisions::explain + ForUsers + Restartable;
    read   POST   "/api/v1/effective", SignedIn, [question_details::DETAILS, AS_OF],
           decisions::effective + ForUsers + Restartable;
    read   POST   "/api/v1/allowed-objects", SignedIn, [AS_OF], allowed_objects::objects + ForUsers + Restartable;
    read   POST   "/api/v1/allowed-objects/short", SignedIn, [AS_OF], allowed_objects::short + ForUsers + Restartable;
    read   POST   "/api/v1/filter", SignedIn, [AS_OF], filter::filter + ForUsers + Restartable;
    read   POST   "/api/v1/who-can", Key(CorePermission::DecisionRead),
           [question_details::DETAILS, AS_OF], decisions::who_can + ForUsers + Restartable;

    read   GET    "/api/v1/access-changes", Key(CorePermission::AuditRead),
           [access_feed::PERMISSION, access_feed::TYPE, access_feed::FOLDER, access_feed::START, access_feed::CURSOR,
            access_feed::WAIT, access_feed::LIMIT],
           access_feed::changes + ForIntegrations + Monitored + Followed;
    read   GET    "/api/v1/events", Key(CorePermission::AuditRead), [history::AFTER, LIMIT], history::events + Followed;
    read   GET    "/api/v1/log", Key(CorePermission::AuditRead), [history::DIGEST], history::log + Monitored + Followed;
    read   GET    "/api/v1/servers", Key(CorePermission::ProjectionRead), [], health::servers;
};

/// The error codes that are declared beside their handlers.
pub(crate) const CODES: &[CodeTable] = &[grants::CODES];
