//! `ls --on OBJECT`: the roles, permissions, users and groups that a user who shares an object can choose from.

use super::object::object_route;
use crate::{
    app::App,
    client::Client,
    cmd::shared::{
        args::LimitArgs,
        lists,
        table_layouts::{GROUP_REF, PERMISSION, ROLE, USER_REF},
    },
    exit::{Failure, Outcome},
    output::{TableLayout, rows_of},
};
use charter_api_types::SharingOptions;

/// For sharing which object.
#[derive(Debug, clap::Args)]
pub(crate) struct SharingArgs {
    /// List what you can choose from when you share this object. Users and groups need `--search`
    #[arg(long, value_name = "OBJECT")]
    pub(super) on: Option<String>,
}

impl SharingArgs {
    /// Prints the whole list at `path`, or with `--on` its part of the object's sharing options.
    pub(crate) async fn list(
        self,
        app: &App,
        client: &Client,
        path: &str,
        query: &[(&str, String)],
        limit: LimitArgs,
        shape: &TableLayout,
    ) -> Outcome<()> {
        let (layout, is_search) = match path {
            "/users" => (USER_REF, true),
            "/groups" => (GROUP_REF, true),
            "/roles" => (ROLE, false),
            _ => (PERMISSION, false),
        };
        let usage = if is_search { "`--on OBJECT --search NAME`" } else { "`--on OBJECT`" };
        let Some(object) = self.on else {
            let listed = lists::list(app, client, path, query, limit, shape).await;
            return listed.map_err(|failure| match failure.code.as_deref() {
                Some("forbidden") => failure.hint(format!("to share an object of yours, use {usage}")),
                _ => failure,
            });
        };
        if !query.iter().map(|(name, _)| *name).eq(is_search.then_some("q")) {
            return Err(Failure::usage(format!("use {usage}, without other filters")));
        }
        let options: SharingOptions =
            client.get(&object_route(client, &object, &["sharing"]).await?, query).await?.parse()?;
        let rows = match path {
            "/users" => rows_of(&options.users),
            "/groups" => rows_of(&options.groups),
            "/roles" => rows_of(&options.roles),
            _ => rows_of(&options.permissions),
        };
        let has_more = options.more || rows.len() > limit.limit;
        app.out.incomplete_if(has_more).rows(&layout, rows.get(..limit.limit).unwrap_or(&rows))?;
        if has_more {
            app.out.note("There are more matches than are shown.");
        }
        Ok(())
    }
}
