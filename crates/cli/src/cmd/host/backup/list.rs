//! `charter system backup ls`: what the place of the backups holds, according to its files.

use crate::{
    app::App,
    cmd::shared::place_verdict::PlaceVerdict,
    exit::{Exit, Failure, Outcome, error_chain},
    output::{OWN_ROWS, TableLayout, column},
};
use charter_events::Offset;
use charter_replay_tools::backup::{BackupError, BadFile, Installation, KeptSegment, Place};
use charter_server::{backup::PlaceArgs, store::StoreArgs, wrapping::WrappingArgs};
use serde_json::{Value, json};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    place: PlaceArgs,
    #[command(flatten)]
    wrapping: WrappingArgs,
}

const LAYOUT: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("LOG", "/log_id"),
        column("KIND", "/kind"),
        column("FIRST", "/first"),
        column("LAST", "/last"),
        column("TIME", "/time"),
        column("NOTE", "/note").if_set(),
        column("NAME", "/name"),
    ],
    name: "/name",
    view: None,
};

/// Segments of one timeline that follow each other without a gap.
struct Run<'a> {
    first: Offset,
    last: &'a KeptSegment,
    count: usize,
}

pub(super) async fn run(app: &App, args: &Args) -> Outcome {
    let place = args.place.required_place(&args.store.location()?, &args.wrapping)?.place();
    let mut rows = Vec::new();
    let mut answers = Vec::new();
    let reading = async {
        for installation in place.list().await? {
            let verdict = PlaceVerdict::of(&place, installation.log_id).await;
            let bad_files = verdict.bad_files();
            rows.extend(rows_of(&place, &installation, bad_files).await?);
            answers.extend(bad_files.iter().map(|file| format!("A restore can't use a file: {}.", file.why)));
            answers.push(format!("Log {}: {verdict}.", installation.log_id));
        }
        Ok::<_, BackupError>(())
    };
    reading.await.map_err(|error| Failure::error(error_chain(&error)))?;
    app.out.rows(&LAYOUT, &rows)?;
    answers.iter().for_each(|answer| app.out.warn(answer));
    Ok(Exit::Done)
}

async fn rows_of(
    place: &Place,
    installation: &Installation,
    bad_files: &[BadFile],
) -> Result<Vec<Value>, BackupError> {
    let mut rows = Vec::new();
    let log_id = installation.log_id;
    for backup in &installation.backups {
        let bad_file = bad_files.iter().find(|file| file.name == backup.name);
        let note = bad_file.map(|file| &file.why).or(backup.fault.as_ref());
        rows.push(json!({
            "log_id": log_id, "kind": "backup", "first": 1, "last": backup.offset, "time": backup.made_at,
            "note": note, "name": backup.name,
        }));
    }
    for Run { first, last, count } in runs(installation) {
        let end = match place.segment_end(last).await {
            Err(error @ BackupError::Place { .. }) => return Err(error),
            end => end,
        };
        let note = match &end {
            Ok(_) => format!("{count} on timeline {}", last.timeline),
            Err(error) => error_chain(error),
        };
        rows.push(json!({
            "log_id": log_id, "kind": "segments", "first": first, "last": last.last,
            "time": end.ok().map(|head| head.recorded_at), "note": note, "name": last.name,
        }));
    }
    for timeline in installation.timelines.all() {
        let note = format!("a restore continued timeline {} after event {}", timeline.parent, timeline.fork);
        rows.push(json!({
            "log_id": log_id, "kind": "timeline", "first": timeline.fork.plus(1), "last": null,
            "time": timeline.made_at, "note": note, "name": timeline.file_name(),
        }));
    }
    for name in place.old_key_files(log_id).await? {
        rows.push(json!({
            "log_id": log_id, "kind": "old key file", "first": null, "last": null, "time": null,
            "note": "it keeps the keys of users who were erased since: delete it", "name": name,
        }));
    }
    Ok(rows)
}

fn runs(installation: &Installation) -> Vec<Run<'_>> {
    let mut segments: Vec<&KeptSegment> = installation.segments.iter().collect();
    segments.sort_by_key(|segment| (segment.timeline, segment.first));
    let mut runs: Vec<Run<'_>> = Vec::new();
    for segment in segments {
        match runs.last_mut() {
            Some(run)
                if run.last.timeline == segment.timeline
                    && segment.first.get() <= run.last.last.get() + 1 =>
            {
                run.count += 1;
                if segment.last > run.last.last {
                    run.last = segment;
                }
            }
            _ => runs.push(Run { first: segment.first, last: segment, count: 1 }),
        }
    }
    runs
}
