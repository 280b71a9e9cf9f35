//! The benchmark: measures Charter beside its limits and its peers, with the same questions in the same run.
//!
//! Not part of the product: no crate depends on it. First it checks that all engines give the same decisions, also with
//! conflicting grants, because measurements of an engine with other decisions are meaningless. It writes a report and
//! changes nothing.

#![expect(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a wrong index should stop the benchmark, which prints its results"
)]
#![cfg_attr(not(feature = "peers"), allow(dead_code, reason = "the measurements beside the peers use it"))]

mod appends;
mod backups;
mod baseline;
mod charter;
mod child;
mod facts;
#[cfg(feature = "peers")]
mod in_process;
mod logs;
mod measure;
mod peers;
mod periods;
mod questions;
mod remains;
mod replay;
mod report;
mod served;
mod stream;
mod tables;
mod world;

use charter_allocator as _;
use charter_testkit::workload::Size;
use clap::{Parser, Subcommand, ValueEnum};
use report::Report;
use std::{path::PathBuf, time::Instant};
use world::{Options, World};

/// Measure Charter against its goals and its peers.
#[derive(Parser)]
struct Cli {
    /// Sizes of RBAC-W: S, M, L, XL
    #[arg(long, value_delimiter = ',', default_value = "S,M")]
    sizes: Vec<String>,
    /// Measure only these parts, at every size
    #[arg(long, value_delimiter = ',')]
    only: Vec<Part>,
    #[command(flatten)]
    options: Options,
    #[command(subcommand)]
    child: Option<Child>,
}

/// What is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Checks over HTTP, beside bare axum and Cerbos
    Http,
    /// An application's documents with default settings, beside OpenFGA and SpiceDB; at L beside size M
    Documents,
    /// Checks over HTTP that are recorded, beside those that are not
    DecisionLog,
    /// Recorded checks while the decision log is full, and while its database is locked
    FullDecisionLog,
    /// Commands over HTTP on SQLite, beside bare axum that commits a row
    Commands,
    /// The same on PostgreSQL: with one server, with three, and with a server in another region
    Servers,
    /// What bounds commands: the writer alone, and the tables alone
    Writer,
    /// How soon a revocation reaches other servers and followers under load; at the first size only
    Revocations,
    /// The feed of the changes of access: its delays, a million rows, and checks beside 50 consumers
    Feed,
    /// Adding a member to a group with many grants; at the first size only
    Members,
    /// An application with 10,000 customers, and comparisons with its database; at the first size only
    Customers,
    /// `charter application sync` on PostgreSQL, with 10,000 customers; at the first size only
    Sync,
    /// Other requests while two users send their costliest ones; at the first size only
    Hostile,
    /// Later pages of a long list of allowed objects; at the first size only
    Pages,
    /// Searching objects by name, beside reading a page
    Search,
    /// Questions and diffs about the past, beside a replay
    Past,
    /// Periods of access, beside a replay
    Periods,
    /// Mirroring an application's objects over HTTP; at the first size only
    Mirror,
    /// Replaying the log
    Replay,
    /// Building the tables of the projections
    Tables,
    /// The start of a server
    Start,
    /// The same live state after a short and a long history; at the first size only
    Aging,
    /// The bytes that remain of each kind of dead item; at the first size only
    Remains,
    /// Segments of the log after a short and a long history; at the first size only
    Backups,
    /// Who gains and loses by a change, at each size and in the company of the demo
    Summaries,
    /// The map of access, at each size and in the company of the demo
    Map,
    /// A sorted page of 100,000 documents in each database, with its filter; at the first size only
    Lists,
    /// Checks, lists and commands in one process, beside Cedar and Casbin
    Process,
    /// Appends to each database, beside plain inserts; at the first size only
    Appends,
    /// Publishing and reading the stream, beside plain messages; at the first size only
    Stream,
}

