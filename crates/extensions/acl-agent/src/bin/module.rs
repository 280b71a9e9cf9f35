//! The module for access control lists on nodes, which a server starts.

fn main() -> std::process::ExitCode {
    charter_module_sdk::serve::<charter_acl_agent::AclModule>()
}
