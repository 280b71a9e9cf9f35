//! THE access table: one rule for each route and method. The router is built from these rules, so a route without a
//! rule does not exist. The API document takes its parameters and security requirements from them too.
//!
//! A gate is coarse and fails closed: it checks whether the caller holds the key anywhere at all. It is never the only
//! check: a use case checks what it needs at its own scope.

use crate::{middleware::Route, openapi, pages, routes::*};
use axum::{handler::Handler, routing::MethodFilter};
use charter_authzen::routes as authzen;
use charter_http_core::rule::{
    Gate::{self, Key, Public, SignedIn},
    RouteRule, TypeKey,
};
use charter_scim::{
    discovery as scim_discovery, groups as scim_groups, list as scim_list, users as scim_users,
};
use utoipa::{
    __dev::{SchemaReferences, Tags},
    openapi::{OpenApi, Paths, RefOr, Schema},
};

const READS: Gate = Gate::TypeKey(TypeKey::Read);
const MANAGES: Gate = Gate::TypeKey(TypeKey::Manage);

macro_rules! access_table {
    ($(
        $kind:ident $method:ident $path:literal, $gate:expr, [$($query:literal),*], $area:ident :: $handler:ident;
    )+) => {
        /// The access rules of all routes.
        pub const ACCESS_TABLE: &[RouteRule] = &[$(RouteRule {
            method: stringify!($method),
            path: $path,
            gate: $gate,
            query: &[$($query),*],
            if_match: access_table!(@if_match $kind),
            writes: access_table!(@writes $kind),
        }),+];

        /// Returns the route of each rule, and what their handlers declare for the API document.
        fn declared_routes() -> DeclaredRoutes {
            let mut declared = DeclaredRoutes { routes: Vec::new(), document: openapi::base_document() };
            let mut rules = ACCESS_TABLE.iter();
            $(
                if let Some(rule) = rules.next() {
                    let route = Route {
                        rule,
                        method: MethodFilter::$method,
                        handler: |request| Handler::call($area::$handler, request, ()),
                    };
                    // `utoipa::path` puts the declaration of a handler into a type of this name.
                    pastey::paste! { declared.add::<$area::[<__path_ $handler>]>(route) };
                }
            )+
            declared
        }
    };
    (@if_match change) => { true };
    (@if_match $other:ident) => { false };
    (@writes read) => { false };
    (@writes $other:ident) => { true };
}

struct DeclaredRoutes {
    routes: Vec<Route>,
    document: OpenApi,
}

impl DeclaredRoutes {
    /// Adds one route. A route that does not match its rule is left out, and the tests find it.
    fn add<'a, Declaration: utoipa::Path + Tags<'a> + SchemaReferences>(&mut self, route: Route) {
        let mut operation = Declaration::operation();
        for tag in Declaration::tags() {
            operation.tags.get_or_insert_default().push(tag.to_owned());
        }
        let mut paths = Paths::new();
        paths.add_path_operation(Declaration::path(), Declaration::methods(), operation);
        let mut schemas = Vec::new();
        Declaration::schemas(&mut schemas);
        self.add_declared(route, paths, schemas);
    }

    /// This is not generic, so it is compiled once and not for each route.
    fn add_declared(&mut self, route: Route, paths: Paths, schemas: Vec<(String, RefOr<Schema>)>) {
        let rule = route.rule;
        if !paths.paths.get(rule.path).is_some_and(|item| openapi::has_only_method(item, rule.method)) {
            tracing::error!(
                method = rule.method,
                path = rule.path,
                "a route does not match its rule in the access table"
            );
            return;
        }
        self.routes.push(route);
        self.document.paths.merge(paths);
        self.document.components.get_or_insert_default().schemas.extend(schemas);
    }
}

/// Returns the table's routes.
pub(crate) fn routes() -> Vec<Route> {
    declared_routes().routes
}

/// Returns the OpenAPI document of the table's routes.
pub(crate) fn document() -> OpenApi {
    openapi::complete_document(declared_routes().document, ACCESS_TABLE)
}

