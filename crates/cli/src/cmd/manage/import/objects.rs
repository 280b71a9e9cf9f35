//! Imports objects and folders. There may be very many, so they are sent in parts, each of which is applied whole or
//! not at all. The import stops at the first part that is refused.

use super::{
    Args, LineKind, ReportedLine,
    file::Line,
    report::{Entry, LineResult, Report},
    requests::{self, PART_BYTES_MAX, bytes_of, refused_item},
};
use crate::{
    app::App,
    client::Client,
    cmd::shared::object_names::ContainerTypes,
    exit::{Failure, Outcome},
};
use charter_api_types::{ITEMS_MAX, ItemOutcome, ItemResult, ObjectItem};
use charter_import_files::Columns;
use serde_json::{Map, Value};
use std::collections::{BTreeSet, HashMap};

/// The most folders above an object. The server refuses more, and a cycle.
const DEPTH_LEVELS_MAX: usize = 256;

pub(super) struct Objects;

impl ReportedLine for ObjectItem {
    const WHAT: &str = Columns::OBJECTS.what;

    fn name(&self) -> String {
        format!("{}:{}", self.object_type, self.external_id)
    }
}

impl LineKind for Objects {
    type Line = ObjectItem;
    const COLUMNS: Columns = Columns::OBJECTS;

    fn normalize(members: &mut Map<String, Value>) -> Result<(), String> {
        // A name with a colon is completed in `complete_parents`, which knows the server's container types.
        if let Some(Value::String(parent)) = members.get_mut("parent")
            && !parent.contains(':')
        {
            parent.insert_str(0, "folder:");
        }
        if let Some(Value::String(word)) = members.get("inherits") {
            let inherits = match word.to_ascii_lowercase().as_str() {
                "true" | "yes" => true,
                "false" | "no" => false,
                _ => return Err("inherits: must be `true` or `false`".to_owned()),
            };
            members.insert("inherits".to_owned(), inherits.into());
        }
        Ok(())
    }

    fn unique(line: &ObjectItem) -> Option<String> {
        Some(line.name())
    }
}

/// A line of the file.
struct Row {
    number: u64,
    object: ObjectItem,
    /// The place of its folder among the rows, if the file has that.
    parent: Option<usize>,
    /// `None` until it has been tried.
    result: Option<Outcome<LineResult>>,
}

struct Import {
    client: Client,
    rows: Vec<Row>,
    dry_run: bool,
    update: bool,
}

/// Imports the lines of a file, all of which are valid.
pub(super) async fn import(app: &App, args: &Args, mut lines: Vec<Line<ObjectItem>>) -> Outcome {
    let client = app.client()?.with_preview(false);
    complete_parents(&client, &mut lines).await?;
    let mut import = Import { client, rows: to_rows(lines), dry_run: args.dry_run, update: args.update };
    let bar = app.out.progress("importing", Some(import.rows.len() as u64));
    let mut done = 0;
    let mut stopped = None;
    for part in parts(&import.rows, args.dry_run) {
        if let Err(failure) = import.import_part(&part).await {
            stopped = Some(failure);
            break;
        }
        done += part.len() as u64;
        bar.set_position(done.min(import.rows.len() as u64));
    }
    bar.finish();
    let mut report = Report::new(Objects::COLUMNS.what, args.dry_run);
    for Row { number, object, result, .. } in import.rows {
        let name = object.name();
        report.add(match result {
            Some(result) => Entry::of(number, name, result),
            None => Entry::not_tried(number, name),
        });
    }
    report.print(app)?;
    report.exit_unless_stopped(stopped)
}

/// Puts `folder:` before each parent that begins with no container type, such as the folder `docs:acme`.
async fn complete_parents(client: &Client, lines: &mut [Line<ObjectItem>]) -> Outcome<()> {
    let objects = lines.iter_mut().filter_map(|line| line.read.as_mut().ok());
    let parents: Vec<&mut String> = objects.filter_map(|object| object.parent.as_mut()?.as_mut()).collect();
    let names: Vec<&str> = parents.iter().map(|parent| parent.as_str()).collect();
    let types = ContainerTypes::for_names(client, &names).await?;
    for parent in parents {
        *parent = types.reference(parent);
    }
    Ok(())
}

fn to_rows(lines: Vec<Line<ObjectItem>>) -> Vec<Row> {
    let to_row = |line: Line<ObjectItem>| {
        Some(Row { number: line.number, object: line.read.ok()?, parent: None, result: None })
    };
    let mut rows: Vec<Row> = lines.into_iter().filter_map(to_row).collect();
    let places: HashMap<String, usize> = rows.iter().map(|row| row.object.name()).zip(0..).collect();
    for row in &mut rows {
        let parent = row.object.parent.as_ref().and_then(Option::as_ref);
        row.parent = parent.and_then(|name| places.get(name)).copied();
    }
    rows
}

