//! Compares this build with 7371cec, on the rows that its benchmark had. The two take turns.
//!
//! Where a server is measured, the earlier benchmark measures both, so that they get the same requests. What runs in
//! the benchmark's own process is measured by the benchmark of each build.

mod figures;

use crate::{
    measure::{Spread, ratio},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use clap::ValueEnum;
use figures::{Figure, figures};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use tempfile::TempDir;

const SHARE_MIN: f64 = 0.9;

/// A part of the earlier benchmark.
struct Part {
    name: &'static str,
    measures_server: bool,
    /// How its rows about Charter begin. The others are about limits and peers.
    rows: &'static [&'static str],
}

const PARTS: [Part; 6] = [
    Part { name: "http", measures_server: true, rows: &["`POST /check"] },
    Part {
        name: "commands",
        measures_server: true,
        rows: &["one command at a time", "commands of 64 callers"],
    },
    Part { name: "start", measures_server: true, rows: &["from a snapshot", "by replay"] },
    Part { name: "replay", measures_server: false, rows: &["replay: "] },
    Part { name: "tables", measures_server: false, rows: &["all projections: "] },
    Part {
        name: "process",
        measures_server: false,
        rows: &[
            "decode",
            "apply",
            "snapshot save",
            "resident",
            "`Policy::check`",
            "the same in a batch",
            "`effective`",
            "`who_can`",
            "`allow",
            "IssueGrant",
            "CreateObject",
            "AddMember",
        ],
    },
];

/// A benchmark, which measures the program `charter` beside it, with a folder of its own.
struct Side {
    bench: PathBuf,
    folder: TempDir,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("Beside 7371cec at {}", world.name));
    let Some(programs) = &world.options.earlier else {
        report.paragraph("Not measured: `--earlier` names the folder of its programs.");
        return Ok(());
    };
    let earlier = Side { bench: programs.join("charter-bench"), folder: world.private_folder()? };
    let this = Side { bench: std::env::current_exe()?, folder: world.private_folder()? };
    let this_server = Side::mixed(world, &earlier.bench, &this.bench.with_file_name("charter"))?;
    report.head(&[
        "what",
        "7371cec, best turn",
        "this build, best turn",
        "times as fast or as small",
        "turn by turn",
    ]);
    let mut shares = Vec::new();
    for part in &PARTS {
        let ours = if part.measures_server { &this_server } else { &this };
        let mut turns = Vec::new();
        let turns_a_repeat = if part.measures_server { 1 } else { 2 };
        for _ in 0..usize::from(world.options.repeats) * turns_a_repeat {
            turns.push(Turn { earlier: earlier.measure(world, part)?, this: ours.measure(world, part)? });
        }
        shares.extend(compare(report, &turns));
    }
    report.paragraph("");
    let least = shares.into_iter().min_by(f64::total_cmp).context("no row was compared")?;
    let what = format!("the worst of the earlier rows at {}", world.name);
    report.at_least(&what, SHARE_MIN, "7371cec", Spread::of(vec![least]));
    Ok(())
}

struct Turn {
    earlier: Vec<Figure>,
    this: Vec<Figure>,
}

/// Adds a row for each figure of the earlier build, and returns the ratios of the best turns. Turns are seconds apart,
/// and other users of the machine only ever slow one down.
fn compare(report: &mut Report, turns: &[Turn]) -> Vec<f64> {
    let mut shares = Vec::new();
    for Figure { name, .. } in &turns[0].earlier {
        let is_it = |figure: &&Figure| figure.name == *name;
        let pairs: Vec<_> = turns
            .iter()
            .filter_map(|turn| turn.earlier.iter().find(is_it).zip(turn.this.iter().find(is_it)))
            .collect();
        let by_merit = |one: &&Figure, other: &&Figure| one.merit.total_cmp(&other.merit);
        let earlier = pairs.iter().map(|(earlier, _)| *earlier).max_by(by_merit);
        let this = pairs.iter().map(|(_, this)| *this).max_by(by_merit);
        let Some((earlier, this)) = earlier.zip(this) else {
            report.goal(name, "a figure of this build", "none", false);
            continue;
        };
        let share = this.merit / earlier.merit;
        let by_turn = Spread::of(pairs.iter().map(|(earlier, this)| this.merit / earlier.merit).collect());
        report.row(&[
            name.clone(),
            earlier.text.clone(),
            this.text.clone(),
            ratio(share),
            by_turn.text(ratio),
        ]);
        shares.push(share);
    }
    shares
}

impl Side {
    fn mixed(world: &World<'_>, bench: &Path, server: &Path) -> anyhow::Result<Self> {
        let folder = world.private_folder()?;
        let copy = folder.path().join("charter-bench");
        fs::copy(bench, &copy).with_context(|| format!("copy {}", bench.display()))?;
        std::os::unix::fs::symlink(server, folder.path().join("charter"))?;
        Ok(Self { bench: copy, folder })
    }

    fn measure(&self, world: &World<'_>, part: &Part) -> anyhow::Result<Vec<Figure>> {
        // In its first seconds a server checks its log, and one repeat would measure only those.
        let repeats = if part.measures_server { "3" } else { "1" };
        let mut command = Command::new(&self.bench);
        command.args(["--keep", "--sizes", &world.name, "--only", part.name, "--repeats", repeats]);
        command.args(["--seed", &world.options.seed.to_string(), "--folder"]).arg(self.folder.path());
        for database in world.options.databases.iter().filter_map(ValueEnum::to_possible_value) {
            command.args(["--database", database.get_name()]);
        }
        let output = command.output().with_context(|| format!("start {}", self.bench.display()))?;
        ensure!(output.status.success(), "{command:?} failed: {}", String::from_utf8_lossy(&output.stderr));
        figures(&fs::read_to_string(self.folder.path().join("report.md"))?, part.rows)
    }
}
