//! `charter serve`: runs the server, and prints what it reports.

use super::{dev_company, dev_server};
use crate::{
    app::App,
    exit::{Exit, Outcome},
    output::{Out, Progress},
};
use charter_server::{Manual, ManualFile, Options, Reporter, ServerError, StartProgress};
use std::{
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    options: Options,
    /// Run a temporary installation on a free port. Variables and the configuration file are not read
    #[arg(long, requires = "content")]
    dev: bool,
    /// With `--dev`: the catalog of your application. Its address and token are printed as one line of JSON
    #[arg(long, value_name = "FILE", requires = "dev", group = "content")]
    catalog: Option<PathBuf>,
    /// With `--dev` and `--catalog`: the token of your application, in place of a random token
    #[arg(long, value_name = "TOKEN", requires = "catalog", value_parser = dev_server::parse_token)]
    application_token: Option<charter_api_types::Secret>,
    /// With `--dev`: a made-up company with six weeks of history
    #[arg(long, requires = "dev", group = "content")]
    company: bool,
}

pub(crate) async fn run(app: &App, mut args: Args) -> Outcome {
    args.options.manual = Some(Manual { find: manual_file });
    let reporter = Arc::new(Terminal { out: app.out, bar: Mutex::new(None) });
    match args.catalog.filter(|_| args.dev) {
        Some(catalog) => {
            dev_server::run(app, args.options, &catalog, args.application_token, reporter).await?
        }
        None if args.company => dev_company::run(app, args.options, reporter).await?,
        None => charter_server::run(args.options, reporter).await?,
    }
    Ok(Exit::Done)
}

fn manual_file(address: &str) -> Option<ManualFile> {
    let file = charter_manual::site().get(address)?;
    Some(ManualFile { content_type: file.content_type, tag: &file.tag, bytes: &file.bytes })
}

struct Terminal {
    out: Out,
    bar: Mutex<Option<Progress>>,
}

impl Reporter for Terminal {
    fn announce(&self, text: &str) -> Result<(), ServerError> {
        self.out.text(text).map_err(|failure| ServerError::new(failure.message))
    }

    fn warn(&self, text: &str) {
        self.out.warn(text);
    }

    /// Shows a bar from the first report to the last one, so that a quick start shows none.
    fn progress(&self, StartProgress { done, total }: StartProgress) {
        let mut bar = self.bar.lock().unwrap_or_else(PoisonError::into_inner);
        if done < total {
            bar.get_or_insert_with(|| self.out.progress("reading the log", Some(total.get())))
                .set_position(done.get());
        } else if let Some(bar) = bar.take() {
            bar.finish();
        }
    }
}
