//! The report: measurements, the machine, and the goals. Must not know how values were measured.

use crate::measure::{Spread, ratio};
use std::{fmt::Write, path::Path, process::Command};

/// One line of the report's table of goals.
#[derive(Debug, Clone)]
pub(crate) struct Goal {
    pub(crate) what: String,
    pub(crate) goal: String,
    pub(crate) measured: String,
    pub(crate) met: bool,
}

/// The text and the goals of the report.
#[derive(Debug, Default)]
pub(crate) struct Report {
    sections: String,
    /// How many bytes of the sections were printed.
    printed_bytes: usize,
    goals: Vec<Goal>,
}

impl Report {
    pub(crate) fn section(&mut self, title: &str) {
        let _ = write!(self.sections, "\n## {title}\n\n");
    }

    /// Adds a paragraph.
    pub(crate) fn paragraph(&mut self, text: &str) {
        let _ = write!(self.sections, "{text}\n\n");
    }

    /// Adds the head of a table.
    pub(crate) fn head(&mut self, columns: &[&str]) {
        let _ = writeln!(self.sections, "| {} |", columns.join(" | "));
        let _ = writeln!(self.sections, "|{}", "---|".repeat(columns.len()));
    }

    /// Adds a row of a table.
    pub(crate) fn row(&mut self, cells: &[String]) {
        let _ = writeln!(self.sections, "| {} |", cells.join(" | "));
    }

    /// Adds a goal, and whether it is met.
    pub(crate) fn goal(&mut self, what: &str, goal: &str, measured: &str, met: bool) {
        self.goals.push(Goal {
            what: what.to_owned(),
            goal: goal.to_owned(),
            measured: measured.to_owned(),
            met,
        });
    }

    /// Adds the goal that the median of a ratio to a limit is at least `min`.
    pub(crate) fn at_least(&mut self, what: &str, min: f64, limit: &str, share: Spread) {
        self.goal(what, &format!("≥ {min} × {limit}"), &share.text(ratio), share.median >= min);
    }

    /// Adds the goal that the median of a ratio to a limit is at most `max`.
    pub(crate) fn at_most(&mut self, what: &str, max: f64, limit: &str, share: Spread) {
        self.goal(what, &format!("≤ {max} × {limit}"), &share.text(ratio), share.median <= max);
    }

    /// Prints what was added since the last call, so that a long run shows each part when it ends.
    pub(crate) fn print_new_sections(&mut self) {
        let (_, new) = self.sections.split_at(self.printed_bytes);
        print!("{new}");
        self.printed_bytes = self.sections.len();
    }

    /// Returns the table of goals.
    pub(crate) fn goals(&self) -> String {
        let mut text = "\n## Goals\n\n".to_owned();
        text.push_str("| what | goal | measured | |\n|---|---|---|---|\n");
        for Goal { what, goal, measured, met } in &self.goals {
            let met = if *met { "met" } else { "**not met**" };
            let _ = writeln!(text, "| {what} | {goal} | {measured} | {met} |");
        }
        text
    }

    /// Writes the report to a file.
    pub(crate) fn write(&self, path: &Path) -> anyhow::Result<()> {
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder)?;
        }
        Ok(std::fs::write(path, format!("# Benchmark\n\n{}{}{}", machine(), self.sections, self.goals()))?)
    }
}

fn machine() -> String {
    let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
    let cpus = read("/proc/cpuinfo");
    let model =
        cpus.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':')).map(|(_, name)| name);
    let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    let memory = read("/proc/meminfo");
    let memory =
        memory.lines().next().and_then(|line| line.split_whitespace().nth(1)).and_then(|kb| kb.parse().ok());
    let memory_gib = memory.map_or(0.0, |kb: f64| kb / 1024.0 / 1024.0);
    let load = read("/proc/loadavg");
    format!(
        "- machine: {}, {cores} cores, {memory_gib:.0} GiB, load at the end {}\n- {}\n\
         - charter {}, cedar-policy 4.14, casbin 2.20; figures are the median [least–greatest] of their repeats\n",
        model.unwrap_or("unknown").trim(),
        load.split(' ').next().unwrap_or("?"),
        output_of(Command::new("rustc").arg("-V")),
        env!("CARGO_PKG_VERSION"),
    )
}

fn output_of(command: &mut Command) -> String {
    let output = command.output().map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned());
    output.unwrap_or_else(|_| "rustc unknown".to_owned())
}