impl Part {
    const fn is_for_first_size_only(self) -> bool {
        matches!(
            self,
            Self::Lists
                | Self::Mirror
                | Self::Appends
                | Self::Stream
                | Self::Revocations
                | Self::Members
                | Self::Customers
                | Self::Sync
                | Self::Hostile
                | Self::Pages
                | Self::Aging
                | Self::Backups
                | Self::Remains
        )
    }
}

/// Runs in a process of its own.
#[derive(Subcommand)]
enum Child {
    /// Load a snapshot and print the bytes the process occupies
    #[command(hide = true)]
    Resident { snapshot: PathBuf },
    /// Load a snapshot and ask the questions of a file so many times over
    #[command(hide = true)]
    Checks { snapshot: PathBuf, questions: PathBuf, rounds: usize },
    /// Let items of one kind come and go, and print the bytes that remain of each
    #[command(hide = true)]
    Remains { kind: usize },
    /// Send the requests of a file, and print their rate and latency
    #[command(hide = true)]
    Load(served::load::Plan),
    /// Replay a log or read periods from it, and print the time and the memory
    #[command(hide = true)]
    Periods(periods::Plan),
    /// Answer checks without deciding anything, and from a snapshot
    #[command(hide = true)]
    Bare { port: u16, snapshot: PathBuf },
    /// Commit one row for each command without deciding anything
    #[command(hide = true)]
    BareCommands { port: u16, file: PathBuf },
    /// Do the same in PostgreSQL
    #[command(hide = true)]
    BarePostgres { port: u16, url: String },
}

impl Cli {
    /// Returns the parts for a size. The largest sizes leave out what shows nothing new there and takes long.
    fn parts(&self, size: Size) -> &[Part] {
        match size {
            _ if !self.only.is_empty() => &self.only,
            Size::Xs | Size::S | Size::M => Part::value_variants(),
            Size::L => &[
                Part::Documents,
                Part::Search,
                Part::Past,
                Part::Start,
                Part::Summaries,
                Part::Map,
                Part::Process,
            ],
            Size::Xl => &[Part::Start],
        }
    }
}

fn main() -> anyhow::Result<()> {
    let cli = Cli::parse();
    match &cli.child {
        Some(Child::Resident { snapshot }) => println!("{}", child::resident(snapshot)?),
        Some(Child::Checks { snapshot, questions, rounds }) => {
            println!("{}", child::checks(snapshot, questions, *rounds)?);
        }
        Some(Child::Remains { kind }) => println!("{}", serde_json::to_string(&remains::measure(*kind)?)?),
        Some(Child::Load(plan)) => println!("{}", serde_json::to_string(&served::load::send(plan)?)?),
        Some(Child::Bare { port, snapshot }) => served::bare_decisions::serve(*port, snapshot)?,
        Some(Child::BareCommands { port, file }) => served::bare_commands::serve(*port, file)?,
        Some(Child::BarePostgres { port, url }) => served::bare_commands::serve_on_postgres(*port, url)?,
        Some(Child::Periods(plan)) => println!("{}", serde_json::to_string(&periods::measure(plan)?)?),
        None => bench(&cli)?,
    }
    Ok(())
}

