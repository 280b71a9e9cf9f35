//! `charter application module call`: sends a request to the API of a module.

use super::parts;
use crate::{
    client::{Client, route},
    cmd::shared::documents::read_document,
    exit::{Failure, Outcome},
};
use reqwest::header::CONTENT_TYPE;
use std::{io::IsTerminal, path::PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The module
    name: String,
    /// The HTTP method
    #[arg(value_parser = ["GET", "POST", "PUT", "PATCH", "DELETE"], ignore_case = true)]
    method: String,
    /// The path in the module's API, such as `notes/shopping`
    path: String,
    /// The body, usually JSON
    body: Option<String>,
    /// Read the body from a text file; `-` is stdin
    #[arg(long, value_name = "FILE", conflicts_with = "body")]
    file: Option<PathBuf>,
    /// Move a large or binary file in parts, if the route offers that: GET prints it, and PUT sends `--file`
    #[arg(long, conflicts_with = "body")]
    parts: bool,
}

pub(super) async fn run(client: &Client, args: Args) -> Outcome<()> {
    if client.is_preview() {
        return Err(Failure::usage("`--preview` can't show what a module does"));
    }
    let (path, query) = args.path.split_at(args.path.find('?').unwrap_or(args.path.len()));
    let segments: Vec<_> =
        ["modules", &args.name, "api"].into_iter().chain(path.trim_matches('/').split('/')).collect();
    if args.parts {
        return match (args.method.to_uppercase().as_str(), &args.file, query) {
            ("GET", None, "") => parts::download(client, &route(&segments)?).await,
            ("PUT", Some(file), "") => parts::upload(client, &route(&segments)?, file).await,
            _ => Err(Failure::usage("`--parts` is for GET, or for PUT with `--file`, and takes no query")),
        };
    }
    let mut request = client.request(args.method.to_uppercase().parse()?, &(route(&segments)? + query));
    if let Some(body) = args.file.as_deref().map(read_document).transpose()?.or(args.body) {
        let is_json = serde_json::from_str::<serde::de::IgnoredAny>(&body).is_ok();
        request =
            request.header(CONTENT_TYPE, if is_json { "application/json" } else { "text/plain" }).body(body);
    }
    let mut bytes = client.bytes(request).await?;
    // Other users may have written the response, so it must not control a terminal. A file gets it unchanged.
    if std::io::stdout().is_terminal() && !bytes.is_empty() {
        let is_unsafe = |char: char| char.is_control() && !matches!(char, '\n' | '\t');
        bytes = (String::from_utf8_lossy(&bytes).trim_end().replace(is_unsafe, "\u{fffd}") + "\n").into();
    }
    crate::output::to_stdout(&bytes)
}
