//! Who may call which route of AuthZEN.

use crate::routes;
use charter_events::CorePermission;
use charter_http_core::{
    route::Route,
    rule::Gate::{Key, Public, SignedIn},
};

pub static ROUTES: &[Route] = charter_http_core::routes! {
    read   GET    "/.well-known/authzen-configuration", Public, [], routes::configuration;
    check  POST   "/access/v1/evaluation", Key(CorePermission::DecisionRead), [],
           routes::evaluation + ForIntegrations + RecordsCaller + DeniesOnError;
    check  POST   "/access/v1/evaluations", Key(CorePermission::DecisionRead), [],
           routes::evaluations + ForIntegrations + RecordsCaller + DeniesOnError;
    read   POST   "/access/v1/search/subject", Key(CorePermission::DecisionRead), [],
           routes::search_subject + ForIntegrations + Restartable;
    read   POST   "/access/v1/search/resource", Key(CorePermission::DecisionRead), [],
           routes::search_resource + ForIntegrations + Restartable;
    read   POST   "/access/v1/search/action", Key(CorePermission::DecisionRead), [],
           routes::search_action + ForIntegrations + Restartable;
    write  POST   "/access/v1/requests", SignedIn, [], routes::request_access + Restartable;
    read   GET    "/access/v1/requests/{id}", SignedIn, [], routes::access_request;
};
