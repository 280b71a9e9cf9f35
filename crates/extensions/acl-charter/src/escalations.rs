//! The access that no file can state or remove: eligibilities, and running escalations.

use crate::{
    api::{Api, ObjectState, ROWS_MAX, name_of, path_of},
    entry::identity_of,
};
use charter_acl::{Error, Warning, WarningKind};
use charter_api_types::Eligibility;
use charter_events::CorePermission;
use std::collections::BTreeMap;

/// Either permission shows the eligibilities of an object. Without one, the server leaves them out without a trace.
const READ: &str = CorePermission::EscalationRead.as_str();
const CONFIGURE: &str = CorePermission::EscalationConfigure.as_str();

/// Lists them for each object, as warnings of its kind.
pub(crate) async fn on(api: &Api, objects: &[(&ObjectState, WarningKind)]) -> Result<Vec<Warning>, Error> {
    let mut warnings = Vec::new();
    if objects.is_empty() {
        return Ok(warnings);
    }
    let found = api.list::<Eligibility>("/eligibilities", &[], ROWS_MAX).await?;
    if found.has_more {
        let message = format!("only the first {ROWS_MAX} eligibilities of the installation were read");
        warnings.push(Warning { kind: WarningKind::Incomplete, path: String::new(), message });
    }
    let mut by_path: BTreeMap<String, Vec<Eligibility>> = BTreeMap::new();
    for eligibility in found.rows {
        by_path.entry(eligibility.scope.clone()).or_default().push(eligibility);
    }
    for (ObjectState { object, grants }, kind) in objects {
        let path = path_of(object);
        let mut warn = |kind, message| warnings.push(Warning { kind, path: path.clone(), message });
        if !object.permissions.iter().any(|key| key == READ || key == CONFIGURE) {
            warn(WarningKind::Incomplete, format!("its eligibilities are not shown: you need `{READ}`"));
        }
        for eligibility in by_path.get(&path).into_iter().flatten() {
            warn(*kind, describe(eligibility));
        }
        for grant in grants.iter().filter(|grant| grant.escalation_grant && grant.active) {
            let role = grant.role.as_ref().map(|role| format!(" to role:{}", role.slug)).unwrap_or_default();
            let end = grant.expires_at.map(|end| format!(" until {end}")).unwrap_or_default();
            warn(*kind, format!("{} is escalated{role}{end}", identity_of(grant).name));
        }
    }
    Ok(warnings)
}

fn describe(Eligibility { subject, role, rules, .. }: &Eligibility) -> String {
    let user = subject.user.as_ref().map(|user| format!("user:{}", name_of(user)));
    let group = subject.group.as_ref().map(|group| format!("group:{}", group.slug));
    let name = user.or(group).unwrap_or_else(|| "a hidden subject".to_owned());
    let approval = if rules.approvals.unwrap_or(0) == 0 { "without" } else { "with" };
    let proof = if rules.requires_proof { ", after a fresh proof" } else { "" };
    format!(
        "{name} may escalate to role:{role}, {approval} approval{proof}; only `charter request eligibility withdraw` ends that"
    )
}