fn bench(cli: &Cli) -> anyhow::Result<()> {
    let options = &cli.options;
    let worlds: Vec<World<'_>> =
        cli.sizes.iter().map(|name| World::new(name, options)).collect::<anyhow::Result<_>>()?;
    let started = Instant::now();
    let mut report = Report::default();
    #[cfg(feature = "peers")]
    compare_engines(cli, &mut report)?;
    let path = options.folder.join("report.md");
    #[cfg(feature = "peers")]
    let mut commands = Vec::new();
    for (index, world) in worlds.iter().enumerate() {
        let is_first = index == 0;
        world.clear()?;
        for part in cli.parts(world.size) {
            if part.is_for_first_size_only() && !is_first {
                continue;
            }
            println!("{:.0} s: {part:?} at {}", started.elapsed().as_secs_f64(), world.name);
            match part {
                Part::Http => served::checks::run(&mut report, world)?,
                Part::Documents => served::documents::run(&mut report, world)?,
                Part::DecisionLog => served::decision_log::run(&mut report, world)?,
                Part::Commands => served::commands::run(&mut report, world)?,
                Part::Servers => served::commands::run_on_postgres(&mut report, world)?,
                Part::Writer => served::writer_alone::run(&mut report, world)?,
                Part::FullDecisionLog => served::decision_log::run_when_full(&mut report, world)?,
                Part::Revocations => served::revocations::run(&mut report, world)?,
                Part::Feed => served::feed::run(&mut report, world)?,
                Part::Customers => served::customers::run(&mut report, world)?,
                Part::Sync => served::sync::run(&mut report, world)?,
                Part::Members => served::members::run(&mut report, world)?,
                Part::Hostile => served::hostile::run(&mut report, world)?,
                Part::Pages => served::pages::run(&mut report, world)?,
                Part::Search => served::search::run(&mut report, world)?,
                Part::Past => served::past::run(&mut report, world)?,
                Part::Periods => periods::run(&mut report, world)?,
                Part::Mirror => served::mirror::run(&mut report, world)?,
                Part::Replay => replay::run(&mut report, world)?,
                Part::Tables => tables::run(&mut report, world)?,
                Part::Start => served::start::run(&mut report, world)?,
                Part::Aging => served::aging::run(&mut report, world)?,
                Part::Remains => remains::run(&mut report)?,
                Part::Summaries => served::summaries::run(&mut report, world)?,
                Part::Backups => backups::run(&mut report, world)?,
                Part::Map => served::map::run(&mut report, world)?,
                Part::Lists => served::lists::run(&mut report, world)?,
                Part::Appends => appends::run(&mut report, world)?,
                Part::Stream => stream::run(&mut report, options)?,
                #[cfg(not(feature = "peers"))]
                Part::Process => report.paragraph("Calls in one process need the feature `peers`."),
                #[cfg(feature = "peers")]
                Part::Process => {
                    let folder = &world.folder;
                    let name = &world.name;
                    commands.push((
                        name,
                        in_process::size::run(&mut report, folder, name, world.size, options.seed)?,
                    ));
                }
            }
            // A part that fails must not cost the figures of those before it.
            report.write(&path)?;
            report.print_new_sections();
        }
        world.clear()?;
    }
    bench_company(cli, &worlds, &mut report)?;
    #[cfg(feature = "peers")]
    in_process::growth(&mut report, &commands);
    finish_report(&mut report, &path, started)
}

/// Reports whether Charter and its peers give the same answers. A run of chosen parts leaves this out.
#[cfg(feature = "peers")]
fn compare_engines(cli: &Cli, report: &mut Report) -> anyhow::Result<()> {
    if cli.only.is_empty() {
        println!("X: do all engines agree?");
        in_process::conflict(report, &cli.options)?;
    }
    Ok(())
}

fn finish_report(report: &mut Report, path: &std::path::Path, started: Instant) -> anyhow::Result<()> {
    report.write(path)?;
    report.print_new_sections();
    println!("{}", report.goals());
    println!("Measured in {:.0} s, and written to {}.", started.elapsed().as_secs_f64(), path.display());
    Ok(())
}

/// The company of the demo has only one size, so each of its parts is measured once.
fn bench_company(cli: &Cli, worlds: &[World<'_>], report: &mut Report) -> anyhow::Result<()> {
    if let Some(world) = worlds.iter().find(|world| cli.parts(world.size).contains(&Part::Summaries)) {
        served::summaries::run_on_company(report, world)?;
    }
    if let Some(world) = worlds.iter().find(|world| cli.parts(world.size).contains(&Part::Map)) {
        served::map::run_on_company(report, world)?;
    }
    Ok(())
}
