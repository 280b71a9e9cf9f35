//! Creates the application, its roles and its two files. What an earlier run has created stays as it is.

use super::describe::{Plan, Users};
use crate::{
    app::{App, secret_from_file},
    client::{Client, route},
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_api_types::{CurrentUser, Integration, IntegrationCreated, TokenIssued, TokenRequest};
use serde_json::json;
use std::{
    fs::{self, File},
    io::Write,
    path::Path,
};
use tempfile::NamedTempFile;

pub(super) async fn create_or_resume(app: &App, client: &Client, plan: &Plan) -> Outcome<()> {
    let name = &plan.draft.name;
    let token_file = format!("{name}.token");
    let catalog_file = format!("{name}.yaml");
    let has_token_file = Path::new(&token_file).exists();
    let needs_catalog_file = !plan.has_catalog_file
        && !fs::read_to_string(&catalog_file).is_ok_and(|text| text == plan.draft.catalog_file);
    if needs_catalog_file && Path::new(&catalog_file).exists() {
        return Err(
            in_the_way(&catalog_file).hint(format!("`--catalog {catalog_file}` uses the file as it is"))
        );
    }
    let application: Integration = match client.get(&route(&["integrations", name])?, &[]).await {
        Ok(found) if has_token_file => {
            app.out.note(&format!("The application {name} exists already, and keeps its catalog."));
            found.parse()?
        }
        Ok(found) => {
            let application = found.parse()?;
            issue_token(client, &application, &token_file).await?;
            app.out.note(&format!(
                "The application {name} exists already, and keeps its catalog and its other tokens. A new token is in \
                 {token_file}: keep that file secret."
            ));
            application
        }
        Err(failure) if !failure.has_code("not_found") => return Err(failure),
        Err(_) if has_token_file => return Err(in_the_way(&token_file)),
        Err(_) => {
            let created = create(client, plan, &token_file).await?;
            app.out.note(&format!("Created {name}. Its token is in {token_file}: keep that file secret."));
            if needs_catalog_file {
                File::create_new(&catalog_file)
                    .and_then(|mut file| file.write_all(plan.draft.catalog_file.as_bytes()))
                    .context(format_args!("write `{catalog_file}`"))?;
                app.out.note(&format!("Its catalog is in {catalog_file}."));
            }
            created
        }
    };
    add_missing_roles(app, client, plan, &application, &token_file).await
}

fn in_the_way(file: &str) -> Failure {
    Failure::new(Exit::Conflict, format!("`{file}` exists, and is not overwritten"))
        .hint("move it, or use another folder")
}

async fn create(client: &Client, plan: &Plan, token_file: &str) -> Outcome<Integration> {
    let file = TokenFile::open(token_file)?;
    let acts_for = Vec::from_iter((plan.users == Users::People).then_some("@people"));
    let draft = &plan.draft;
    let new =
        json!({"name": draft.name, "folder": draft.name, "catalog": draft.catalog, "acts_for": acts_for});
    let created: IntegrationCreated = client.post("/integrations", &new).await?.parse()?;
    file.write(created.secret.expose())?;
    Ok(created.integration)
}

/// Continues an application that was created elsewhere, such as in the dashboard.
async fn issue_token(client: &Client, application: &Integration, token_file: &str) -> Outcome<()> {
    let file = TokenFile::open(token_file)?;
    let tokens = route(&["users", &application.service.id.to_string(), "tokens"])?;
    let issued: TokenIssued = client
        .post(&tokens, &TokenRequest::new("charter init".parse().context("name the token")?))
        .await?
        .parse()?;
    file.write(issued.secret.expose())
}

/// A token is shown only once, so its file is opened first. Only its owner can read a temporary file.
struct TokenFile<'a> {
    name: &'a str,
    temporary: NamedTempFile,
}

impl<'a> TokenFile<'a> {
    fn open(name: &'a str) -> Outcome<Self> {
        Ok(Self { name, temporary: NamedTempFile::new_in(".").context(format_args!("write `{name}`"))? })
    }

    fn write(mut self, secret: &str) -> Outcome<()> {
        let writing = format!("write `{}`", self.name);
        writeln!(self.temporary, "{secret}").context(&writing)?;
        self.temporary.persist_noclobber(self.name).context(&writing)?;
        Ok(())
    }
}

/// A role belongs to the application only if it is created with the application's token.
async fn add_missing_roles(
    app: &App,
    client: &Client,
    plan: &Plan,
    application: &Integration,
    token_file: &str,
) -> Outcome<()> {
    let token = secret_from_file(Path::new(token_file))?;
    let as_application = Client::new(client.server().to_owned(), Some(token), app.reason())?;
    let wrong_token = || Failure::error(format!("`{token_file}` has no valid token of {}", application.name));
    let holder: CurrentUser = match as_application.get("/user/me", &[]).await {
        Err(failure) if failure.exit == Exit::NotAuthenticated => return Err(wrong_token()),
        response => response?.parse()?,
    };
    if holder.user.id != application.service.id {
        return Err(wrong_token());
    }
    for role in &plan.draft.roles {
        match client.get(&route(&["roles", &format!("{}.{}", application.name, role.slug)])?, &[]).await {
            Err(failure) if failure.has_code("not_found") => as_application.post("/roles", role).await?,
            found => found?,
        };
    }
    Ok(())
}
