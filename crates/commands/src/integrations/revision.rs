//! States the revision of the application that sends the other commands of a batch.
//!
//! An application states its catalog and its roles at each start. During a rolling deploy, a process of the earlier
//! release may start after one of the new release, and must not undo what that one has stated.
//!
//! Refusals: `integration_boundary` unless the caller is an integration; `stale` after a higher revision.

use crate::{Code, CommandEvents, Context, Refusal, command::Decide};
use charter_events::{Event, Namespace, PermissionsRegistered};
use charter_policy::Policy;

/// Records the revision of the caller's application, and is refused if a higher revision is recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StateRevision {
    /// A number that the application raises with each change of its catalog or its roles.
    pub revision: u32,
}

impl Decide for StateRevision {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let Some(integration) = policy.integration_served_by(ctx.caller) else {
            let detail = "only an integration has a revision";
            return Err(Refusal::for_field(Code::IntegrationBoundary, "revision", detail));
        };
        let recorded = policy.catalog_revision(&integration.name).unwrap_or_default();
        if self.revision < recorded {
            let detail =
                format!("revision {recorded} of the application has already set its catalog or its roles");
            return Err(Refusal::for_field(Code::Stale, "revision", detail));
        }
        if self.revision == recorded {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::new(vec![revision_event(&integration.name, self.revision)]))
    }
}

/// Returns the event after which a later integration of the same name begins without a revision.
pub(super) fn revision_reset(policy: &Policy, namespace: &Namespace) -> Option<Event> {
    let has_revision = policy.catalog_revision(namespace).is_some_and(|recorded| recorded > 0);
    has_revision.then(|| revision_event(namespace, 0))
}

fn revision_event(namespace: &Namespace, revision: u32) -> Event {
    PermissionsRegistered { namespace: namespace.clone(), revision: Some(revision), permissions: Vec::new() }
        .into()
}
