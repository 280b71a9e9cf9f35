//! The error codes of modules and nodes, together with those that all routes share.

use charter_module_protocol::Problem;

pub(crate) use charter_http_core::codes::*;

error_codes! {
    pub(crate) CODES under "Modules and nodes";

    /// A module tried to act for a caller after it had answered the caller's request.
    INVALID_DELEGATION 403 "invalid_delegation";
    /// This server runs no modules.
    MODULES_DISABLED 409 "modules_disabled";
    /// Several objects of a module have this name. Use an id.
    AMBIGUOUS_NAME 409 "ambiguous_name";
    /// The node was removed.
    NODE_REMOVED 410 "node_removed";
    /// The program is not a module that can be installed.
    INVALID_MODULE 422 "invalid_module";
    /// The module gave no valid answer. It may have acted.
    MODULE_FAILED 502 "module_failed";
    /// The node gave no valid answer. It may have acted.
    NODE_FAILED 502 "node_failed";
    /// The module is not running.
    MODULE_UNAVAILABLE 503 "module_unavailable";
    /// The node is not connected, or can't take the request now.
    NODE_UNAVAILABLE 503 "node_unavailable";
}

// Modules are separate programs, which send their codes as text. The server passes these codes on.
error_codes! {
    pub(crate) CODES_OF_SHIPPED_MODULES under "Modules and nodes";

    /// A [Minetest](../modules/minetest.md#quotas) user or host is at a limit.
    QUOTA_EXCEEDED 409 "quota_exceeded";
    /// The Minetest host has too little free space.
    NO_SPACE 409 "no_space";
    /// The Minetest host has no free port for another game.
    NO_PORT 409 "no_port";
    /// The node does not offer this action for Minetest.
    NOT_SUPPORTED 409 "not_supported";
    /// Minetest's `host.toml` is invalid.
    INVALID_SETTINGS 500 "invalid_settings";
    /// The Minetest game failed.
    GAME_FAILED 502 "game_failed";
    /// The node is busy with other requests about access files.
    NODE_BUSY 503 "node_busy";
}

/// Returns a refusal in the form that a module receives.
pub(crate) fn problem(code: impl Into<ErrorCode>, detail: impl Into<String>) -> Problem {
    let code = code.into();
    Problem::new(code.status(), code.name(), detail)
}
