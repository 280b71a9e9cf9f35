//! The Minetest module, which a server starts.

fn main() -> std::process::ExitCode {
    charter_module_sdk::serve::<charter_minetest::MinetestModule>()
}
