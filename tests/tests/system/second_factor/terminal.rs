//! A run of `charter` that a test converses with, through pipes or on a terminal.

use charter_test_services::{Tool, installed};
use std::{process::Stdio, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt},
    process::{Child, Command},
};

const WAIT_MAX: Duration = Duration::from_secs(60);

pub(super) struct Conversation {
    child: Child,
    /// Where the program asks its questions.
    prompts: Box<dyn AsyncRead + Unpin + Send>,
    printed: String,
    /// How much of it earlier questions have matched.
    matched: usize,
}

/// A program that has ended.
#[derive(Debug)]
pub(super) struct Ended {
    pub(super) code: i32,
    /// What it printed on stderr, or on its terminal.
    pub(super) notes: String,
    pub(super) data: String,
}

impl Ended {
    #[track_caller]
    pub(super) fn with(self, code: i32, note: &str) -> Self {
        assert!(self.code == code && self.notes.contains(note), "{self:?}");
        self
    }
}

fn spawn(mut command: Command) -> Child {
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap()
}

impl Conversation {
    pub(super) fn through_pipes(command: std::process::Command) -> Self {
        let mut child = spawn(command.into());
        let prompts = Box::new(child.stderr.take().unwrap());
        Self { child, prompts, printed: String::new(), matched: 0 }
    }

    /// No argument may contain `'`.
    pub(super) fn on_terminal(command: &std::process::Command) -> Self {
        Tool::SCRIPT.require().unwrap();
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        let line: Vec<String> = words.map(|word| format!("'{}'", word.display())).collect();
        let mut script = Command::new(installed("script").unwrap());
        script
            .args(["--quiet", "--return", "--command", &line.join(" "), "/dev/null"])
            .env("SHELL", "/bin/sh");
        for (name, value) in command.get_envs() {
            match value {
                Some(value) => script.env(name, value),
                None => script.env_remove(name),
            };
        }
        let mut child = spawn(script);
        let prompts = Box::new(child.stdout.take().unwrap());
        Self { child, prompts, printed: String::new(), matched: 0 }
    }

    /// Waits for a text, and returns what was printed between the last one and this.
    pub(super) async fn until(&mut self, text: &str) -> String {
        loop {
            if let Some((before, _)) = self.printed[self.matched..].split_once(text) {
                self.matched += before.len() + text.len();
                return before.to_owned();
            }
            assert!(self.read().await, "no `{text}` in:\n{}", self.printed);
        }
    }

    pub(super) async fn answer(&mut self, question: &str, answer: &str) {
        self.until(question).await;
        self.write(&format!("{answer}\n")).await;
    }

    pub(super) async fn write(&mut self, text: &str) {
        self.child.stdin.as_mut().unwrap().write_all(text.as_bytes()).await.unwrap();
    }

    pub(super) async fn end(mut self) -> Ended {
        drop(self.child.stdin.take());
        while self.read().await {}
        let output = self.child.wait_with_output().await.unwrap();
        let data = String::from_utf8(output.stdout).unwrap();
        Ended { code: output.status.code().unwrap(), notes: self.printed, data }
    }

    /// Returns `false` at the end of the output.
    async fn read(&mut self) -> bool {
        let mut buffer = [0; 4096];
        let read = tokio::time::timeout(WAIT_MAX, self.prompts.read(&mut buffer)).await;
        let count = read.unwrap_or_else(|_| panic!("it waits after:\n{}", self.printed)).unwrap();
        self.printed.push_str(&String::from_utf8_lossy(&buffer[..count]));
        count > 0
    }
}