/// Returns the places of a row and of the folders above it, from the top.
fn path(rows: &[Row], place: usize) -> Vec<usize> {
    let upwards = std::iter::successors(Some(place), |place| rows.get(*place)?.parent);
    let mut path: Vec<usize> = upwards.take(DEPTH_LEVELS_MAX).collect();
    path.reverse();
    path
}

/// Divides the rows into requests, each folder before what it contains. A dry run creates nothing, so there each part
/// has the folders again that its objects need.
fn parts(rows: &[Row], repeats_folders: bool) -> Vec<Vec<usize>> {
    let bytes_of = |place: &usize| rows.get(*place).map_or(0, |row| bytes_of(&row.object.clone().into()));
    let mut parts = Vec::new();
    let mut part = Vec::new();
    let mut bytes = 0;
    let mut placed = BTreeSet::new();
    for place in 0..rows.len() {
        let mut needed = path(rows, place);
        let new = || needed.iter().filter(|place| !placed.contains(*place));
        if !part.is_empty()
            && (part.len() + new().count() > ITEMS_MAX
                || bytes + new().map(bytes_of).sum::<usize>() > PART_BYTES_MAX)
        {
            parts.push(std::mem::take(&mut part));
            bytes = 0;
            if repeats_folders {
                placed.clear();
            }
        }
        needed.retain(|place| placed.insert(*place));
        bytes += needed.iter().map(bytes_of).sum::<usize>();
        part.extend(needed);
    }
    parts.extend((!part.is_empty()).then_some(part));
    parts
}

impl Import {
    /// Without `--update`, a dry run first finds the objects that exist, and only the others are sent.
    async fn import_part(&mut self, part: &[usize]) -> Outcome<()> {
        let mut to_send = part.to_vec();
        if self.dry_run || !self.update {
            let results = self.send(part, true).await?;
            to_send.clear();
            for (place, result) in part.iter().zip(results) {
                if result.outcome == ItemOutcome::Created && !self.dry_run {
                    to_send.push(*place);
                } else if result.outcome == ItemOutcome::Changed && !self.update {
                    self.record(*place, Ok(LineResult::differs(&result.changed)));
                } else {
                    self.record(*place, Ok(LineResult::of(&result)));
                }
            }
        }
        if !to_send.is_empty() {
            let results = self.send(&to_send, false).await?;
            for (place, result) in to_send.into_iter().zip(results) {
                self.record(place, Ok(LineResult::of(&result)));
            }
        }
        Ok(())
    }

    fn record(&mut self, place: usize, result: Outcome<LineResult>) {
        if let Some(row) = self.rows.get_mut(place) {
            row.result = Some(result);
        }
    }

    /// Sends one request. A refusal is recorded for the line that it names.
    async fn send(&mut self, places: &[usize], dry_run: bool) -> Outcome<Vec<ItemResult>> {
        let items =
            places.iter().filter_map(|place| self.rows.get(*place)).map(|row| row.object.clone().into());
        let sent = requests::send(&self.client, items.collect(), dry_run).await;
        Ok(sent.map_err(|failure| self.at_its_line(failure, places))?.results)
    }

    fn at_its_line(&mut self, failure: Failure, places: &[usize]) -> Failure {
        let Some((index, refusal)) = refused_item(&failure) else { return failure };
        let Some(row) = places.get(index).and_then(|place| self.rows.get_mut(*place)) else { return failure };
        let at_line = Failure::new(refusal.exit, format!("line {}: {}", row.number, refusal.message));
        row.result = Some(Err(refusal));
        at_line
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Returns 1,500 documents, followed by their folder and by the folder above that.
    fn rows() -> Vec<Row> {
        let documents = (0..1_500)
            .map(|number| json!({"type": "doc", "external_id": format!("d{number}"), "parent": "folder:in"}));
        let folders = [
            json!({"type": "folder", "external_id": "in", "parent": "folder:out"}),
            json!({"type": "folder", "external_id": "out"}),
        ];
        let line = |(object, number)| Line { number, read: Ok(serde_json::from_value(object).unwrap()) };
        to_rows(documents.chain(folders).zip(1..).map(line).collect())
    }

    #[test]
    fn each_row_is_sent_once_and_after_its_folders() {
        let parts = parts(&rows(), false);
        assert_eq!(parts.iter().map(Vec::len).collect::<Vec<_>>(), [1_000, 502]);
        assert_eq!(parts[0][..3], [1_501, 1_500, 0]);
        assert_eq!(parts.concat().into_iter().collect::<BTreeSet<_>>().len(), 1_502);
    }

    #[test]
    fn each_part_of_a_dry_run_has_its_folders() {
        let parts = parts(&rows(), true);
        assert_eq!(parts.iter().map(Vec::len).collect::<Vec<_>>(), [1_000, 504]);
        assert_eq!(parts[1][..3], [1_501, 1_500, 998]);
    }

    #[test]
    fn folders_in_a_cycle_are_sent_once() {
        let mut rows = rows();
        rows[1_501].parent = Some(1_500);
        assert_eq!(parts(&rows, false).concat().len(), 1_502);
    }
}
