//! `charter audit log export`: fetches the whole log from a server as an export, and verifies the file. So an auditor
//! needs no operator, who is the audited party.

use super::{create_private_file, flush_and_sync, verify::KeptCheckpoints};
use crate::{
    app::App,
    client::{Client, PAGE_ROWS},
    exit::{Failure, Outcome, ResultExt},
};
use charter_api_types::LogInfo;
use charter_replay_tools::ndjson::{FORMAT, Header};
use charter_store::as_of::LostTime;
use std::{
    io::{BufWriter, Write},
    path::{Path, PathBuf},
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// File to create
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    #[command(flatten)]
    kept: KeptCheckpoints,
}

pub(crate) async fn run(app: &App, client: &Client, args: Args) -> Outcome {
    if args.out == Path::new("-") {
        return Err(Failure::usage(
            "the export is verified after it is written, so `--out` must name a file",
        ));
    }
    let checkpoints = args.kept.read()?;
    let log: LogInfo = client.get("/log", &[]).await?.parse()?;
    let mut file = BufWriter::new(create_private_file(&args.out)?);
    if let Err(failure) = write_log(app, client, &log, &mut file).await {
        // A part of a log proves nothing, and would be in the way of the next attempt.
        drop(std::fs::remove_file(&args.out));
        return Err(failure);
    }
    flush_and_sync(file, &args.out)?;
    args.kept.verify_file(app, &args.out, &checkpoints).await
}

/// Writes the lines exactly as the server sent them, because the hashes cover the order of a payload's members.
async fn write_log(app: &App, client: &Client, log: &LogInfo, file: &mut impl Write) -> Outcome<()> {
    let lost_times =
        log.lost_times.iter().map(|it| LostTime { version: it.version, from: it.from, to: it.to });
    let header = Header {
        format: FORMAT.to_owned(),
        log_id: log.log_id,
        head: log.head,
        head_hash: log.head_hash,
        lost_times: lost_times.collect(),
    };
    writeln!(file, "{}", serde_json::to_string(&header).context("write JSON")?)
        .context("write the export")?;
    let bar = app.out.progress("fetching", Some(log.head.get()));
    let mut after = 0;
    while after < log.head.get() {
        let limit = (log.head.get() - after).min(PAGE_ROWS as u64);
        let page =
            client.text("/events", &[("after", after.to_string()), ("limit", limit.to_string())]).await?;
        if page.is_empty() {
            return Err(Failure::error(format!(
                "the server has no event after {after}, although its head is {}",
                log.head
            )));
        }
        file.write_all(page.as_bytes()).context("write the export")?;
        after += page.lines().count() as u64;
        bar.set_position(after);
    }
    bar.finish();
    Ok(())
}
