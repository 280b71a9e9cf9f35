//! What a request for an escalation asks for by default, and the warnings about what it won't give.

use crate::{app::App, client::Client, exit::Outcome, output::text_of};
use charter_api_types::{EscalationCreate, EscalationDenies, EscalationDryRun, SubjectKind};
use serde_json::json;

/// Returns the length that the maximum leaves of a request. Asking for more would record that it was shortened, which
/// is misleading if the user named no length.
pub(crate) async fn seconds_within_maximum(client: &Client, request: &EscalationCreate) -> Outcome<u32> {
    let response = client.post_query("/escalation-dry-run", &[], request).await?;
    Ok(response.parse::<EscalationDryRun>()?.seconds)
}

pub(crate) fn warn_about_denies(app: &App, denies: Option<&EscalationDenies>) {
    let Some(denies) = denies else { return };
    if !denies.complete {
        app.out
            .warn("warning: not all denies were examined. `charter why` explains a permission that you lack");
    }
    for deny in &denies.items {
        let whom = match deny.subject {
            SubjectKind::User => "you",
            SubjectKind::Group => "a group of yours",
        };
        let permissions = deny.permissions.join(", ");
        let scope = text_of(&json!(deny.scope.as_deref().unwrap_or("an object that you can't see")));
        app.out.warn(&format!(
            "warning: grant {} denies {whom} {permissions} on {scope}, and the escalation does not lift that",
            deny.grant
        ));
    }
}
