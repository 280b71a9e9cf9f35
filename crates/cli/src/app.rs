//! What every command uses: the output, the server and secret in use, and prompts on the terminal.

use crate::{
    client::Client,
    contexts::{self, ContextFile, Contexts, DEFAULT_SERVER},
    exit::{Failure, Outcome, ResultExt},
    output::{Format, Out, TableLayout, text_of},
    prompts::{SECRET_BYTES_MAX, hidden_line, is_at_terminal, line_from_stdin, variable},
    proof::TerminalProver,
};
use charter_api_types::Secret;
use charter_server::input::{path_or_empty, text_file};
use clap::builder::TypedValueParser;
use std::{io::Read, path::PathBuf};

/// Options every command takes.
#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Globals {
    /// Output format: table, json, jsonl, yaml, csv, or name (names only)
    #[arg(
        short,
        long,
        global = true,
        value_enum,
        default_value_t,
        env = "CHARTER_OUTPUT",
        value_name = "FORMAT"
    )]
    #[arg(hide_possible_values = true, hide_env_values = true)]
    pub(crate) output: Format,
    /// Print data and errors only, no notes
    #[arg(short, long, global = true)]
    pub(crate) quiet: bool,
    /// Use this context instead of the current one
    #[arg(long, global = true, env = "CHARTER_CONTEXT", value_name = "NAME", hide_env_values = true)]
    pub(crate) context: Option<String>,
    /// Use this server, such as http://127.0.0.1:7400. A sign-in for another server is never sent to it
    #[arg(long, global = true, env = "CHARTER_SERVER", value_name = "URL", hide_env_values = true)]
    pub(crate) server: Option<String>,
    /// Use the API token in this file. `CHARTER_TOKEN` can hold the token itself
    #[arg(long, global = true, env = "CHARTER_TOKEN_FILE", value_name = "FILE", value_parser = path_or_empty())]
    #[arg(hide_env_values = true)]
    pub(crate) token_file: Option<PathBuf>,
    /// Use this configuration file of a server, for `serve` and other commands on its host
    #[arg(long, global = true, env = "CHARTER_SERVER_CONFIG", value_name = "FILE", value_parser = path_or_empty())]
    #[arg(hide_env_values = true)]
    pub(crate) config: Option<PathBuf>,
    /// Record why you make a change
    #[arg(long, global = true, value_name = "TEXT", value_parser = single_line())]
    pub(crate) reason: Option<String>,
    /// Show what a change would do, without making it
    #[arg(long, global = true)]
    pub(crate) preview: bool,
}

/// Options and output of one run of the program.
#[derive(Debug)]
pub(crate) struct App {
    /// Prints data and notes.
    pub(crate) out: Out,
    globals: Globals,
}

/// The server and the credential in use. Flags override `CHARTER_*` variables, which override the context file.
#[derive(Debug)]
pub(crate) struct Target {
    /// The name of the context in use.
    pub(crate) context: String,
    /// The server's address, without a trailing slash.
    pub(crate) server: String,
    /// The session's or token's secret, if the user is signed in.
    pub(crate) secret: Option<Secret>,
    /// Whether the secret is from a variable or a file, where this program can't replace it.
    pub(crate) is_secret_given: bool,
    /// A hint for a 401 response: the context's secret belongs to another server and is not sent.
    sign_in_hint: Option<String>,
}

impl App {
    pub(crate) fn new(globals: Globals) -> Self {
        Self { out: Out::new(globals.output, globals.quiet), globals }
    }

    /// The `--reason` of this run, which is recorded with every change.
    pub(crate) fn reason(&self) -> Option<String> {
        self.globals.reason.clone()
    }

    /// The server's configuration file from `--config`, if it is set.
    pub(crate) fn config_file(&self) -> Option<PathBuf> {
        self.globals.config.clone().filter(|path| !path.as_os_str().is_empty())
    }

    /// Whether changes are only previewed (`--preview`).
    pub(crate) const fn is_preview(&self) -> bool {
        self.globals.preview
    }

    /// Loads the context file.
    pub(crate) fn contexts(&self) -> Outcome<Contexts> {
        Contexts::load(&contexts::path()?)
    }

    /// The name of the context in use.
    pub(crate) fn context_name(&self, contexts: &Contexts) -> String {
        self.globals.context.clone().unwrap_or_else(|| contexts.current_name().to_owned())
    }

    /// Resolves the server and the secret. A context's secret is only used for the context's own server.
    pub(crate) fn target(&self) -> Outcome<Target> {
        let contexts = self.contexts()?;
        let name = self.context_name(&contexts);
        let context = contexts.contexts.get(&name);
        if self.globals.context.is_some() && context.is_none() && self.globals.server.is_none() {
            contexts.named(&name)?;
        }
        let context_server = context.map_or(DEFAULT_SERVER, |c| c.server.as_str()).trim_end_matches('/');
        let (server, context_secret) = contexts.sign_in(&name, self.globals.server.as_deref());
        let given = match &self.globals.token_file {
            Some(file) if !file.as_os_str().is_empty() => Some(secret_from_file(file)?),
            _ => variable("CHARTER_TOKEN").map(Secret::new),
        };
        let is_secret_given = given.is_some();
        let secret = given.or(context_secret);
        let is_withheld = secret.is_none() && context.is_some_and(|c| c.secret.is_some());
        let sign_in_hint = is_withheld.then(|| {
            format!(
                "the sign-in of the context `{name}` belongs to {context_server}, and is not sent to {server}"
            )
        });
        Ok(Target { context: name, server, secret, is_secret_given, sign_in_hint })
    }

