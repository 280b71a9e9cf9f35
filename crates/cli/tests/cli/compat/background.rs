//! Programs that run beside a server, such as an agent or an actor node.

use crate::support::{Home, program};
use std::{
    process::{Child, Stdio},
    time::{Duration, Instant},
};

/// How long an agent or a node may take to show up.
const WAIT_MAX: Duration = Duration::from_secs(120);

/// A process that is killed when this is dropped.
pub(super) struct Background(Child);

impl Background {
    pub(super) fn start(home: &Home, name: &str, arguments: &str) -> Self {
        let mut command = home.command_of(&program(name));
        Self(command.args(arguments.split(' ')).stdin(Stdio::null()).spawn().unwrap())
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        // This fails if the process has exited already.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

pub(super) fn until_printed(home: &Home, arguments: &str, text: &str) {
    let deadline = Instant::now() + WAIT_MAX;
    while !home.run(arguments).done().stdout.contains(text) {
        assert!(Instant::now() < deadline, "`charter {arguments}` does not print `{text}`");
        std::thread::sleep(Duration::from_millis(200));
    }
}
