//! `charter filter`: the objects on which a user may do something, as a condition for a database.

use super::decisions::{note_incomplete, refuse_if_not_applicable, user_unless_me};
use crate::{
    app::App,
    cmd::shared::{args::AsOfArgs, names::parse_permission, object_names::resolve_optional},
    example::example,
    exit::{Exit, Outcome},
    output::{Format, OWN_ROWS, TableLayout, column},
};
use charter_api_types::{FilterRequest, FilterResponse};
use charter_events::PermissionKey;
use serde_json::{Value, json};

const PART: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[column("PART", "/part"), column("ID", "/id")],
    name: "/part+/id",
    view: None,
};

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter filter alice minecraft.server.read server",
    "charter filter alice minecraft.server.read server --within folder:eu -o json",
]))]
pub(crate) struct Args {
    /// Username, external id or id; `me` is you
    user: String,
    /// Permission, such as minecraft.server.read
    #[arg(value_parser = parse_permission::<PermissionKey>)]
    permission: PermissionKey,
    /// Type of the objects, such as server
    object_type: String,
    /// Select only what lies below this folder, such as folder:eu
    #[arg(long, value_name = "FOLDER")]
    within: Option<String>,
    /// Accept `container_parents` in output for programs. Without this, a filter that needs them is refused
    #[arg(long)]
    containers: bool,
    #[command(flatten)]
    as_of: AsOfArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let folder = args.within.map(|text| if text.contains(':') { text } else { format!("folder:{text}") });
    let mut request = FilterRequest::new(args.permission, args.object_type);
    request.user = user_unless_me(&args.user);
    request.within = resolve_optional(&client, folder).await?;
    let query = args.as_of.query();
    let answer = match client.post_query("/filter", &query, &request).await {
        Err(failure) if failure.code.as_deref() == Some("containers_not_understood") => {
            // Refuse for a script that may read only `parents`, because it would silently miss rows.
            if !args.containers && app.out.format() != Format::Table {
                return Err(failure.hint("add `--containers`"));
            }
            request.containers = true;
            client.post_query("/filter", &query, &request).await?
        }
        answer => answer?,
    };
    refuse_if_not_applicable(answer.parse::<FilterResponse>()?.does_not_apply)?;
    let filter: FilterResponse = answer.parse()?;
    if !filter.complete {
        note_incomplete(app);
    }
    match app.out.format() {
        Format::Table | Format::Name | Format::Csv => app.out.rows(&PART, &rows_of(&filter))?,
        Format::Json | Format::Jsonl | Format::Yaml => app.out.one(&PART, &answer.body)?,
    }
    if let Some(time) = filter.valid_until.filter(|_| app.out.format() == Format::Table) {
        app.out.note(&format!("Valid until {time}, or the next change."));
    }
    Ok(Exit::Done)
}

/// Returns a row for each id, after one for `all` or `top` if it is set.
fn rows_of(filter: &FilterResponse) -> Vec<Value> {
    let flags = [("all", filter.all), ("top", filter.top)];
    let mut rows: Vec<Value> = flags
        .iter()
        .filter(|(_, is_set)| *is_set)
        .map(|(part, _)| json!({"part": part, "id": "*"}))
        .collect();
    for (container_type, ids) in &filter.container_parents {
        rows.extend(
            ids.iter().map(|id| json!({"part": "container_parents", "id": format!("{container_type}:{id}")})),
        );
    }
    for (part, ids) in [("parents", &filter.parents), ("allow", &filter.allow), ("deny", &filter.deny)] {
        rows.extend(ids.iter().map(|id| json!({"part": part, "id": id})));
    }
    rows
}
