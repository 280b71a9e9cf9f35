//! The Minetest runtime, which an agent starts.

fn main() -> std::process::ExitCode {
    charter_module_sdk::serve_runtime::<charter_minetest::MinetestRuntime>()
}