// kind: `read` changes nothing; `write` is a command; `change` is a command that needs `If-Match`.
access_table! {
    read   GET    "/healthz", Public, [], health::healthz;
    read   GET    "/readyz", Public, [], health::readyz;
    read   GET    "/metrics", Key("core.projection.read"), [], health::metrics;
    read   GET    "/api/openapi.json", Public, [], health::openapi_json;

    read   GET    "/", Public, ["*"], pages::dashboard;
    read   GET    "/invitation", Public, [], pages::invitation;
    read   GET    "/reset-password", Public, [], pages::reset_password;
    read   GET    "/assets/{file}", Public, [], pages::asset;
    read   GET    "/assets/links.js", Public, [], pages::script;
    read   GET    "/assets/links.css", Public, [], pages::style;

    read   GET    "/api/v1/setup", Public, [], setup::state;
    write  POST   "/api/v1/setup", Public, [], setup::first_administrator;
    read   GET    "/api/v1/sign-in", Public, [], session::sign_in_methods;
    read   POST   "/api/v1/session", Public, [], session::sign_in;
    write  DELETE "/api/v1/session", SignedIn, [], session::sign_out;
    read   GET    "/api/v1/session/oidc", Public, ["return_to"], oidc::begin;
    read   GET    "/api/v1/session/oidc/callback", Public, ["code", "state", "iss", "error", "*"], oidc::callback;
    read   POST   "/api/v1/session/device", Public, [], oidc::begin_device;
    read   POST   "/api/v1/session/device/token", Public, [], oidc::finish_device;
    read   GET    "/api/v1/user/me", SignedIn, [], me::me;
    write  PUT    "/api/v1/user/me/password", SignedIn, [], me::change_password;
    read   GET    "/api/v1/user/me/sessions", SignedIn, [], me::sessions;
    write  DELETE "/api/v1/user/me/sessions", SignedIn, [], me::end_sessions;
    write  DELETE "/api/v1/user/me/sessions/{id}", SignedIn, [], me::end_session;
    read   GET    "/api/v1/user/me/tokens", SignedIn, [], tokens::list_own;
    write  POST   "/api/v1/user/me/tokens", SignedIn, [], tokens::issue_own;
    write  POST   "/api/v1/user/me/tokens/renew", SignedIn, [], tokens::renew;
    write  DELETE "/api/v1/user/me/tokens/{id}", SignedIn, [], tokens::revoke_own;
    write  POST   "/api/v1/user/me/identity/confirm", SignedIn, [], me::confirm_identity;

    read   GET    "/api/v1/users", Key("core.user.read"),
           ["limit", "cursor", "q", "sort", "kind", "status", "group", "administrator", "as_of"], users::list;
    write  POST   "/api/v1/users", Key("core.user.create"), [], users::create;
    read   GET    "/api/v1/users/{id}", Key("core.user.read"), ["as_of"], users::get;
    write  PATCH  "/api/v1/users/{id}", Key("core.user.edit"), [], users::patch;
    write  POST   "/api/v1/users/{id}/suspend", Key("core.user.suspend"), [], users::suspend;
    write  POST   "/api/v1/users/{id}/reactivate", Key("core.user.suspend"), [], users::reactivate;
    write  POST   "/api/v1/users/{id}/schedule-deletion", Key("core.user.delete"), [], users::schedule_deletion;
    write  POST   "/api/v1/users/{id}/restore", Key("core.user.delete"), [], users::restore;
    write  POST   "/api/v1/users/{id}/credential-reset", Key("core.user.edit"), [], users::credential_reset;
    write  PUT    "/api/v1/users/{id}/identity", Key("core.user.edit"), [], users::link_identity;
    write  DELETE "/api/v1/users/{id}/identity", Key("core.user.edit"), [], users::unlink_identity;
    write  POST   "/api/v1/users/{id}/identity/confirm", Key("core.user.edit"), [], users::confirm_identity;
    write  POST   "/api/v1/users/{id}/reset-link", Key("core.user.edit"), [], users::send_reset_link;
    read   GET    "/api/v1/users/{id}/tokens", Key("core.user.edit"), [], tokens::list_for_user;
    write  POST   "/api/v1/users/{id}/tokens", Key("core.user.edit"), [], tokens::issue_for_user;
    write  DELETE "/api/v1/users/{id}/tokens/{token}", Key("core.user.edit"), [], tokens::revoke_for_user;

    read   GET    "/api/v1/invitations", Key("core.user.read"), ["limit", "cursor"], invitations::list;
    write  POST   "/api/v1/invitations", Key("core.user.create"), [], invitations::invite;
    read   POST   "/api/v1/invitations/accept", Public, [], invitations::accept;
    read   POST   "/api/v1/invitations/oidc", Public, [], oidc::begin_invitation;
    write  POST   "/api/v1/invitations/{id}/resend", Key("core.user.create"), [], invitations::resend;
    write  DELETE "/api/v1/invitations/{id}", Key("core.user.delete"), [], invitations::withdraw;
    read   POST   "/api/v1/password/forgotten", Public, [], invitations::forgot_password;
    read   POST   "/api/v1/password/reset", Public, [], invitations::reset_password;

    read   GET    "/api/v1/permissions", Key("core.permission.read"),
           ["limit", "cursor", "shape", "namespace", "object_type", "scope", "as_of"], permissions::list;
    write  PUT    "/api/v1/catalog/{namespace}", Key("core.module.install"), [], permissions::apply;
    write DELETE "/api/v1/catalog/{namespace}", Key("core.module.uninstall"), [], permissions::remove;
    read   GET    "/api/v1/demo/company", Key("core.module.install"), [], demo::company;

    read GET "/api/v1/modules", Key("core.module.read"), [], modules::list;
    write POST "/api/v1/modules", Key("core.module.install"), [], modules::install;
    read GET "/api/v1/modules/{name}", Key("core.module.read"), [], modules::get;
    write POST "/api/v1/modules/{name}/upgrade", Key("core.module.install"), [], modules::upgrade;
    read GET "/api/v1/modules/{name}/uninstall", Key("core.module.uninstall"), [], modules::preview_uninstall;
    write POST "/api/v1/modules/{name}/uninstall", Key("core.module.uninstall"), [], modules::uninstall;
    write DELETE "/api/v1/modules/{name}/uninstall", Key("core.module.uninstall"), [], modules::abandon_uninstall;
    // These are no commands, so they have no preview. The use case requires one of the module's permissions.
    read GET "/api/v1/modules/{name}/api/{*path}", SignedIn, ["*"], module_api::get;
    read POST "/api/v1/modules/{name}/api/{*path}", SignedIn, ["*"], module_api::post;
    read PUT "/api/v1/modules/{name}/api/{*path}", SignedIn, ["*"], module_api::put;
    read PATCH "/api/v1/modules/{name}/api/{*path}", SignedIn, ["*"], module_api::patch;
    read DELETE "/api/v1/modules/{name}/api/{*path}", SignedIn, ["*"], module_api::delete;

    read   GET    "/api/v1/agents", Key("core.agent.read"), [], agents::list;
    write  POST   "/api/v1/agents", Key("core.agent.enroll"), [], agents::enroll;
    read   GET    "/api/v1/agents/{id}", Key("core.agent.read"), [], agents::get;
    write  POST   "/api/v1/agents/{id}/rotate", Key("core.agent.enroll"), [], agents::rotate;
    write  POST   "/api/v1/agents/{id}/revoke", Key("core.agent.revoke"), [], agents::revoke;
    write  DELETE "/api/v1/agents/{id}", Key("core.agent.revoke"), [], agents::remove;
    // The command decides: a job's own user needs no permission for this.
    write  POST   "/api/v1/jobs/{id}/cancel", SignedIn, [], agents::cancel_job;

    read   GET    "/api/v1/apps", Key("core.app.read"), ["limit", "cursor"], apps::list;
    read   POST   "/api/v1/apps/check", SignedIn, [], apps::check;
    read   GET    "/api/v1/apps/{tenant}/{app}", Key("core.app.read"), [], apps::get;
    read   GET    "/api/v1/apps/{tenant}/{app}/history", Key("core.app.read"), ["limit", "cursor"], apps::history;
    read   GET    "/api/v1/apps/{tenant}/{app}/versions/{version}", Key("core.app.read"), [], apps::version;
    read   GET    "/api/v1/apps/{tenant}/{app}/diff/{from}/{to}", Key("core.app.read"), [], apps::diff;
    // The first deploy needs `core.app.create`, and every later one `core.app.deploy`.
    write  POST   "/api/v1/apps/{tenant}/{app}/deploy", SignedIn, [], deploys::deploy;
    write  POST   "/api/v1/apps/{tenant}/{app}/rollback", Key("core.app.deploy"), [], deploys::rollback;
    read   POST   "/api/v1/apps/{tenant}/{app}/collect", Key("core.app.deploy"), [], deploys::collect;

    read   GET    "/api/v1/eligibilities", SignedIn, ["limit", "cursor", "user", "as_of"], eligibilities::list;
    write  POST   "/api/v1/eligibilities", Key("core.escalation.configure"), [], eligibilities::give;
    write  DELETE "/api/v1/eligibilities/{id}", Key("core.escalation.configure"), [], eligibilities::withdraw;
    read   GET    "/api/v1/user/me/eligibilities", SignedIn, ["limit", "cursor"], eligibilities::own;
    // An eligibility, not a permission, lets a user request and approve.
    read   GET    "/api/v1/escalations", SignedIn, ["limit", "cursor", "state", "user", "as_of"], escalations::list;
    write  POST   "/api/v1/escalations", SignedIn, [], escalations::create;
    read   POST   "/api/v1/escalation-dry-run", SignedIn, [], escalations::dry_run;
    read   GET    "/api/v1/escalations/{id}", SignedIn, ["as_of"], escalations::get;
    write  POST   "/api/v1/escalations/{id}/approve", SignedIn, [], escalations::approve;
    write  POST   "/api/v1/escalations/{id}/deny", SignedIn, [], escalations::deny;
    write  POST   "/api/v1/escalations/{id}/activate", SignedIn, [], escalations::activate;
    write  POST   "/api/v1/escalations/{id}/revoke", SignedIn, [], escalations::revoke;
    write  POST   "/api/v1/escalations/{id}/review", SignedIn, [], escalations::review;

    read   GET    "/api/v1/roles", Key("core.role.read"),
           ["limit", "cursor", "q", "sort", "scope", "as_of"], roles::list;
    write  POST   "/api/v1/roles", Key("core.role.create"), [], roles::create;
    read   GET    "/api/v1/roles/{id}", Key("core.role.read"), ["as_of"], roles::get;
    change PATCH  "/api/v1/roles/{id}", Key("core.role.edit"), [], roles::patch;
    change DELETE "/api/v1/roles/{id}", Key("core.role.delete"), [], roles::delete;

    read   GET    "/api/v1/groups", Key("core.group.read"),
           ["limit", "cursor", "q", "sort", "as_of"], groups::list;
    write  POST   "/api/v1/groups", Key("core.group.create"), [], groups::create;
    read   GET    "/api/v1/groups/{id}", Key("core.group.read"), ["as_of"], groups::get;
    change PATCH  "/api/v1/groups/{id}", Key("core.group.edit"), [], groups::patch;
    change DELETE "/api/v1/groups/{id}", Key("core.group.delete"), [], groups::delete;
    read   GET    "/api/v1/groups/{id}/members", Key("core.group.read"),
           ["limit", "cursor", "as_of"], groups::members;
    write  POST   "/api/v1/groups/{id}/members", Key("core.group.manage"), [], groups::change_members;
    write  PUT    "/api/v1/groups/{id}/members/{user}", Key("core.group.manage"), [], groups::add_member;
    write  DELETE "/api/v1/groups/{id}/members/{user}", SignedIn, [], groups::remove_member;

    read   GET    "/api/v1/objects", SignedIn,
           ["limit", "cursor", "q", "sort", "type", "parent", "owner", "words", "as_of"], objects::list;
    write  POST   "/api/v1/objects", SignedIn, [], objects::create;
    read   GET    "/api/v1/objects/{type}/{id}", READS, ["as_of"], objects::get;
    change PATCH  "/api/v1/objects/{type}/{id}", MANAGES, [], objects::patch;
    change DELETE "/api/v1/objects/{type}/{id}", MANAGES, [], objects::delete;
    write  POST   "/api/v1/objects/{type}/{id}/transfer", Key("core.object.transfer"), [], objects::transfer;
    write  POST   "/api/v1/objects/{type}/{id}/move", Key("core.object.move"), [], objects::move_to_folder;
    write  POST   "/api/v1/objects/{type}/{id}/inheritance", Key("core.grant.manage"), [], objects::set_inheritance;
    read   GET    "/api/v1/objects/{type}/{id}/access", Key("core.grant.read"),
           ["limit", "cursor", "subject", "as_of"], object_access::get;
    read   GET    "/api/v1/objects/{type}/{id}/sharing", Key("core.grant.manage"), ["q"], sharing::options;

    read   GET    "/api/v1/grants", Key("core.grant.read"),
           ["limit", "cursor", "subject", "scope", "role", "expires_before", "as_of"], grants::list;
    write  POST   "/api/v1/grants", Key("core.grant.manage"), [], grants::issue;
    write  POST   "/api/v1/grants/batch", Key("core.grant.manage"), [], grants::batch;
    read   GET    "/api/v1/grants/{id}", Key("core.grant.read"), ["as_of"], grants::get;
    write  DELETE "/api/v1/grants/{id}", SignedIn, [], grants::revoke;

    read   POST   "/api/v1/check", SignedIn, ["as_of"], decisions::check;
    read   POST   "/api/v1/check/batch", SignedIn, ["as_of"], decisions::check_batch;
    read   POST   "/api/v1/explain", SignedIn, ["details", "as_of"], decisions::explain;
    read   POST   "/api/v1/effective", SignedIn, ["details", "as_of"], decisions::effective;
    read   POST   "/api/v1/allowed-objects", SignedIn, ["as_of"], decisions::allowed_objects;
    read   POST   "/api/v1/who-can", Key("core.decision.read"), ["details", "as_of"], decisions::who_can;
    read   GET    "/api/v1/gateway/route", SignedIn, ["request"], gateway::route;
    read   POST   "/api/v1/gateway/sign-in", SignedIn, [], gateway::sign_in;

    read   GET    "/.well-known/authzen-configuration", Public, [], authzen::configuration;
    read   POST   "/access/v1/evaluation", Key("core.decision.read"), [], authzen::evaluation;
    read   POST   "/access/v1/evaluations", Key("core.decision.read"), [], authzen::evaluations;
    read   POST   "/access/v1/search/subject", Key("core.decision.read"), [], authzen::search_subject;
    read   POST   "/access/v1/search/resource", Key("core.decision.read"), [], authzen::search_resource;
    read   POST   "/access/v1/search/action", Key("core.decision.read"), [], authzen::search_action;
    write  POST   "/access/v1/requests", SignedIn, [], authzen::request_access;
    read   GET    "/access/v1/requests/{id}", SignedIn, [], authzen::access_request;

    read   POST   "/api/v1/commands/preview", SignedIn, [], preview::preview;
    read   GET    "/api/v1/history/diff", Key("core.audit.read"),
           ["from", "to", "user", "object", "permission", "every_place", "rows", "lines", "lines_from", "names"],
           diff::diff;

    read   GET    "/api/v1/audit", Key("core.audit.read"),
           ["limit", "cursor", "actor", "subject", "object", "type", "from", "to", "q", "inherited"], audit::list;
    read   GET    "/api/v1/events", Key("core.audit.read"), ["after", "limit"], history::events;
    write  POST   "/api/v1/history/undo", Key("core.audit.read"), [], undo::undo;
    read   GET    "/api/v1/log", Key("core.audit.read"), ["digest"], history::log;
    read   GET    "/api/v1/log/checkpoint", Key("core.audit.read"), [], transparency_log::checkpoint;
    read   GET    "/api/v1/log/proof", Key("core.audit.read"), ["offset"], transparency_log::proof;
    read   GET    "/api/v1/log/tile/{*tile}", Key("core.audit.read"), [], transparency_log::tile;
    read   GET    "/api/v1/servers", Key("core.projection.read"), [], health::servers;
    read   GET    "/api/v1/clock", Key("core.projection.read"), [], clock::get;
    write  POST   "/api/v1/clock/confirm", Key("core.clock.confirm"), [], clock::confirm;

    read   GET    "/api/v1/projections", Key("core.projection.read"), [], projections::list;
    read   POST   "/api/v1/projections/{name}/rebuild", Key("core.projection.rebuild"), [], projections::rebuild;
    read   POST   "/api/v1/projections/{name}/switch", Key("core.projection.rebuild"), [], projections::switch;
    read   POST   "/api/v1/projections/{name}/rollback", Key("core.projection.rebuild"), [], projections::rollback;
    write  POST   "/api/v1/projections/{name}/skip", Key("core.projection.rebuild"), [], projections::skip;
    read   POST   "/api/v1/backups", Key("core.backup.create"), [], backups::create;
    read   GET    "/api/v1/operations", SignedIn, [], operations::list;
    read   GET    "/api/v1/operations/{id}", SignedIn, [], operations::get;
    read   POST   "/api/v1/operations/{id}/cancel", SignedIn, [], operations::cancel;
    read   POST   "/api/v1/operations/{id}/resume", SignedIn, [], operations::resume;

    read   GET    "/scim/v2/ServiceProviderConfig", SignedIn, ["*"], scim_discovery::config;
    read   GET    "/scim/v2/ResourceTypes", SignedIn, ["filter", "*"], scim_discovery::resource_types;
    read   GET    "/scim/v2/ResourceTypes/{id}", SignedIn, ["*"], scim_discovery::resource_type;
    read   GET    "/scim/v2/Schemas", SignedIn, ["filter", "*"], scim_discovery::schemas;
    read   GET    "/scim/v2/Schemas/{id}", SignedIn, ["*"], scim_discovery::schema;
    read   POST   "/scim/v2/.search", SignedIn, ["*"], scim_list::search;
    read   GET    "/scim/v2/Users", Key("core.user.read"),
           ["filter", "sortBy", "sortOrder", "startIndex", "count", "attributes", "excludedAttributes", "*"],
           scim_users::list;
    read   POST   "/scim/v2/Users/.search", Key("core.user.read"), ["*"], scim_users::search;
    write  POST   "/scim/v2/Users", Key("core.user.create"), ["attributes", "excludedAttributes", "*"],
           scim_users::create;
    read   GET    "/scim/v2/Users/{id}", Key("core.user.read"), ["attributes", "excludedAttributes", "*"],
           scim_users::get;
    write  PUT    "/scim/v2/Users/{id}", Key("core.user.edit"), ["attributes", "excludedAttributes", "*"],
           scim_users::replace;
    write  PATCH  "/scim/v2/Users/{id}", Key("core.user.edit"), ["attributes", "excludedAttributes", "*"],
           scim_users::patch;
    write  DELETE "/scim/v2/Users/{id}", Key("core.user.delete"), ["*"], scim_users::delete;
    read   GET    "/scim/v2/Groups", Key("core.group.read"),
           ["filter", "sortBy", "sortOrder", "startIndex", "count", "attributes", "excludedAttributes", "*"],
           scim_groups::list;
    read   POST   "/scim/v2/Groups/.search", Key("core.group.read"), ["*"], scim_groups::search;
    write  POST   "/scim/v2/Groups", Key("core.group.create"), ["attributes", "excludedAttributes", "*"],
           scim_groups::create;
    read   GET    "/scim/v2/Groups/{id}", Key("core.group.read"), ["attributes", "excludedAttributes", "*"],
           scim_groups::get;
    write  PUT    "/scim/v2/Groups/{id}", Key("core.group.manage"), ["attributes", "excludedAttributes", "*"],
           scim_groups::replace;
    write  PATCH  "/scim/v2/Groups/{id}", Key("core.group.manage"), ["attributes", "excludedAttributes", "*"],
           scim_groups::patch;
    write  DELETE "/scim/v2/Groups/{id}", Key("core.group.delete"), ["*"], scim_groups::delete;
}
