//! Measures an actor node against its goals, and prints a table. `make bench` runs it.

mod client;
mod distance;

use anyhow::{Context, Result, ensure};
use charter_deploy_bucket::{App, Bucket, Deploy, Values, read_component};
use charter_test_services::{S3, free_port};
use clap::Parser;
use client::Client;
use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    process::{Child, Command},
    thread,
    time::{Duration, Instant},
};

const APP: &str = "bench/actors";
const REPEATS: usize = 3;
const LOAD_TIME: Duration = Duration::from_millis(1_500);
const START_TIME_MAX: Duration = Duration::from_secs(600);
const DISTANCE: Duration = Duration::from_millis(10);
const CLIENTS: usize = 32;
const GAIN_MIN: f64 = 5.0;
const RESTART_SECONDS_MAX: f64 = 2.0;

/// Measures an actor node
#[derive(Parser)]
struct Args {
    /// The program charter-actors
    #[arg(long)]
    node: PathBuf,
    /// The example counter, to measure writes
    #[arg(long)]
    counter: Option<PathBuf>,
    /// The example in Python, to measure starts
    #[arg(long)]
    room: Option<PathBuf>,
}

/// A component that is deployed, and the folder of the node that runs it.
struct Site {
    folder: tempfile::TempDir,
    bucket: String,
    credentials: Vec<(String, String)>,
}

/// It is killed on drop.
struct Node {
    process: Child,
    port: u16,
    seconds_to_ready: f64,
}

impl Drop for Node {
    fn drop(&mut self) {
        // This fails only if it has ended already.
        drop(self.process.kill().and_then(|()| self.process.wait()));
    }
}

impl Site {
    fn deploy(component: &Path, s3: Option<&S3>) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let bucket =
            s3.map_or_else(|| folder.path().join("bucket").display().to_string(), |s3| s3.address("bench"));
        let credentials = s3.map(S3::credentials).unwrap_or_default();
        let app =
            App::new(Bucket::open(&bucket, Some(&Values::from_pairs(credentials.clone())?))?, APP.parse()?);
        let components = [("measured".parse()?, read_component(component)?)].into();
        tokio::runtime::Runtime::new()?.block_on(async {
            let plan = app.plan_deploy(Deploy { components, ..Deploy::default() }).await?;
            app.upload(&plan).await?;
            app.switch(&plan).await
        })?;
        Ok(Self { folder, bucket, credentials })
    }

    fn start(&self, program: &Path) -> Result<Node> {
        let port = free_port()?;
        let log = self.folder.path().join("log");
        let mut command = Command::new(program);
        command.env_clear().envs(self.credentials.clone()).env("HOME", self.folder.path());
        command.args([
            "serve",
            "--app",
            APP,
            "--bucket",
            &self.bucket,
            "--listen",
            &format!("127.0.0.1:{port}"),
        ]);
        let began = Instant::now();
        let process = command.stderr(File::create(&log)?).spawn().context("--node can't be started")?;
        let mut node = Node { process, port, seconds_to_ready: 0.0 };
        while Client::connect(port).and_then(|mut client| client.send("GET", "/readyz")).is_err() {
            let may_get_ready = node.process.try_wait()?.is_none() && began.elapsed() < START_TIME_MAX;
            ensure!(may_get_ready, "the node did not get ready: {}", fs::read_to_string(&log)?);
            thread::sleep(Duration::from_millis(20));
        }
        node.seconds_to_ready = began.elapsed().as_secs_f64();
        Ok(node)
    }
}

fn main() -> Result<()> {
    let args = Args::parse();
    writeln!(io::stdout(), "\n## An actor node\n\nThe program is `{}`.\n", args.node.display())?;
    writeln!(io::stdout(), "| | median [least–greatest] | goal |\n|---|---|---|")?;
    if let Some(counter) = &args.counter {
        measure_writes("a folder", &Site::deploy(counter, None)?.start(&args.node)?)?;
        match S3::start() {
            Ok(s3) => {
                let mut site = Site::deploy(counter, Some(&s3))?;
                measure_writes("SeaweedFS", &site.start(&args.node)?)?;
                site.bucket = s3.address_through(distance::delayed(s3.port(), DISTANCE)?, "bench");
                measure_writes(&format!("SeaweedFS, {DISTANCE:?} away"), &site.start(&args.node)?)?;
            }
            Err(error) => print_row("SeaweedFS", &format!("NOT MEASURED: {error}"), "")?,
        }
    }
    match &args.room {
        Some(room) => measure_starts(&Site::deploy(room, None)?, &args.node),
        None => print_row("starts", "NOT MEASURED without the Python example", ""),
    }
}

