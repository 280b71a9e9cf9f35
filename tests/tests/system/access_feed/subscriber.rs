//! Runs the guide's subscriber, and collects what it reports.

use anyhow::{Context, ensure};
use charter_test_services::{Tool, installed};
use charter_tests::{AccessIndex, Background, RowIds};
use std::{
    io::{BufRead, BufReader},
    path::PathBuf,
    process::{Command, Stdio},
    sync::mpsc,
    time::{Duration, Instant},
};

const PROGRAM: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/examples/subscriber.py");
/// For so long, a subscriber may be wrong without saying that it is not current.
const WRONG_FOR_MAX: Duration = Duration::from_secs(15);

struct Line {
    at: Instant,
    text: String,
}

pub(super) struct Subscriber {
    process: Background,
    lines: mpsc::Receiver<Line>,
    /// The rows that the subscriber holds to be current, or `None` while it does not claim that.
    pub(super) current: Option<RowIds>,
    /// When the subscriber first reported those rows.
    claimed_at: Instant,
    /// Whether the reader over HTTP has ever had the rows of the previous claim.
    knew_previous_claim: bool,
    pub(super) confirmations: usize,
    /// The lines that said that the subscriber is not current.
    pub(super) alarms: Vec<String>,
}

impl Subscriber {
    pub(super) fn start(subject: &str, urls: &[String]) -> anyhow::Result<Self> {
        Tool::API_CLIENTS.require()?;
        let named = std::env::var_os("CHARTER_TEST_PYTHON").map(PathBuf::from);
        let python = named.map_or_else(|| installed("python-with-clients"), Ok)?;
        let mut command = Command::new(python);
        let mut process = command.args(["-B", PROGRAM, subject]).args(urls).stdout(Stdio::piped()).spawn()?;
        let stdout = BufReader::new(process.stdout.take().context("no stdout")?);
        let (sender, lines) = mpsc::channel();
        std::thread::spawn(move || {
            stdout
                .lines()
                .map_while(Result::ok)
                .try_for_each(|text| sender.send(Line { at: Instant::now(), text }))
        });
        Ok(Self {
            process: Background(process),
            lines,
            current: None,
            claimed_at: Instant::now(),
            knew_previous_claim: true,
            confirmations: 0,
            alarms: Vec::new(),
        })
    }

    /// Reads the new reports. Each claim stands until the next report, and must be recent enough until then.
    pub(super) fn require_truthful(&mut self, truth: &AccessIndex) -> anyhow::Result<()> {
        ensure!(self.process.0.try_wait()?.is_none(), "the subscriber has ended");
        while let Ok(line) = self.lines.try_recv() {
            self.require_recent(truth, line.at)?;
            let claim = line.text.strip_prefix("current: ").map(serde_json::from_str).transpose()?;
            if claim != self.current {
                self.knew_previous_claim = self.current.as_ref().is_none_or(|rows| truth.ever_had(rows));
                self.claimed_at = line.at;
                self.current = claim;
                self.print_unknown_claim(truth);
            }
            match self.current {
                Some(_) => self.confirmations += 1,
                None => self.alarms.push(line.text),
            }
        }
        self.require_recent(truth, Instant::now())
    }

    fn print_unknown_claim(&self, truth: &AccessIndex) {
        let Some(rows) = self.current.as_ref().filter(|rows| !truth.ever_had(rows)) else { return };
        let difference: Vec<_> = rows.symmetric_difference(&truth.rows).collect();
        println!("The reader over HTTP has not had the subscriber's rows. They now differ in {difference:?}");
    }

    /// Two readers can get the end of a grant and a simultaneous command in different orders. So the subscriber may
    /// claim rows that `truth` never had, but not twice in a row. A lost change would spoil every later claim.
    fn require_recent(&self, truth: &AccessIndex, at: Instant) -> anyhow::Result<()> {
        let Some(rows) = &self.current else { return Ok(()) };
        let since = at - WRONG_FOR_MAX;
        if truth.ever_had(rows) {
            ensure!(truth.had_since(rows, since), "the subscriber trusts outdated rows: {rows:?}");
        } else {
            let has_timed_grants = truth.rows_by_cause.contains_key("time");
            let is_passing = self.knew_previous_claim && self.claimed_at >= since;
            ensure!(has_timed_grants && is_passing, "the subscriber trusts wrong rows: {rows:?}");
        }
        Ok(())
    }
}

#[test]
fn guide_shows_the_whole_subscriber_which_stays_short() {
    let program = std::fs::read_to_string(PROGRAM).unwrap();
    assert!(include_str!("../../../../docs/integrate/feed-on-nats.md").contains(&program));
    assert!(program.lines().count() <= 43);
}