    /// Creates a client of the server in use, with the credential if there is one. At a terminal it asks for a fresh
    /// proof when the server demands one.
    pub(crate) fn client(&self) -> Outcome<Client> {
        let target = self.target()?;
        if self.globals.context.is_some() && target.secret.is_none() {
            // A mistyped name would look like a missing sign-in.
            self.contexts()?.named(&target.context)?;
        }
        let mut client = Client::new(target.server.clone(), target.secret.clone(), self.reason())?;
        if let Some(secret) = target.secret
            && !target.is_secret_given
            && is_at_terminal()
        {
            let prover = TerminalProver { context: target.context, server: target.server, out: self.out };
            client = client.with_session(secret, prover);
        }
        Ok(client.with_sign_in_hint(target.sign_in_hint).with_preview(self.globals.preview))
    }

    /// Reports a change: as a note in the table format, as the changed resource in all others.
    pub(crate) fn report_change(
        &self,
        kind: &str,
        what: &str,
        shape: &TableLayout,
        value: &serde_json::Value,
    ) -> Outcome<()> {
        self.report(&format!("{kind} {} {what}.", shape.name_of(value)), shape, value)
    }

    /// Reports a change with a text of its own.
    pub(crate) fn report(&self, text: &str, shape: &TableLayout, value: &serde_json::Value) -> Outcome<()> {
        self.report_without_warnings(text, shape, value)?;
        warnings_of(value).for_each(|warning| self.out.warn(&format!("warning: {warning}")));
        Ok(())
    }

    pub(crate) fn report_without_warnings(
        &self,
        text: &str,
        shape: &TableLayout,
        value: &serde_json::Value,
    ) -> Outcome<()> {
        if self.out.format() == Format::Table {
            self.out.note(text);
            return Ok(());
        }
        self.out.one(shape, value)
    }

    /// Requires the user to type the name of what will be destroyed, unless `--yes` is given. Fails without a terminal.
    pub(crate) fn confirm(&self, yes: bool, what: &str, name: &str) -> Outcome<()> {
        if yes || self.is_preview() {
            return Ok(());
        }
        if !is_at_terminal() {
            return Err(Failure::usage(format!("this would {what}")).hint("add `--yes` to confirm it"));
        }
        self.out.warn(&format!("This will {what}. To confirm, type `{name}`:"));
        if line_from_stdin()?.trim() == name {
            Ok(())
        } else {
            Err(Failure::error(format!("cancelled: to confirm, type `{name}`")))
        }
    }

    /// Returns the given text or prompts for it. Without a terminal it fails and names the missing flag.
    pub(crate) fn text_or_prompt(&self, given: Option<String>, prompt: &str, flag: &str) -> Outcome<String> {
        match given {
            Some(text) => Ok(text),
            None if is_at_terminal() => {
                self.out.warn(&format!("{prompt}:"));
                line_from_stdin()
            }
            None => Err(Failure::usage(format!("`{flag}` is missing"))
                .hint("`charter` only asks for it on a terminal")),
        }
    }

    /// Reads a password from stdin, from `CHARTER_PASSWORD` or from a prompt without echo.
    pub(crate) fn password(&self, from_stdin: bool, twice: bool) -> Outcome<Secret> {
        if from_stdin {
            return line_from_stdin().map(Secret::new);
        }
        if let Some(text) = variable("CHARTER_PASSWORD") {
            return Ok(Secret::new(text));
        }
        if !is_at_terminal() {
            return Err(Failure::usage("a password is needed")
                .hint("pass it to stdin with `--password-stdin`, or set `CHARTER_PASSWORD`"));
        }
        let text = hidden_line("Password: ")?;
        if twice && hidden_line("Again: ")? != text {
            return Err(Failure::error("the passwords differ"));
        }
        Ok(Secret::new(text))
    }
}

/// Pasted text may have line breaks, which a header can't.
fn single_line() -> impl TypedValueParser<Value = String> {
    clap::builder::StringValueParser::new()
        .map(|text| text.replace("\r\n", " ").replace(['\n', '\r', '\t'], " "))
}

pub(crate) fn secret_from_file(path: &std::path::Path) -> Outcome<Secret> {
    let what = format!("read `{}`", path.display());
    let mut bytes = Vec::new();
    let file = std::fs::File::open(path).context(&what)?;
    file.take(SECRET_BYTES_MAX).read_to_end(&mut bytes).context(&what)?;
    Ok(Secret::new(text_file::decode(path, &bytes)?.trim()))
}

/// Returns the warnings in the response to a change.
pub(crate) fn warnings_of(response: &serde_json::Value) -> impl Iterator<Item = String> {
    response.get("warnings").and_then(serde_json::Value::as_array).into_iter().flatten().map(text_of)
}
