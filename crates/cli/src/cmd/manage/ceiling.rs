//! `charter ceiling`: sets, lists and removes the limits that no grant overrides.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs, LimitArgs},
        lists::list,
        names::parse_permission,
        object_names::{resolve, resolve_optional},
        previews::access_text,
        table_layouts::CEILING,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{Ceiling, CeilingTerms, PreviewResponse};
use charter_events::{PermissionKey, Slug};
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List ceilings
    Ls {
        /// Only the ceilings on this folder, or on `global`
        #[arg(long, value_name = "FOLDER")]
        on: Option<String>,
        #[command(flatten)]
        limit: LimitArgs,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Create a ceiling or replace its terms, after showing who loses access
    #[command(after_help = example(&[
        "charter ceiling set no-stop --on folder:eu --never contractors -p minecraft.server.stop --preview",
        "charter ceiling set only-ops --on folder:eu --only ops --preview",
    ]))]
    Set(SetArgs),
    /// Remove a ceiling, after showing who gains access
    #[command(after_help = example(&["charter ceiling rm no-stop --on folder:eu --yes"]))]
    Rm(Target),
}

#[derive(Debug, clap::Args)]
pub(crate) struct Target {
    /// Name of the ceiling on its folder
    slug: Slug,
    /// Folder that the ceiling limits, such as folder:eu, or `global`
    #[arg(long, value_name = "FOLDER")]
    on: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("bound").required(true)))]
pub(crate) struct SetArgs {
    #[command(flatten)]
    target: Target,
    /// Cap the members of these groups
    #[arg(long, value_name = "GROUP", value_delimiter = ',', group = "bound")]
    never: Vec<String>,
    /// Cap everyone but the members of these groups, also services. Without a group, only administrators are left
    #[arg(long, value_name = "GROUP", value_delimiter = ',', num_args = 0..=1, group = "bound")]
    only: Option<Vec<String>>,
    /// Don't cap the members of these groups
    #[arg(long, value_name = "GROUP", value_delimiter = ',')]
    except: Vec<String>,
    /// Permissions to cap [default: all]
    #[arg(long, short, value_delimiter = ',', value_parser = parse_permission::<PermissionKey>)]
    permission: Vec<PermissionKey>,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { on, limit, as_of } => {
            let mut query = as_of.query();
            query.extend(resolve_optional(&client, on).await?.map(|scope| ("scope", scope)));
            list(app, &client, "/ceilings", &query, limit, &CEILING).await?;
        }
        Verb::Set(args) => set(app, &client, args).await?,
        Verb::Rm(target) => remove(app, &client, &target).await?,
    }
    Ok(Exit::Done)
}

async fn set(app: &App, client: &Client, args: SetArgs) -> Outcome<()> {
    let SetArgs { target, never, only, except, permission } = args;
    let slug_of = |group: &String| group.strip_prefix("group:").unwrap_or(group).to_owned();
    let terms = CeilingTerms {
        slug: target.slug.clone(),
        scope: resolve(client, &target.on).await?,
        permissions: Some(permission).filter(|keys| !keys.is_empty()),
        binds: (!never.is_empty()).then(|| never.iter().map(slug_of).collect()),
        excepts: only.iter().flatten().chain(&except).map(slug_of).collect(),
    };
    if target.needs_confirmation(client) {
        target.confirm(app, "set", &client.preview_post("/ceilings", &terms).await?)?;
    }
    let response = client.post("/ceilings", &terms).await?;
    app.report_change("Ceiling", "set", &CEILING, &response.body)
}

async fn remove(app: &App, client: &Client, target: &Target) -> Outcome<()> {
    let Target { slug, on, .. } = target;
    let on_scope = client.list("/ceilings", &[("scope", resolve(client, on).await?)], usize::MAX).await?;
    let found = on_scope.parse::<Ceiling>()?.into_iter().find(|ceiling| ceiling.slug == slug.as_str());
    let Ceiling { id, .. } = found.ok_or_else(|| {
        Failure::error(format!("there is no ceiling `{slug}` on {on}, or you can't see it"))
            .hint("`charter ceiling ls` lists the ceilings")
    })?;
    let path = route(&["ceilings", &id.to_string()])?;
    if target.needs_confirmation(client) {
        target.confirm(app, "remove", &client.preview(Method::DELETE, &path, None, None).await?.parse()?)?;
    }
    client.send(Method::DELETE, &path).await?;
    app.out.note(&format!("Ceiling {slug} removed."));
    Ok(())
}

impl Target {
    fn needs_confirmation(&self, client: &Client) -> bool {
        !self.confirm.yes && !client.is_preview()
    }

    fn confirm(&self, app: &App, verb: &str, preview: &PreviewResponse) -> Outcome<()> {
        if preview.event_count == 0 {
            return Ok(());
        }
        app.out.warn(&access_text(preview));
        preview.warnings.iter().for_each(|warning| app.out.warn(&format!("warning: {warning}")));
        app.confirm(false, &format!("{verb} the ceiling {} on {}", self.slug, self.on), self.slug.as_str())
    }
}
