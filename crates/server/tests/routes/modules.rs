//! A module for the tests of all routes. The end-to-end tests run real ones.

use crate::support::Api;
use charter_commands::{AbandonUninstall, ApplyCatalog, InstallModule};
use charter_control::Request;
use charter_events::{Hash, ModuleHost, ModuleRelease, PermissionDefinition};
use charter_testkit::history::parsed;

/// Makes sure that the module `idle` is installed. No server runs it.
pub(crate) async fn register(api: &Api) {
    let request = if api.control.policy().module("idle").is_some() {
        Request::by_system(AbandonUninstall { module: parsed("idle") })
    } else {
        let permission = PermissionDefinition {
            key: parsed("idle.thing.read"),
            description: parsed("Read"),
            object_types: Vec::new(),
        };
        Request::by_system(InstallModule {
            catalog: ApplyCatalog {
                namespace: parsed("idle"),
                permissions: vec![permission],
                object_types: Vec::new(),
                container_types: Vec::new(),
            },
            release: ModuleRelease {
                title: parsed("Idle"),
                version: parsed("1"),
                path: "/charter-module-idle".into(),
                digest: Hash::ZERO,
                needs_data_folder: false,
            },
            host: ModuleHost { server: api.control.server_id(), address: None },
            take_over: false,
        })
    };
    assert!(api.control.submit(request).await.is_ok());
}

/// Returns the code with which a route answers here once every check has passed, if it needs a module's process
/// or a denial of its caller.
pub(crate) fn code_without_prerequisite(row: &charter_http::RouteRule) -> Option<&'static str> {
    match (row.method, row.path.trim_start_matches("/api/v1")) {
        ("POST", "/modules" | "/modules/{name}/upgrade") => Some("modules_disabled"),
        (_, "/modules/{name}/api/{*path}") => Some("module_unavailable"),
        ("POST", "/demo/session") => Some("sign_in_refused"),
        ("POST", "/gateway/sign-in") => Some("unknown_application"),
        ("POST", "/access/v1/requests") => Some("invalid_denial_binding"),
        _ => None,
    }
}
