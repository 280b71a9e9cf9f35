//! The runtime behind an agent. It runs a node for each table of `apps.toml`, and follows changes of that file.

use crate::{node::Node, options::Options};
use anyhow::{Result, bail};
use charter_input::with_invisible_character;
use charter_module_sdk::{Capabilities, Error, Progress, Runtime, Task, log_error, log_info};
use charter_read_file::read_small_text;
use clap::Parser;
use futures_util::future::join_all;
use std::{collections::BTreeMap, io::ErrorKind, path::PathBuf, time::Duration};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

const FILE: &str = "apps.toml";
const CACHE: &str = "cache";
const READ_EVERY: Duration = Duration::from_secs(2);

/// The runtime `actors`.
pub struct ActorsRuntime {
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl Runtime for ActorsRuntime {
    async fn start(data_folder: PathBuf) -> Result<Self, Error> {
        // Relative paths in the file begin there.
        std::env::set_current_dir(data_folder)?;
        let runtime = Self { stop: CancellationToken::new(), tasks: TaskTracker::new() };
        runtime.tasks.spawn(supervise(runtime.stop.clone()));
        runtime.tasks.close();
        Ok(runtime)
    }

    fn capabilities(&self) -> Result<Capabilities, Error> {
        Ok(Capabilities { version: env!("CARGO_PKG_VERSION").into(), ..Capabilities::default() })
    }

    async fn run(&self, _: Task, _: Progress<'_>) -> Result<Vec<u8>, Error> {
        Err(Error::invalid("this runtime takes no tasks: it follows deploys"))
    }

    async fn stop(&self) -> Result<(), Error> {
        self.stop.cancel();
        self.tasks.wait().await;
        Ok(())
    }
}

async fn supervise(stop: CancellationToken) {
    let mut nodes = BTreeMap::new();
    let mut reported = Vec::new();
    while !stop.is_cancelled() {
        let problems = match read_file() {
            Ok(wanted) => follow(wanted, &mut nodes).await,
            // A file that is being edited must not stop what runs.
            Err(error) => vec![format!("{FILE}: {error:#}")],
        };
        problems.iter().filter(|problem| !reported.contains(*problem)).for_each(log_error);
        reported = problems;
        stop.run_until_cancelled(tokio::time::sleep(READ_EVERY)).await;
    }
    join_all(nodes.into_values().map(Node::stop)).await;
}

/// Stops the nodes whose flags are no longer wanted, and starts the missing ones. Returns why some did not start.
async fn follow(wanted: Vec<(Vec<String>, Options)>, nodes: &mut BTreeMap<Vec<String>, Node>) -> Vec<String> {
    let unwanted: Vec<_> =
        nodes.extract_if(.., |flags, _| wanted.iter().all(|(other, _)| other != flags)).collect();
    join_all(unwanted.into_iter().map(|(_, node)| node.stop())).await;
    let mut problems = Vec::new();
    for (flags, options) in wanted {
        if let std::collections::btree_map::Entry::Vacant(entry) = nodes.entry(flags) {
            let app = options.app.as_ref().map(ToString::to_string).unwrap_or_default();
            match Node::start(options).await {
                Ok(node) => log_info(format_args!("{app} is listening on {}", entry.insert(node).url)),
                Err(error) => problems.push(format!("{app}: {error:#}")),
            }
        }
    }
    problems
}

fn read_file() -> Result<Vec<(Vec<String>, Options)>> {
    match read_small_text(FILE.as_ref()) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        text => parse(&text?),
    }
}

/// Each table is named like its app, and its keys are the flags of `charter-actors serve`.
fn parse(text: &str) -> Result<Vec<(Vec<String>, Options)>> {
    let apps: BTreeMap<String, toml::Table> = toml::from_str(text).map_err(|error| {
        let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        anyhow::anyhow!("line {line}: {}", with_invisible_character(error.message(), text, Some(line)))
    })?;
    let mut nodes = Vec::new();
    for (app, table) in apps {
        let mut flags = vec!["serve".to_owned(), format!("--app={app}")];
        for (key, value) in table {
            let values = value.as_array().cloned().unwrap_or_else(|| vec![value]);
            for value in values {
                flags.push(match value {
                    toml::Value::String(text) => format!("--{}={text}", key.replace('_', "-")),
                    toml::Value::Integer(number) => format!("--{}={number}", key.replace('_', "-")),
                    _ => bail!("{app}: `{key}` has to be a text, a number or a list of texts"),
                });
            }
        }
        let mut options = Options::try_parse_from(&flags).map_err(|error| {
            let message = error.to_string();
            let first_paragraph =
                message.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ");
            anyhow::anyhow!("{app}: {}", first_paragraph.split_whitespace().collect::<Vec<_>>().join(" "))
        })?;
        options.default_cache = Some(CACHE.into());
        nodes.push((flags, options));
    }
    Ok(nodes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_become_flags_however_the_file_is_saved() {
        let clean =
            "[\"acme/chat\"]\nbucket = \"b\"\nenv = [\"a=a.env\", \"b=b.env\"]\nresident_actors = 5\n";
        for text in [clean.to_owned(), format!("\u{feff}{}", clean.replace('\n', " # note\r\n"))] {
            let flags: Vec<_> = parse(&text).unwrap().into_iter().map(|(flags, _)| flags.join(" ")).collect();
            assert_eq!(
                flags,
                ["serve --app=acme/chat --bucket=b --env=a=a.env --env=b=b.env --resident-actors=5"]
            );
        }
    }

    #[test]
    fn mistakes_are_named() {
        for (text, message) in [
            ("\n[acme/chat]\n", "line 2: "),
            ("[\"acme/chat\"]\n", "acme/chat: the following required arguments were not provided: --bucket"),
            ("[\"acme/chat\"]\nbucket = \"b\"\nlisen = \"x\"\n", "acme/chat: unexpected argument '--lisen'"),
            ("[\"acme/chat\"]\nbucket = true\n", "`bucket` has to be a text"),
        ] {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.contains(message), "{error}");
        }
    }
}
