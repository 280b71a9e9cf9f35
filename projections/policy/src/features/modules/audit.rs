//! What the audit history and exports say about the events of modules.

use crate::{
    Policy,
    features::description::{Activity, AuditDetails, Operation, Target},
};
use charter_events::{ModuleActed, ModuleEvent, ModuleRelease, Namespace, Scope};

pub(super) fn details(before: &Policy, event: ModuleEvent<'_>) -> AuditDetails {
    let module = |name: &Namespace, what: &str| of_module(before, name, what).search_term(name.as_str());
    match event {
        ModuleEvent::Installed(e) => of_release(&e.module, &e.release, "was installed in"),
        ModuleEvent::Upgraded(e) => of_release(&e.module, &e.release, "was upgraded to"),
        ModuleEvent::Assigned(e) => {
            module(&e.module, "was assigned to a server").new_value("server", e.host.server.to_string())
        }
        ModuleEvent::Connected(e) => module(&e.module, "started"),
        ModuleEvent::Disconnected(e) => module(&e.module, &format!("stopped: {}", e.cause)),
        ModuleEvent::Acted(e) => of_action(before, e),
        ModuleEvent::UninstallRequested(e) if e.force => module(&e.module, "is to be uninstalled by force"),
        ModuleEvent::UninstallRequested(e) => module(&e.module, "is to be uninstalled"),
        ModuleEvent::UninstallRefused(e) => module(&e.module, &format!("objected: {}", e.cause)),
        ModuleEvent::UninstallAbandoned(e) => module(&e.module, "stays installed"),
        ModuleEvent::DataDeleted(e) => module(&e.module, "deleted its data"),
        ModuleEvent::Uninstalled(e) => module(&e.module, "was uninstalled"),
    }
}

fn of_release(module: &Namespace, release: &ModuleRelease, what: &str) -> AuditDetails {
    with_title(module, release.title.as_str(), &format!("{what} version {}", release.version))
        .search_term(module.as_str())
        .new_value("version", release.version.as_str())
        .new_value("path", release.path.as_str())
        .new_value("digest", release.digest.to_string())
}

fn of_action(before: &Policy, e: &ModuleActed) -> AuditDetails {
    let mut what = e.action.to_string();
    if let Scope::Object(id) = e.scope
        && let Some(object) = before.object(id)
    {
        // Strip the module's prefix from the type (`minetest-server` becomes "server"), because the summary already
        // names the module.
        let kind = object.object_type.as_str();
        let short = kind.strip_prefix(e.module.as_str()).and_then(|rest| rest.strip_prefix(['-', '_']));
        what = format!("{what} {} {}", short.unwrap_or(kind), object.name);
    }
    AuditDetails { scope: Some(e.scope), ..of_module(before, &e.module, &what) }
        .new_value("action", e.action.as_str())
        .new_value("permission", e.permission.as_str())
        .search_term(e.permission.as_str())
        .search_term(e.module.as_str())
}

fn of_module(before: &Policy, name: &Namespace, what: &str) -> AuditDetails {
    let title = before.module(name.as_str()).map_or(name.as_str(), |module| module.release.title.as_str());
    with_title(name, title, what)
}

fn with_title(name: &Namespace, title: &str, what: &str) -> AuditDetails {
    AuditDetails::of(format!("the {title} module {what}")).new_value("module", name.as_str())
}

pub(super) fn operation(event: ModuleEvent<'_>) -> Operation {
    let (activity, name) = match event {
        ModuleEvent::Installed(e) => (Activity::Create, &e.module),
        ModuleEvent::Upgraded(e) => (Activity::Update, &e.module),
        ModuleEvent::Assigned(e) => (Activity::Update, &e.module),
        ModuleEvent::Connected(e) => (Activity::Update, &e.module),
        ModuleEvent::Disconnected(e) => (Activity::Update, &e.module),
        ModuleEvent::UninstallRequested(e) => (Activity::Update, &e.module),
        ModuleEvent::UninstallRefused(e) => (Activity::Update, &e.module),
        ModuleEvent::UninstallAbandoned(e) => (Activity::Update, &e.module),
        ModuleEvent::DataDeleted(e) => (Activity::Update, &e.module),
        ModuleEvent::Uninstalled(e) => (Activity::Delete, &e.module),
        ModuleEvent::Acted(e) => match e.scope {
            Scope::Object(id) => {
                return Operation { activity: Activity::Other("Module Action"), target: Target::Object(id) };
            }
            Scope::Global => (Activity::Other("Module Action"), &e.module),
        },
    };
    Operation { activity, target: Target::named("module", name.as_str()) }
}
