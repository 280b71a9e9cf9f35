//! Modules: their installation, where they run, what they did, and the steps of their uninstallation.

use crate::{DisplayName, Hash, Namespace, PermissionKey, Scope, registry::payload};
use uuid::Uuid;

payload! {
    /// One version of a module's program.
    ModuleRelease {
        /// The name that people read.
        title: DisplayName,
        /// The version, as the module states it.
        version: DisplayName,
        /// The absolute path that the program was installed from.
        path: String,
        /// SHA-256 of the program. No other bytes are run.
        digest: Hash,
        /// Whether only a server that has the module's data folder may take the module over.
        needs_data_folder: bool,
    }
}

payload! {
    /// The server that runs a module, or holds the connection of an agent.
    ModuleHost {
        /// The server's id. Each start has a new one.
        server: Uuid,
        /// Where the other servers reach it; null if the store allows only one server.
        address: Option<String>,
    }
}

payload! {
    /// A module was installed, and owns the namespace of its name from now on.
    ModuleInstalled {
        /// The module.
        module: Namespace,
        /// Its program.
        release: ModuleRelease,
    }
}

payload! {
    /// A module's program was replaced.
    ModuleUpgraded {
        /// The module.
        module: Namespace,
        /// The new program.
        release: ModuleRelease,
    }
}

payload! {
    /// A server took on a module. No other server runs it until the next such event.
    ModuleAssigned {
        /// The module.
        module: Namespace,
        /// The server.
        host: ModuleHost,
    }
}

payload! {
    /// A module has started, and takes requests.
    ModuleConnected {
        /// The module.
        module: Namespace,
    }
}

payload! {
    /// A module has stopped, or could not start.
    ModuleDisconnected {
        /// The module.
        module: Namespace,
        /// Why, for people.
        cause: String,
    }
}

payload! {
    /// A module did something, for the user who is the actor or on its own initiative. It changes no permission.
    ModuleActed {
        /// The module.
        module: Namespace,
        /// The permission that covers the action.
        permission: PermissionKey,
        /// What it acted on.
        scope: Scope,
        /// What it did, such as `restarted`.
        action: DisplayName,
    }
}

payload! {
    /// An administrator confirmed the uninstallation of a module. It takes no more requests.
    ModuleUninstallRequested {
        /// The module.
        module: Namespace,
        /// Whether the module is not asked, and its own data stays.
        force: bool,
    }
}

payload! {
    /// A module objected to its uninstallation. It stays installed.
    ModuleUninstallRefused {
        /// The module.
        module: Namespace,
        /// Why, for people.
        cause: String,
    }
}

payload! {
    /// An administrator gave up an unfinished uninstallation. What was deleted stays deleted.
    ModuleUninstallAbandoned {
        /// The module.
        module: Namespace,
    }
}

payload! {
    /// A module confirmed that its own data is gone.
    ModuleDataDeleted {
        /// The module.
        module: Namespace,
    }
}

payload! {
    /// A module is gone. Earlier events removed its objects and keys, and their places in grants and roles.
    ModuleUninstalled {
        /// The module.
        module: Namespace,
    }
}
