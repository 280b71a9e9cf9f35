//! The program `charter-kubernetes`.

fn main() -> std::process::ExitCode {
    charter_kubernetes::command::main()
}
