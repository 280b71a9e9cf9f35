//! `charter serve`: runs the server, and prints what it reports.

use crate::{
    app::App,
    exit::{Exit, Outcome},
    output::{Out, Progress},
};
use charter_server::{Options, Reporter, ServerError, StartProgress};
use std::sync::{Arc, Mutex, PoisonError};

pub(crate) async fn run(app: &App, options: Options) -> Outcome {
    charter_server::run(options, Arc::new(Terminal { out: app.out, bar: Mutex::new(None) })).await?;
    Ok(Exit::Done)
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
