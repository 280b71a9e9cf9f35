//! The runtime for access control lists, which an agent starts.

fn main() -> std::process::ExitCode {
    charter_module_sdk::serve_runtime::<charter_acl_agent::AclRuntime>()
}
