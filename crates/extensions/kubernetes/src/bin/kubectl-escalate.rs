//! The program that `kubectl escalate` runs.

fn main() -> std::process::ExitCode {
    charter_kubernetes::plugin::main()
}
