//! The access table of the core, and its handlers, one file for each area. A handler parses the request, calls a use
//! case, and builds the response.

mod ceilings;
mod changes;
mod check_batches;
mod check_bodies;
mod decisions;
mod demo;
mod diff;
mod filter;
pub(crate) mod grants;
mod groups;
mod health;
mod history;
mod home_removal;
mod homes;
mod integrations;
mod map;
mod me;
mod object_access;
mod objects;
pub(crate) mod oidc;
mod own_resources;
mod permissions;
mod preview;
pub(crate) mod proof_input;
pub(crate) mod proofs;
mod provider_sign_out;
mod revision;
mod roles;
pub(crate) mod session;
mod setup;
mod sharing;
mod tokens;
pub(crate) mod users;

pub(crate) use preview::PREVIEW_PATH;

use crate::{
    pages::{self, manual},
    views::{
        access::question_details,
        lists::{object_words, search},
    },
};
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
use revision::REVISION;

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
    read   GET    "/metrics", Key("core.projection.read"), [], health::metrics + Monitored + ServedWhenStale;
    read   GET    "/api/openapi.json", Public, [], health::openapi_json;

    read   GET    "/", Public, [OTHERS], pages::dashboard;
    read   GET    "/invitation", Public, [], pages::invitation;
    read   GET    "/reset-password", Public, [], pages::reset_password;
    read   GET    "/assets/{file}", Public, [], pages::asset;
    read   GET    "/assets/links.js", Public, [], pages::script;
    read   GET    "/assets/links.css", Public, [], pages::style;

    read   GET    "/api/v1/setup", Public, [], setup::state;
    write  POST   "/api/v1/setup", Public, [], setup::first_administrator;
    read   GET    "/api/v1/sign-in", Public, [], session::sign_in_methods;
    read   POST   "/api/v1/session", Public, [], session::sign_in;
    write  DELETE "/api/v1/session", SignedIn, [], session::sign_out + BeforeFactor;
    read   POST   "/api/v1/session/challenge", Public, [], proofs::sign_in_options;
    read   POST   "/api/v1/session/step-up/challenge", SignedIn, [], proofs::step_up_options + BeforeFactor;
    read   POST   "/api/v1/session/step-up", SignedIn, [], proofs::step_up + BeforeFactor;
    read   GET    "/api/v1/session/oidc", Public, [oidc::RETURN_TO, oidc::FRESH], oidc::begin;
    read   GET    "/api/v1/session/oidc/callback", Public,
           [oidc::CODE, oidc::STATE, oidc::ISS, oidc::ERROR, OTHERS], oidc::callback + AtProvider;
    read   POST   "/api/v1/session/oidc/sign-out", Public, [], provider_sign_out::sign_out;
    read   POST   "/api/v1/session/device", Public, [oidc::FRESH], oidc::begin_device + AtProvider;
    read   POST   "/api/v1/session/device/token", Public, [], oidc::finish_device + AtProvider;
    read   GET    "/api/v1/user/me", SignedIn, [], me::me + ForIntegrations + BeforeFactor;
    read   GET    "/api/v1/user/me/access", SignedIn, [LIMIT, CURSOR], me::access;
    write  PUT    "/api/v1/user/me/password", SignedIn, [], me::change_password + BeforeFactor;
    read   GET    "/api/v1/user/me/tokens", SignedIn, [], tokens::list_own;
    write  POST   "/api/v1/user/me/tokens", SignedIn, [], tokens::issue_own;
    write  POST   "/api/v1/user/me/tokens/renew", SignedIn, [], tokens::renew + ForIntegrations;
    write  DELETE "/api/v1/user/me/tokens/{id}", SignedIn, [], tokens::revoke_own;
    write  POST   "/api/v1/user/me/identity/confirm", SignedIn, [], me::confirm_identity;

    read   GET    "/api/v1/users", Key("core.user.read"),
           [LIMIT, CURSOR, search::TEXT, search::SORT_USERS, search::KIND, search::STATUS, search::GROUP,
            search::ADMINISTRATOR, AS_OF],
           users::list + ForIntegrations;
    write  POST   "/api/v1/users", Key("core.user.create"), [], users::create + ForIntegrations;
    read   GET    "/api/v1/users/{id}", Key("core.user.read"), [AS_OF], users::get + ForIntegrations + Names("user");
    write  PATCH  "/api/v1/users/{id}", Key("core.user.edit"), [], users::patch + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/suspend", Key("core.user.suspend"), [],
           users::suspend + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/reactivate", Key("core.user.suspend"), [],
           users::reactivate + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/schedule-deletion", Key("core.user.delete"), [],
           users::schedule_deletion + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/restore", Key("core.user.delete"), [],
           users::restore + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/credential-reset", Key("core.user.edit"), [],
           users::credential_reset + Names("user");
    write  PUT    "/api/v1/users/{id}/identity", Key("core.user.edit"), [], users::link_identity + Names("user");
    write  DELETE "/api/v1/users/{id}/identity", Key("core.user.edit"), [], users::unlink_identity + Names("user");
    write  POST   "/api/v1/users/{id}/identity/confirm", Key("core.user.edit"), [],
           users::confirm_identity + Names("user");
    write  POST   "/api/v1/users/{id}/reset-link", Key("core.user.edit"), [], users::send_reset_link + Names("user");
    read   GET    "/api/v1/users/{id}/tokens", Key("core.user.edit"), [], tokens::list_for_user + Names("user");
    write  POST   "/api/v1/users/{id}/tokens", Key("core.user.edit"), [], tokens::issue_for_user + Names("user");
    // It has no `Names`, because the user or the token may be missing.
    write  DELETE "/api/v1/users/{id}/tokens/{token}", Key("core.user.edit"), [], tokens::revoke_for_user;

    read   POST   "/api/v1/invitations/oidc", Public, [], oidc::begin_invitation;

    read   GET    "/api/v1/permissions", Key("core.permission.read"),
           [LIMIT, CURSOR, permissions::SHAPE, permissions::NAMESPACE, permissions::OBJECT_TYPE, permissions::SCOPE,
            AS_OF],
           permissions::list;
    write  PUT    "/api/v1/catalog/{namespace}", Key("core.module.install"),
           [REVISION], permissions::apply + ForIntegrations;
    write  DELETE "/api/v1/catalog/{namespace}", Key("core.module.uninstall"), [], permissions::remove;
    read   GET    "/api/v1/demo/company", Key("core.module.install"), [], demo::company;

    read   GET    "/api/v1/integrations", Key("core.module.read"), [], integrations::list;
    write  POST   "/api/v1/integrations", Key("core.module.install"), [], integrations::create;
    read   GET    "/api/v1/integrations/{name}", Key("core.module.read"), [], integrations::get + Names("integration");
    write  PATCH  "/api/v1/integrations/{name}", Key("core.module.install"), [],
           integrations::patch + Names("integration");
    write  POST   "/api/v1/integrations/{name}/remove", Key("core.module.uninstall"), [],
           integrations::remove + Names("integration");

    read   GET    "/api/v1/roles", Key("core.role.read"),
           [LIMIT, CURSOR, search::TEXT, search::SORT, search::ROLE_SCOPE, homes::HOME, AS_OF], roles::list + ForUsers;
    write  POST   "/api/v1/roles", Key("core.role.create"), [REVISION], roles::create + ForUsers;
    read   GET    "/api/v1/roles/{id}", Key("core.role.read"), [AS_OF], roles::get + ForUsers + Names("role");
    change PATCH  "/api/v1/roles/{id}", Key("core.role.edit"),
           [REVISION], roles::patch + ForUsers + Names("role");
    change DELETE "/api/v1/roles/{id}", Key("core.role.delete"), [], roles::delete + ForUsers + Names("role");

    read   GET    "/api/v1/groups", Key("core.group.read"),
           [LIMIT, CURSOR, search::TEXT, search::SORT, homes::HOME, AS_OF], groups::list + ForUsers;
    write  POST   "/api/v1/groups", Key("core.group.create"), [], groups::create + ForUsers;
    read   GET    "/api/v1/groups/{id}", Key("core.group.read"),
           [AS_OF], groups::get + ForUsers + Names("group");
    change PATCH  "/api/v1/groups/{id}", Key("core.group.edit"), [], groups::patch + ForUsers + Names("group");
    change DELETE "/api/v1/groups/{id}", Key("core.group.delete"), [],
           groups::delete + ForUsers + Names("group");
    read   GET    "/api/v1/groups/{id}/members", Key("core.group.read"),
           [LIMIT, CURSOR, AS_OF], groups::members + ForUsers + Names("group");
    write  POST   "/api/v1/groups/{id}/members", Key("core.group.manage"), [],
           groups::change_members + ForUsers + Names("group");
    write  PUT    "/api/v1/groups/{id}/members/{user}", Key("core.group.manage"), [],
           groups::add_member + ForUsers + Names("group");
    write  DELETE "/api/v1/groups/{id}/members/{user}", SignedIn, [],
           groups::remove_member + ForUsers + Names("group");

    read   GET    "/api/v1/objects", SignedIn,
           [LIMIT, CURSOR, search::TEXT, search::SORT_OBJECTS, search::TYPE, search::PARENT, search::OWNER,
            object_words::WORDS, AS_OF],
           objects::list + ForUsers;
    write  POST   "/api/v1/objects", SignedIn, [], objects::create + ForUsers;
    read   GET    "/api/v1/objects/{type}/{id}", READS, [AS_OF], objects::get + ForUsers;
    write  PUT    "/api/v1/objects/{type}/{id}", CREATES, [], changes::put_object + ForUsers;
    change PATCH  "/api/v1/objects/{type}/{id}", MANAGES, [], objects::patch + ForUsers;
    change DELETE "/api/v1/objects/{type}/{id}", MANAGES, [], objects::delete + ForUsers;
    write  POST   "/api/v1/objects/{type}/{id}/transfer", Key("core.object.transfer"), [], objects::transfer + ForUsers;
    write  POST   "/api/v1/objects/{type}/{id}/move", Key("core.object.move"), [], objects::move_to_folder + ForUsers;
    write  POST   "/api/v1/objects/{type}/{id}/inheritance", Key("core.grant.manage"), [],
           objects::set_inheritance + ForUsers;
    read   GET    "/api/v1/objects/{type}/{id}/access", Key("core.grant.read"),
           [LIMIT, CURSOR, object_access::SUBJECT, AS_OF], object_access::get + ForUsers;
    read   GET    "/api/v1/objects/{type}/{id}/sharing", Key("core.grant.manage"), [sharing::TEXT], sharing::options;

    read   GET    "/api/v1/grants", SignedIn,
           [LIMIT, CURSOR, grants::SUBJECT, grants::SCOPE, grants::ROLE, grants::EXPIRES_BEFORE, AS_OF],
           grants::list + ForUsers;
    write  POST   "/api/v1/grants", Key("core.grant.manage"), [], grants::issue + ForUsers;
    write  POST   "/api/v1/grants/batch", Key("core.grant.manage"), [], grants::batch + ForUsers + Restartable;
    read   GET    "/api/v1/grants/{id}", SignedIn, [AS_OF], grants::get + ForUsers + Names("grant");
    write  DELETE "/api/v1/grants/{id}", SignedIn, [], grants::revoke + ForUsers + Names("grant");

    read   GET    "/api/v1/ceilings", Key("core.grant.read"),
           [LIMIT, CURSOR, ceilings::SCOPE, AS_OF], ceilings::list + ForUsers;
    write  POST   "/api/v1/ceilings", Key("core.grant.manage"), [], ceilings::set + ForIntegrations;
    read   GET    "/api/v1/ceilings/{id}", Key("core.grant.read"), [AS_OF], ceilings::get + ForUsers + Names("ceiling");
    write  DELETE "/api/v1/ceilings/{id}", Key("core.grant.manage"), [],
           ceilings::remove + ForIntegrations + Names("ceiling");

    write  POST   "/api/v1/changes", SignedIn, [], changes::apply + ForUsers + Restartable;
    read   GET    "/api/v1/homes/{id}/removal", Key("core.grant.read"), [], home_removal::plan + ForIntegrations;

    check  POST   "/api/v1/check", SignedIn, [AS_OF], decisions::check + ForUsers + RecordsCaller;
    check  POST   "/api/v1/check/batch", SignedIn, [AS_OF], check_batches::decisions + ForUsers + RecordsCaller;
    check  POST   "/api/v1/check/batch/short", SignedIn, [AS_OF], check_batches::short + ForUsers + RecordsCaller;
    read   POST   "/api/v1/explain", SignedIn, [question_details::DETAILS, AS_OF],
           decisions::explain + ForUsers + Restartable;
    read   POST   "/api/v1/effective", SignedIn, [question_details::DETAILS, AS_OF],
           decisions::effective + ForUsers + Restartable;
    read   POST   "/api/v1/allowed-objects", SignedIn, [AS_OF], decisions::allowed_objects + ForUsers + Restartable;
    read   POST   "/api/v1/filter", SignedIn, [AS_OF], filter::filter + ForUsers + Restartable;
    read   POST   "/api/v1/who-can", Key("core.decision.read"),
           [question_details::DETAILS, AS_OF], decisions::who_can + ForUsers + Restartable;
    read   POST   "/api/v1/map", Key("core.decision.read"), [AS_OF], map::map + Restartable;

    read   POST   "/api/v1/commands/preview", SignedIn, [], preview::preview + Restartable;
    read   GET    "/api/v1/history/diff", Key("core.audit.read"),
           [diff::FROM, diff::TO, diff::USER, diff::OBJECT, diff::PERMISSION, diff::EVERY_PLACE, diff::ROWS,
            diff::LINES, diff::LINES_FROM, diff::NAMES],
           diff::diff;
    read   GET    "/api/v1/history/activity", Key("core.audit.read"), [], map::activity;

    read   GET    "/api/v1/events", Key("core.audit.read"), [history::AFTER, LIMIT], history::events + Followed;
    read   GET    "/api/v1/log", Key("core.audit.read"), [history::DIGEST], history::log + Monitored + Followed;
    read   GET    "/api/v1/servers", Key("core.projection.read"), [], health::servers;
};

/// The error codes that are declared beside their handlers.
pub(crate) const CODES: &[CodeTable] = &[diff::CODES, grants::CODES, oidc::CODES];
