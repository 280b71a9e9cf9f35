//! The entries of events of modules. Each has a `summary`: one sentence for people.

use super::entry::Entry;
use charter_events::{ModuleActed, ModuleEvent, ModuleRelease, Namespace, Scope};

impl Entry<'_> {
    pub(super) fn module_event(self, event: ModuleEvent<'_>) -> Self {
        match event {
            ModuleEvent::Installed(e) => self.release(&e.module, &e.release, "was installed in"),
            ModuleEvent::Upgraded(e) => self.release(&e.module, &e.release, "was upgraded to"),
            ModuleEvent::Assigned(e) => self
                .new_value("server", e.host.server.to_string())
                .module(&e.module, "was assigned to a server"),
            ModuleEvent::Connected(e) => self.module(&e.module, "started"),
            ModuleEvent::Disconnected(e) => self.module(&e.module, &format!("stopped: {}", e.cause)),
            ModuleEvent::Acted(e) => self.module_acted(e),
            ModuleEvent::UninstallRequested(e) if e.force => {
                self.module(&e.module, "is to be uninstalled by force")
            }
            ModuleEvent::UninstallRequested(e) => self.module(&e.module, "is to be uninstalled"),
            ModuleEvent::UninstallRefused(e) => self.module(&e.module, &format!("objected: {}", e.cause)),
            ModuleEvent::UninstallAbandoned(e) => self.module(&e.module, "stays installed"),
            ModuleEvent::DataDeleted(e) => self.module(&e.module, "deleted its data"),
            ModuleEvent::Uninstalled(e) => self.module(&e.module, "was uninstalled"),
        }
    }

    fn release(self, module: &Namespace, release: &ModuleRelease, what: &str) -> Self {
        self.new_value("version", release.version.as_str())
            .new_value("path", release.path.as_str())
            .new_value("digest", release.digest.to_string())
            .summary(module, release.title.as_str(), &format!("{what} version {}", release.version))
    }

    fn module_acted(self, e: &ModuleActed) -> Self {
        let mut what = e.action.to_string();
        if let Scope::Object(id) = e.scope
            && let Some(object) = self.before.object(id)
        {
            // The sentence names the module already: a `minetest-server` is a "server" in it.
            let kind = object.object_type.as_str();
            let short = kind.strip_prefix(e.module.as_str()).and_then(|rest| rest.strip_prefix(['-', '_']));
            what = format!("{what} {} {}", short.unwrap_or(kind), object.name);
        }
        self.scope(e.scope)
            .new_value("action", e.action.as_str())
            .new_value("permission", e.permission.as_str())
            .search_term(e.permission.as_str())
            .module(&e.module, &what)
    }

    fn module(self, name: &Namespace, what: &str) -> Self {
        let title =
            self.before.module(name.as_str()).map_or(name.as_str(), |module| module.release.title.as_str());
        self.summary(name, title, what)
    }

    fn summary(self, name: &Namespace, title: &str, what: &str) -> Self {
        let summary = format!("the {title} module {what}");
        self.new_value("module", name.as_str())
            .search_term(name.as_str())
            .search_term(&summary)
            .new_value("summary", summary)
    }
}
