//! What the tests of the program share: a home for each test, a server process, and the result of a run.

use std::{
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};
use tempfile::TempDir;

/// How long a server may take until it listens.
const START_SECONDS_MAX: u64 = 60;
/// A password that satisfies every rule.
pub(crate) const PASSWORD: &str = "correct horse battery staple";

/// The exit code and the output of a run.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct RunResult {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl RunResult {
    /// Asserts the exit code and both outputs, with ids and times masked.
    #[track_caller]
    pub(crate) fn is(&self, code: i32, stdout: &str, stderr: &str) -> &Self {
        let got = (self.code, masked(&self.stdout), masked(&self.stderr));
        assert_eq!((got.0, got.1.as_str(), got.2.as_str()), (code, stdout, stderr), "{}", self.shown());
        self
    }

    /// Asserts that the run succeeded.
    #[track_caller]
    pub(crate) fn done(self) -> Self {
        assert_eq!(self.code, 0, "{}", self.shown());
        self
    }

    /// Asserts the exit code, and that stderr contains a text.
    #[track_caller]
    pub(crate) fn fails(&self, code: i32, message: &str) -> &Self {
        assert_eq!(self.code, code, "{}", self.shown());
        assert!(self.stderr.contains(message), "{}", self.shown());
        self
    }

    /// Parses stdout as JSON.
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {}", self.shown()))
    }

    fn shown(&self) -> String {
        format!("exit {}\n--- stdout\n{}--- stderr\n{}", self.code, self.stdout, self.stderr)
    }
}

/// Replaces every UUID by `<id>` and every time by `<time>`, with the same width if another column follows.
pub(crate) fn masked(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let found = id_at(rest).map(|n| ("<id>", n)).or_else(|| time_at(rest).map(|n| ("<time>", n)));
        let (head, tail) = rest.split_at(found.map_or(c.len_utf8(), |(_, taken)| taken));
        match found {
            Some((mask, taken)) if tail.starts_with("  ") => out.push_str(&format!("{mask:taken$}")),
            Some((mask, _)) => out.push_str(mask),
            None => out.push_str(head),
        }
        rest = tail;
    }
    out
}

fn id_at(text: &str) -> Option<usize> {
    let candidate = text.get(..36)?;
    let fits = |(at, c): (usize, char)| {
        if matches!(at, 8 | 13 | 18 | 23) { c == '-' } else { c.is_ascii_hexdigit() }
    };
    candidate.char_indices().all(fits).then_some(36)
}

fn time_at(text: &str) -> Option<usize> {
    let candidate = text.get(..20)?;
    let fits = |(at, c): (usize, char)| match at {
        4 | 7 => c == '-',
        10 => c == 'T',
        13 | 16 => c == ':',
        19 => c == 'Z' || c == '.',
        _ => c.is_ascii_digit(),
    };
    candidate.char_indices().all(fits).then(|| text.find('Z').map_or(20, |at| at + 1))
}

/// Returns the path of a program of this build.
pub(crate) fn program(name: &str) -> PathBuf {
    charter_test_services::require_program(name).unwrap();
    Path::new(env!("CARGO_BIN_EXE_charter")).with_file_name(name)
}

/// The home of one test: a context file and a data folder in a temporary folder.
pub(crate) struct Home {
    pub(crate) folder: TempDir,
    pub(crate) server: Option<String>,
}

impl Home {
    pub(crate) fn new() -> Self {
        Self { folder: tempfile::tempdir().unwrap(), server: None }
    }

    /// Creates a home whose context is this server.
    pub(crate) fn at(server: &Server) -> Self {
        Self { server: Some(server.url.clone()), ..Self::new() }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file and returns its path as text.
    pub(crate) fn file(&self, name: &str, text: &str) -> String {
        std::fs::write(self.path(name), text).unwrap();
        self.path(name).display().to_string()
    }

    /// The program with this home, and without any other configuration of this machine.
    pub(crate) fn command(&self) -> Command {
        self.command_of(Path::new(env!("CARGO_BIN_EXE_charter")))
    }

    pub(crate) fn command_of(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("CHARTER_") || name.to_string_lossy().starts_with("XDG_") {
                command.env_remove(name);
            }
        }
        command.env("HOME", self.folder.path()).env("NO_COLOR", "1").current_dir(self.folder.path());
        if let Some(server) = &self.server {
            command.env("CHARTER_SERVER", server);
        }
        command
    }

    /// Runs the program with arguments separated by spaces.
    pub(crate) fn run(&self, args: &str) -> RunResult {
        self.run_with(&args.split_whitespace().collect::<Vec<_>>(), "")
    }

    /// Runs the program with variables set.
    pub(crate) fn run_in(&self, variables: &[(&str, &str)], args: &str) -> RunResult {
        finish(self.command().envs(variables.iter().copied()).args(args.split_whitespace()), "")
    }

    /// Runs the program with a text on stdin.
    pub(crate) fn run_with(&self, args: &[&str], stdin: &str) -> RunResult {
        finish(self.command().args(args), stdin)
    }
}

/// The choice that backups outside the data folder need.
pub(crate) const UNENCRYPTED: (&str, &str) = ("CHARTER_WRAPPING_KEY_FILE", "none");

/// Runs a command to its end.
pub(crate) fn finish(command: &mut Command, stdin: &str) -> RunResult {
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // The program may end without reading stdin.
    drop(child.stdin.take().unwrap().write_all(stdin.as_bytes()));
    let output = child.wait_with_output().unwrap();
    RunResult {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

/// A server process on a free loopback port; killed when dropped.
pub(crate) struct Server {
    child: Child,
    pub(crate) url: String,
    pub(crate) code: Option<String>,
    pub(crate) banner: String,
}

impl Server {
    /// Starts a server on a data folder, and waits until it listens.
    pub(crate) fn start(data: &Path) -> Self {
        Self::start_with(data, &[])
    }

    /// Starts a server with variables set.
    pub(crate) fn start_with(data: &Path, variables: &[(&str, &str)]) -> Self {
        let home = Home::new();
        let mut child = home
            .command()
            .args(["serve", "--listen", "127.0.0.1:0", "--log", "warn", "--data"])
            .arg(data)
            // A scheduled backup would append an event at a moment that a test can't foresee.
            .env("CHARTER_BACKUP_EVERY", "none")
            .envs(variables.iter().copied())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::inherit())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let mut banner = String::new();
        let deadline = Instant::now() + Duration::from_secs(START_SECONDS_MAX);
        let url = loop {
            assert!(Instant::now() < deadline, "the server does not listen: {banner}");
            let line = lines.next().unwrap_or_else(|| panic!("the server ended: {banner}")).unwrap();
            banner.push_str(&line);
            banner.push('\n');
            if let Some(url) = line.trim().strip_prefix("listening on") {
                break url.trim().to_owned();
            }
        };
        let code =
            banner.lines().find_map(|l| l.trim().strip_prefix("setup code:")).map(|c| c.trim().to_owned());
        Self { child, url, code, banner }
    }

    /// Creates the first administrator of this server, and returns their home.
    pub(crate) fn set_up(&self) -> Home {
        let home = Home::at(self);
        let code = self.code.as_deref().unwrap();
        home.run_with(&["setup", "--code", code, "--username", "ada", "--password-stdin"], PASSWORD).done();
        home
    }

    /// Sends the signal, and returns the exit code.
    pub(crate) fn stop(mut self, signal: &str) -> i32 {
        charter_test_services::signal(self.child.id(), signal.trim_start_matches('-')).unwrap();
        self.child.wait().unwrap().code().unwrap_or(-1)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
