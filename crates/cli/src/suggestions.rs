//! Suggests the name that a user probably meant. It reads ordinary lists, so it names nothing that they may not see.

use crate::{
    app::App,
    exit::{Cause, Failure, NameKind, Outcome},
};
use charter_api_types::{Group, Permission, Role, User};
use clap::Command;

const COMPARED_NAMES_MAX: usize = 5_000;
/// From 0 for nothing in common, to 1 for the same text.
const SIMILARITY_MIN: f64 = 0.65;

pub(crate) async fn with_suggestion(
    app: &App,
    failure: Failure,
    program: impl FnOnce() -> Command,
) -> Failure {
    let Cause::Unknown(kind) = failure.cause else { return failure };
    // A user who may not read the list still needs the first failure, and not the refusal of the list.
    let Ok(known) = known_names(app, kind).await else { return failure };
    match nearest(&typed_names(&program()), &known) {
        Some(meant) => failure.hint(format!("did you mean `{meant}`?")),
        None => failure,
    }
}

async fn known_names(app: &App, kind: NameKind) -> Outcome<Vec<String>> {
    let client = app.client()?;
    let list = async |path| client.list(path, &[], COMPARED_NAMES_MAX).await;
    Ok(match kind {
        NameKind::User => {
            list("/users").await?.parse()?.into_iter().filter_map(|it: User| it.username).collect()
        }
        NameKind::Group => list("/groups").await?.parse()?.into_iter().map(|it: Group| it.slug).collect(),
        NameKind::Role => list("/roles").await?.parse()?.into_iter().map(|it: Role| it.slug).collect(),
        NameKind::Permission => list("/permissions")
            .await?
            .parse()?
            .into_iter()
            .map(|it: Permission| it.key.to_string())
            .collect(),
    })
}

/// Returns the arguments that are neither verbs nor flags.
fn typed_names(mut command: &Command) -> Vec<String> {
    let mut names = Vec::new();
    for argument in std::env::args_os().skip(1).filter_map(|argument| argument.into_string().ok()) {
        let value = argument.rsplit('=').next().unwrap_or_default();
        match command.find_subcommand(value) {
            Some(verb) => command = verb,
            None if value.starts_with('-') => {}
            None => names.push(value.trim_start_matches("user:").trim_start_matches("group:").to_owned()),
        }
    }
    names
}

fn nearest<'a>(typed: &[String], known: &'a [String]) -> Option<&'a String> {
    let unknown: Vec<String> =
        typed.iter().filter(|name| !known.contains(name)).map(|name| name.to_lowercase()).collect();
    let similarity = |name: &str| {
        let to = |typed: &String| {
            // `editor` is a part of `docs.editor`, and `mia` of `mia.novak`.
            let as_part = if name.split('.').any(|part| part == typed) { SIMILARITY_MIN } else { 0.0 };
            strsim::normalized_damerau_levenshtein(typed, name).max(as_part)
        };
        unknown.iter().map(to).fold(0.0, f64::max)
    };
    let near = known.iter().filter(|name| similarity(name) >= SIMILARITY_MIN);
    near.max_by(|one, other| similarity(one).total_cmp(&similarity(other)))
}
