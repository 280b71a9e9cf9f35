//! Members and schemas whose names misled, and the names that replace them. The old names stay valid: a response has
//! such a member under both names, a request may use either, and the OpenAPI document marks the old ones as deprecated.
//!
//! Owns the list of these names. The types in `dto` read and write the old names of members, which every version of the
//! server and the client knows.

mod document;
mod request;
mod response;

pub use document::{describe_old_names, schema_name};
pub(crate) use request::merge_old_names;
pub use response::WithBothNames;

/// A member with an old and a new name.
#[derive(Debug, PartialEq, Eq)]
pub struct RenamedMember {
    /// The schema that has the member. Its type in `dto` has the same name.
    schema: &'static str,
    pub(crate) old: &'static str,
    pub(crate) new: &'static str,
}

const fn renamed(schema: &'static str, old: &'static str, new: &'static str) -> RenamedMember {
    RenamedMember { schema, old, new }
}

/// Returns the renamed members of a schema. It runs for every struct that is read or written; inlined, the compiler
/// finds the result.
#[inline]
fn members_of(schema: &str) -> &'static [RenamedMember] {
    let all: &'static [RenamedMember] = &MEMBERS;
    let Some(first) = all.iter().position(|member| member.schema == schema) else { return &[] };
    all.get(first..).unwrap_or_default().chunk_by(|a, b| a.schema == b.schema).next().unwrap_or_default()
}

/// The members of one schema are next to each other.
const MEMBERS: [RenamedMember; 16] = [
    renamed("AccessChange", "place", "scope"),
    renamed("AuditResource", "name_then", "historical_name"),
    renamed("CurrentUser", "mask", "token_permissions"),
    renamed("Decision", "because", "reason_code"),
    renamed("DeviceAuthorization", "handle", "device_handle"),
    renamed("DeviceTokenRequest", "handle", "device_handle"),
    renamed("EffectivePermission", "because", "reason_code"),
    renamed("Explanation", "token_reaches", "token_allows"),
    renamed("Explanation", "without_token", "decision_without_token"),
    renamed("Grant", "live", "active"),
    renamed("PendingInvitation", "letter", "email_status"),
    renamed("ProjectionGeneration", "fault", "error"),
    renamed("Token", "mask", "permissions"),
    renamed("TokenRequest", "mask", "permissions"),
    renamed("UserAccess", "because", "reason_code"),
    renamed("UserAccess", "token_reaches", "token_allows"),
];

/// The old and the new names of schemas.
const SCHEMAS: [(&str, &str); 44] = [
    ("AllowedObjectsAnswer", "AllowedObjectsResponse"),
    ("AuditThing", "AuditResource"),
    ("AuthzenDecided", "AuthzenDecisionContext"),
    ("AuthzenFault", "AuthzenError"),
    ("AuthzenFound_AuthzenFoundAction", "AuthzenActionPage"),
    ("AuthzenFound_AuthzenFoundEntity", "AuthzenEntityPage"),
    ("AuthzenWanted", "AuthzenQueryEntity"),
    ("AuthzenWhy", "AuthzenReason"),
    ("Because", "DecisionReason"),
    ("ChangePlace", "ChangeScope"),
    ("CheckBatchAnswer", "CheckBatchResponse"),
    ("DeviceAsk", "DeviceTokenRequest"),
    ("DeviceStarted", "DeviceAuthorization"),
    ("DiffAnswer", "DiffResponse"),
    ("DiffEnd", "DiffVersion"),
    ("EffectiveAnswer", "EffectiveResponse"),
    ("EventReason", "UndoBlocker"),
    ("ForgottenRequest", "ForgotPasswordRequest"),
    ("GoThere", "OidcRedirect"),
    ("Holder", "UserAccess"),
    ("InvitationByProvider", "OidcInvitationRequest"),
    ("KeyState", "PermissionEntry"),
    ("LetterState", "EmailStatus"),
    ("List_AuditEntry", "AuditEntryList"),
    ("List_Grant", "GrantList"),
    ("List_Group", "GroupList"),
    ("List_ObjectRow", "ObjectList"),
    ("List_Operation", "OperationList"),
    ("List_Projection", "ProjectionList"),
    ("List_Role", "RoleList"),
    ("List_Server", "ServerList"),
    ("List_Session", "SessionList"),
    ("List_Token", "TokenList"),
    ("List_User", "UserList"),
    ("List_UserRef", "UserRefList"),
    ("List_WaitingInvitation", "PendingInvitationList"),
    ("Me", "CurrentUser"),
    ("ObjectRow", "Object"),
    ("PreviewAnswer", "PreviewResponse"),
    ("SignInWays", "SignInMethods"),
    ("UndoAsk", "UndoRequest"),
    ("Undone", "UndoResponse"),
    ("WaitingInvitation", "PendingInvitation"),
    ("WhoCanAnswer", "WhoCanResponse"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_member_is_found_by_its_schema() {
        for member in &MEMBERS {
            let found = members_of(member.schema);
            assert!(
                found.contains(member) && found.iter().all(|it| it.schema == member.schema),
                "{member:?}"
            );
        }
        assert!(members_of("CheckRequest").is_empty());
    }
}
