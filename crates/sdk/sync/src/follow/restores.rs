//! Notices that Charter was restored. No mark tells of the changes that a restore has lost, so everything is compared.

use crate::{
    api::{Beginning, Statement},
    context::Context,
    error::Error,
};
use charter_client::StatusCode;
use std::{convert::Infallible, time::Duration};

const LOOK_EVERY: Duration = Duration::from_secs(5);

/// Keeps an empty statement open, because a server refuses to continue a statement from before a restore or a loss.
/// It returns only if the token is refused.
pub(super) async fn watch(context: &Context) -> Result<Infallible, Error> {
    let mut earlier = None;
    loop {
        match look(context, &mut earlier).await {
            Err(error) if error.is_of_token() => return Err(error),
            // The earlier statement stays open through an outage, which the comparisons report.
            Err(error) => tracing::debug!(%error, "the server did not say whether it was restored"),
            Ok(()) => {}
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// The next statement begins before the earlier statement is tried, so that no restore falls between the two.
async fn look<'a>(context: &'a Context, earlier: &mut Option<Statement<'a>>) -> Result<(), Error> {
    let beginning = Beginning { kinds: vec!["user"], dry_run: true, ..Beginning::default() };
    let next = context.api().begin(&beginning).await?;
    if let Some(statement) = earlier {
        match statement.page(&[]).await {
            Ok(_) => {}
            Err(error) if is_refusal_of_cursor(&error) => context.api().note_restore(),
            Err(error) => return Err(error),
        }
    }
    *earlier = Some(next);
    Ok(())
}

/// A restored server either calls the cursor stale, or no longer has the key that signed the cursor.
fn is_refusal_of_cursor(error: &Error) -> bool {
    let Error::Charter(error) = error else { return false };
    let is_of_caller = |status| [StatusCode::UNAUTHORIZED, StatusCode::TOO_MANY_REQUESTS].contains(&status);
    error.status().is_some_and(|status| status.is_client_error() && !is_of_caller(status))
}
