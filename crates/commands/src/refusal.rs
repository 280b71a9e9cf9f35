//! The refusals of commands: one table of stable codes, and the structure that all refusals share.

use crate::advice::ASK_A_HOLDER;
use charter_error_codes::ErrorCode;
use charter_events::{GrantId, ObjectId};

/// The kind of a refusal. It determines the HTTP status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Class {
    /// 422: the command itself is invalid.
    Invalid,
    /// 401: the caller has to prove again who they are (RFC 9470).
    ProofRequired,
    /// 403: the caller may not do this.
    Forbidden,
    /// 404: the resource does not exist, or the caller may not see it. Both give the same response.
    NotFound,
    /// 409: the current state does not allow it.
    Conflict,
    /// 412: the target changed since the caller saw it.
    PreconditionFailed,
}

impl Class {
    /// Returns the HTTP status.
    pub const fn status(self) -> u16 {
        match self {
            Self::Invalid => 422,
            Self::ProofRequired => 401,
            Self::Forbidden => 403,
            Self::NotFound => 404,
            Self::Conflict => 409,
            Self::PreconditionFailed => 412,
        }
    }
}

macro_rules! codes {
    ($($(#[doc = $meaning:literal])+ $code:ident $text:literal $class:ident;)+) => {
        /// A stable code. It is part of the API: never renamed, never reused.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Code { $($(#[doc = $meaning])+ $code),+ }

        /// Every code, in the order of the table.
        pub const REFUSALS: &[Code] = &[$(Code::$code),+];

        impl Code {
            /// Returns the code as clients see it.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$code => $text),+ }
            }

            /// Returns the kind of the refusal.
            pub const fn class(self) -> Class {
                match self { $(Self::$code => Class::$class),+ }
            }

            /// Returns the code with its status and its meaning.
            pub const fn error_code(self) -> ErrorCode {
                let meaning = match self { $(Self::$code => concat!($($meaning),+)),+ };
                ErrorCode::of_row(self.class().status(), self.as_str(), meaning)
            }
        }
    };
}

impl From<Code> for ErrorCode {
    fn from(code: Code) -> Self {
        code.error_code()
    }
}

codes! {
    /// The change demands a fresh proof of who the caller is. The session stays valid: step up, and send it again.
    InsufficientUserAuthentication "insufficient_user_authentication" ProofRequired;

    /// The caller lacks the permission that the command requires on this scope; `missing` contains it.
    Forbidden "forbidden" Forbidden;
    /// The permissions of the caller's token do not include the permission that the command requires; `missing`
    /// contains it.
    TokenTooNarrow "token_too_narrow" Forbidden;
    /// The caller does not hold the permissions that they would grant, take over or take away; `missing` lists them.
    NotHeld "not_held" Forbidden;
    /// The caller holds the permissions now, but not for as long as the result would last; `missing` lists them.
    OutlivesHolder "outlives_holder" Forbidden;
    /// The caller's account is not active.
    InactiveCaller "inactive_caller" Forbidden;
    /// This command can't be sent with a token: the user has to sign in.
    SessionRequired "session_required" Forbidden;
    /// Your [sign-in is not recent](credentials.md#recent-sign-ins).
    RecentSignInRequired "recent_sign_in_required" Forbidden;
    /// Only the control plane itself sends this command.
    SystemOnly "system_only" Forbidden;
    /// Only the module that owns the resource, or an administrator, may do this. No caller can change the namespace
    /// `core`.
    ForeignNamespace "foreign_namespace" Forbidden;
    /// The caller has no eligibility for the role on this scope.
    NotEligible "not_eligible" Forbidden;
    /// The caller is not independent of the requester, of another approver, or of the access under review.
    SeparationOfDuties "separation_of_duties" Forbidden;
    /// An integration can't do this, or the change would cross the boundary of an integration.
    IntegrationBoundary "integration_boundary" Forbidden;
    /// The user has a second factor, and the change would bypass that factor.
    ProtectedByFactor "protected_by_factor" Forbidden;
    /// Only a permanent administrator or a user with `core.user.vouch` can set up sign-in for a privileged account, or
    /// hand it over.
    NotTrusted "not_trusted" Forbidden;

    /// The resource does not exist, or the caller may not see it.
    NotFound "not_found" NotFound;

    /// An identical grant exists.
    AlreadyGranted "already_granted" Conflict;
    /// Only an administrator may deny access to the owner of the object itself.
    OwnerDenied "owner_denied" Conflict;
    /// The owner's grant changes with a transfer and ends with the object. The role `owner` can't be assigned in
    /// another way.
    OwnerGrant "owner_grant" Conflict;
    /// A ceiling caps every permission that the grant, request, escalation or transfer would give to the user.
    AboveCeiling "above_ceiling" Conflict;
    /// A group or role that belongs to a folder would be used outside that folder.
    OutsideHome "outside_home" Conflict;
    /// No administrator would remain.
    LastAdministrator "last_administrator" Conflict;
    /// The container is not empty.
    NotEmpty "not_empty" Conflict;
    /// The user still owns objects; `objects` lists those that the caller may see.
    OwnsObjects "owns_objects" Conflict;
    /// The object type belongs to another namespace, or its meaning would change.
    AlreadyRegistered "already_registered" Conflict;
    /// A catalog file registered the namespace of a module, and the request does not say to take it over.
    NamespaceExists "namespace_exists" Conflict;
    /// The name, slug, external id or id is in use.
    NameTaken "name_taken" Conflict;
    /// The object would contain itself.
    Cycle "cycle" Conflict;
    /// The command would create more events than the limit; the detail contains the number.
    TooManyConsequences "too_many_consequences" Conflict;
    /// An administrator was already created.
    SetupClosed "setup_closed" Conflict;
    /// The installation, or a module of this name, already exists.
    AlreadyInstalled "already_installed" Conflict;
    /// The role is protected and can't be edited or deleted.
    ProtectedRole "protected_role" Conflict;
    /// A built-in group can't be changed, is never eligible or an approver, and takes only allows on objects.
    BuiltInGroup "built_in_group" Conflict;
    /// The status of the target does not allow this.
    InvalidState "invalid_state" Conflict;
    /// Another resource depends on the target.
    InUse "in_use" Conflict;
    /// An account would gain a privileged permission, but it has a keeper who is not trusted. Hand it over first.
    IdentityNotConfirmed "identity_not_confirmed" Conflict;
    /// A logged command can't be undone; the detail contains the event and the reason.
    NotUndoable "not_undoable" Conflict;
    /// The integration has reached its quota for this kind of resource.
    QuotaExceeded "quota_exceeded" Conflict;
    /// Another deploy changed the app first.
    Conflict "conflict" Conflict;
    /// The caller has a pending request for the same access.
    AlreadyRequested "already_requested" Conflict;
    /// The caller has opened as many access requests in 24 hours as the installation allows.
    TooManyAccessRequests "too_many_access_requests" Conflict;

    /// The target changed since the caller saw it.
    Stale "stale" PreconditionFailed;

    /// A limit would be exceeded; the detail contains it.
    LimitExceeded "limit_exceeded" Invalid;
    /// The key is not in the catalog.
    UnknownPermission "unknown_permission" Invalid;
    /// The object type is not in the catalog.
    UnknownObjectType "unknown_object_type" Invalid;
    /// A wildcard was given, but only permission keys are allowed.
    WildcardNotAllowed "wildcard_not_allowed" Invalid;
    /// A deny contains permission keys, not a role.
    DenyNeedsKeys "deny_needs_keys" Invalid;
    /// The role can't be assigned on this kind of scope.
    RoleScope "role_scope" Invalid;
    /// The permission does not apply to objects of this type.
    TypeMismatch "type_mismatch" Invalid;
    /// The permission is deprecated and can't be granted again.
    DeprecatedPermission "deprecated_permission" Invalid;
    /// The grant's `affects` or `child_types` is not valid on this scope.
    InvalidReach "invalid_reach" Invalid;
    /// The times contradict each other or have passed.
    InvalidTime "invalid_time" Invalid;
    /// The name has a special meaning, such as the form of an id, and can't be used.
    ReservedName "reserved_name" Invalid;
    /// The key or alias is outside the namespace that registers it.
    OutsideNamespace "outside_namespace" Invalid;
    /// A required value is empty.
    Empty "empty" Invalid;
    /// The same item is listed twice, or both added and removed.
    Duplicate "duplicate" Invalid;
    /// Only folders contain objects.
    NotAFolder "not_a_folder" Invalid;
    /// The credential does not fit the account, such as a password for a service.
    InvalidCredential "invalid_credential" Invalid;
    /// The rules of an eligibility are out of range, or contradict each other.
    InvalidRules "invalid_rules" Invalid;
    /// The reason, ticket or scope is not what the eligibility asks for.
    UnmetCondition "unmet_condition" Invalid;
}

/// The reason why a command was refused. Nothing was appended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}: {detail}", code.as_str())]
pub struct Refusal {
    /// The stable code.
    pub code: Code,
    /// The invalid field of the command, if a single field is invalid.
    pub field: Option<String>,
    /// The place of the refused item among the changes of a request, from 0.
    pub item: Option<u16>,
    /// A description for users. It never reveals what the caller may not see.
    pub detail: String,
    /// The missing permissions, in byte order, at most the first 20.
    pub missing: Vec<String>,
    /// Whether more permissions or objects exist than are listed.
    pub more: bool,
    /// For `owns_objects`: the objects that the caller may see, at most the first 20.
    pub objects: Vec<ObjectId>,
    /// For a refused addition to a home's group: the first 20 shares in its way that the caller may revoke.
    pub grants: Box<[GrantId]>,
}

impl Refusal {
    /// Creates a refusal that concerns the command as a whole.
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        Self {
            code,
            field: None,
            item: None,
            detail: detail.into(),
            missing: Vec::new(),
            more: false,
            objects: Vec::new(),
            grants: Box::default(),
        }
    }

    /// Creates a refusal that concerns one field of the command.
    pub fn for_field(code: Code, field: &str, detail: impl Into<String>) -> Self {
        Self { field: Some(field.to_owned()), ..Self::new(code, detail) }
    }

    /// Creates the refusal for a resource that is missing or hidden. The text is the same for both.
    pub(crate) fn not_found(field: &str) -> Self {
        Self::for_field(Code::NotFound, field, format!("no such {field}, or you can't see it"))
    }

    /// Creates the refusal for an exceeded limit.
    pub(crate) fn limit(field: &str, what: &str, maximum: usize) -> Self {
        Self::for_field(Code::LimitExceeded, field, format!("at most {maximum} {what}"))
    }

    /// Says what the permissions are needed for, and who can help, if the caller lacks the permissions now.
    pub(crate) fn describe_not_held(self, situation: impl std::fmt::Display) -> Self {
        self.advise_not_held(format!("{situation}. {ASK_A_HOLDER}"))
    }

    /// Like [`Self::describe_not_held`], with a description that has its own advice.
    pub(crate) fn advise_not_held(self, detail: impl Into<String>) -> Self {
        if self.code == Code::NotHeld { Self { detail: detail.into(), ..self } } else { self }
    }

    /// Says which of the changes of a request was refused.
    pub(crate) fn at_item(self, index: Option<usize>) -> Self {
        Self { item: index.and_then(|index| u16::try_from(index).ok()), ..self }
    }

    /// Adds a missing permission.
    pub(crate) fn missing(mut self, item: &str) -> Self {
        self.missing.push(item.to_owned());
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusal_codes_are_lowercase_and_unique() {
        let mut seen = std::collections::BTreeSet::new();
        for code in REFUSALS {
            let text = code.as_str();
            assert!(text.bytes().all(|b| b.is_ascii_lowercase() || b == b'_'), "{text}");
            assert!(seen.insert(text), "{text} is listed twice");
        }
    }
}
