//! What both programs share: their start, their output and their end.

use std::{
    io::{self, Write},
    process::ExitCode,
};

/// Runs a program to its end, and reports its error.
pub(crate) fn run(program: impl Future<Output = anyhow::Result<()>>) -> ExitCode {
    // The whole program uses one TLS provider. None can be installed this early.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime.map_err(Into::into).and_then(|runtime| runtime.block_on(program)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            charter_daemon::print_last_lines(printable(&format!("error: {}", describe(&error))));
            ExitCode::FAILURE
        }
    }
}

/// Returns an error and its causes on one line. Of the API server's refusal, only its message is of use.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let mut parts: Vec<String> = Vec::new();
    for cause in error.chain() {
        if let Some(kube::Error::Api(status)) = cause.downcast_ref() {
            parts.push(status.message.clone());
            break;
        }
        let text = cause.to_string();
        if !parts.last().is_some_and(|last| last.contains(&text)) {
            parts.push(text);
        }
    }
    parts.join(": ")
}

/// If the reader of stdout has left, as `head` does, the program goes on, so that its exit code stays true.
pub(crate) fn print(line: &str) -> anyhow::Result<()> {
    match writeln!(io::stdout(), "{}", printable(line)) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => Ok(written?),
    }
}

pub(crate) fn warn(line: &str) {
    // There is no other place to report that stderr is closed.
    drop(writeln!(io::stderr(), "{}", printable(line)));
}

/// Annotations and messages come from other users, and must not control the terminal.
fn printable(text: &str) -> String {
    text.replace(|char: char| char.is_control() && char != '\n', " ")
}
