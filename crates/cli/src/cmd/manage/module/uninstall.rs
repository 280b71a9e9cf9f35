//! `charter application module uninstall`: shows the preview, asks for the name, and waits for the end.

use super::{POLL_EVERY, get};
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::ConfirmArgs,
        summary_text,
        table_layouts::{GRANT, OBJECT_REF},
        values::counted,
    },
    exit::{Exit, Failure, Outcome},
    output::{TableLayout, as_table, column, rows_of},
};
use charter_api_types::{Module, ModuleStatus, ModuleUninstall, UninstallPreview};
use reqwest::Method;

const ROLE: TableLayout = TableLayout {
    of: "ReducedRole",
    columns: &[column("ROLE", "/slug"), column("LOSES", "/removed")],
    name: "/slug",
    view: None,
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The module
    name: String,
    /// Don't ask the module, and leave its data folder; for a module that no longer starts
    #[arg(long)]
    force: bool,
    /// Give up an unfinished uninstallation; what was deleted stays deleted
    #[arg(long, conflicts_with = "force")]
    abandon: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

pub(super) async fn run(app: &App, client: &Client, args: Args) -> Outcome<()> {
    let Args { name, force, abandon, confirm } = args;
    let path = route(&["modules", &name, "uninstall"])?;
    if abandon {
        client.send(Method::DELETE, &path).await?;
        app.out.note(&format!("Module {name} stays installed."));
        return Ok(());
    }
    let response = client.get(&path, &[]).await?;
    let preview: UninstallPreview = response.parse()?;
    let text = preview_text(&preview)?;
    app.out.value(&response.body, || text)?;
    if app.is_preview() {
        return Ok(());
    }
    app.confirm(
        confirm.yes,
        if force { "delete all of this" } else { "delete all of this, and the module's data" },
        &name,
    )?;
    client
        .post(&path, &ModuleUninstall { name: name.clone(), policy_version: preview.policy_version, force })
        .await?;
    wait_for_end(client, &name).await?;
    app.out.note(&format!("Module {name} uninstalled."));
    if force {
        app.out.warn("Its data folder was left, and what it has started may still run, also on nodes.");
    }
    for line in preview.outlook.iter().flat_map(|outlook| &outlook.left_behind) {
        app.out.warn(&format!("It left {line}."));
    }
    Ok(())
}

fn preview_text(preview: &UninstallPreview) -> Outcome<String> {
    let mut text = format!("At version {}, the uninstallation\n", preview.policy_version);
    for (verb, count, noun, rows, layout) in [
        ("deletes", preview.object_count, "object", rows_of(&preview.objects), &OBJECT_REF),
        ("ends", preview.ended_grant_count, "grant", rows_of(&preview.ended_grants), &GRANT),
        (
            "takes permissions from",
            preview.reduced_grant_count,
            "grant",
            rows_of(&preview.reduced_grants),
            &GRANT,
        ),
        ("takes permissions from", preview.role_count, "role", rows_of(&preview.roles), &ROLE),
    ] {
        text += &format!("- {verb} {}\n", counted(count, noun));
        if !rows.is_empty() {
            text.extend(as_table(layout, &rows)?.lines().map(|line| format!("    {line}\n")));
            text.extend((count > rows.len()).then(|| format!("    … and {} more\n", count - rows.len())));
        }
    }
    match &preview.outlook {
        Some(outlook) => {
            text.extend(outlook.left_behind.iter().map(|line| format!("- leaves {line}\n")));
            text.extend(outlook.objections.iter().map(|line| format!("- would be refused: {line}\n")));
        }
        None => text += "- may be refused, or leave something behind: the module has not said\n",
    }
    text.extend(summary_text::whole(&preview.summary).into_iter().map(|line| line + "\n"));
    Ok(text)
}

async fn wait_for_end(client: &Client, name: &str) -> Outcome<()> {
    loop {
        let module: Module = match get(client, name).await {
            Err(failure) if failure.status == Some(404) => return Ok(()),
            response => response?.parse()?,
        };
        if module.status != ModuleStatus::Uninstalling {
            let why = module.objection.as_deref().unwrap_or("the uninstallation was abandoned");
            return Err(Failure::new(Exit::Conflict, format!("{name} stays installed: {why}")));
        }
        if let Some(cause) = module.cause {
            return Err(Failure::error(format!(
                "the uninstallation continues once the module runs: {cause}"
            ))
            .hint("`--force` continues without the module, and `--abandon` gives up"));
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
}