fn measure_writes(bucket: &str, node: &Node) -> Result<()> {
    let mut alone = Vec::new();
    let mut together = Vec::new();
    for _ in 0..REPEATS {
        alone.push(writes_per_second(node.port, 1)?);
        together.push(writes_per_second(node.port, CLIENTS)?);
    }
    let gain = Spread::of(together.iter().zip(&alone).map(|(together, alone)| together / alone).collect())?;
    print_row(&format!("writes a second on {bucket}, from one client"), &Spread::of(alone)?.text(0), "")?;
    print_row(&format!("from {CLIENTS} clients"), &Spread::of(together)?.text(0), "")?;
    print_row("their ratio", &gain.text(1), &format!("≥ {GAIN_MIN}: {}", verdict(gain.median >= GAIN_MIN)))
}

fn writes_per_second(port: u16, clients: usize) -> Result<f64> {
    let count_before = count(port)?;
    let began = Instant::now();
    let write = move || {
        let mut client = Client::connect(port)?;
        let mut writes = 0;
        while began.elapsed() < LOAD_TIME {
            client.send("POST", &actor_of(port))?;
            writes += 1;
        }
        anyhow::Ok(writes)
    };
    let threads: Vec<_> = (0..clients).map(|_| thread::spawn(write)).collect();
    let mut writes: u32 = 0;
    for thread in threads {
        writes += thread.join().ok().context("a client has panicked")??;
    }
    let seconds = began.elapsed().as_secs_f64();
    ensure!(count(port)? == count_before + writes, "the counter differs from the confirmed writes");
    Ok(f64::from(writes) / seconds)
}

/// The actors of a killed node wait for its lease, so each node gets another one.
fn actor_of(port: u16) -> String {
    format!("/actors/measured/{port}")
}

fn count(port: u16) -> Result<u32> {
    let text = Client::connect(port)?.send("GET", &actor_of(port))?;
    Ok(text.split_whitespace().last().context("the counter's response is empty")?.parse()?)
}

fn measure_starts(site: &Site, program: &Path) -> Result<()> {
    let first = site.start(program)?.seconds_to_ready;
    print_row("seconds until ready with the Python example, at first", &format!("{first:.1}"), "")?;
    let mut seconds = Vec::new();
    for _ in 0..REPEATS {
        let node = site.start(program)?;
        Client::connect(node.port)?.send("GET", &actor_of(node.port))?;
        seconds.push(node.seconds_to_ready);
    }
    let restart = Spread::of(seconds)?;
    let goal = format!("≤ {RESTART_SECONDS_MAX}: {}", verdict(restart.median <= RESTART_SECONDS_MAX));
    print_row("after a restart", &restart.text(2), &goal)
}

struct Spread {
    least: f64,
    median: f64,
    greatest: f64,
}

impl Spread {
    fn of(mut values: Vec<f64>) -> Result<Self> {
        values.sort_by(f64::total_cmp);
        let at = |index: usize| values.get(index).copied().context("nothing was measured");
        Ok(Self { least: at(0)?, median: at(values.len() / 2)?, greatest: at(values.len() - 1)? })
    }

    fn text(&self, decimals: usize) -> String {
        let Self { least, median, greatest } = self;
        format!("{median:.decimals$} [{least:.decimals$}–{greatest:.decimals$}]")
    }
}

fn verdict(is_met: bool) -> &'static str {
    if is_met { "met" } else { "MISSED" }
}

fn print_row(what: &str, figure: &str, goal: &str) -> Result<()> {
    Ok(writeln!(io::stdout(), "| {what} | {figure} | {goal} |")?)
}
