//! The text in which a digest covers a compound value. Each type lists its fields here, so a new field or variant does
//! not compile until it has a place. The names are part of the text: stored digests, and the fingerprints in the logs
//! of access reviews, depend on them. A new field must add nothing while it has its default value.

use crate::{ObjectTypeView, UserStatus};
use charter_events::{
    AccessReviewId, AccessReviewStarted, AccessReviewTermsSet, AccessSource, ActionAlias, Affects,
    AliasDefinition, CeilingId, CeilingSet, ChildTypes, Content, Effect, Eligibility, EligibilityId,
    EscalationRules, GrantId, GroupId, Hash, IntegrationCounts, LapseCause, NameTag, Namespace, ObjectId,
    ObjectType, ObjectTypeDefinition, Offset, Pattern, PermissionKey, ReviewItem, ReviewedAccess,
    ReviewedEligibility, ReviewedGrant, ReviewedMembership, RoleId, RoleScope, Scope, SeededRole,
    SinceLastReview, Slug, Subject, Timestamp, UserId, UserKind,
};

/// A value that a digest can cover.
pub(crate) trait Fields {
    fn text(&self) -> String;
}

/// Writes `Name { field: value, … }`.
pub(crate) fn record(name: &str, fields: &[(&str, String)]) -> String {
    let fields: Vec<String> = fields.iter().map(|(name, value)| format!("{name}: {value}")).collect();
    format!("{name} {{ {} }}", fields.join(", "))
}

macro_rules! records {
    ($($name:ident $(<$lifetime:lifetime>)? { $($field:ident)+ })+) => {$(
        impl Fields for $name $(<$lifetime>)? {
            fn text(&self) -> String {
                let Self { $($field),+ } = self;
                record(stringify!($name), &[$((stringify!($field), $field.text())),+])
            }
        }
    )+};
}

/// Writes `Variant` or `Variant(value)`.
macro_rules! variants {
    ($($name:ident { $($variant:ident $(($value:ident))?)+ })+) => {$(
        impl Fields for $name {
            fn text(&self) -> String {
                match self {
                    $(Self::$variant $(($value))? => {
                        stringify!($variant).to_owned() $(+ "(" + &$value.text() + ")")?
                    })+
                }
            }
        }
    )+};
}
pub(crate) use variants;

/// Writes `Name(value)`.
macro_rules! wrappers {
    ($($inner:ident: $($name:ident)+;)+) => {$($(
        impl Fields for $name {
            fn text(&self) -> String {
                format!("{}({})", stringify!($name), self.$inner().text())
            }
        }
    )+)+};
}

macro_rules! displayed {
    ($($name:ty)+) => {$(
        impl Fields for $name {
            fn text(&self) -> String {
                self.to_string()
            }
        }
    )+};
}

macro_rules! tuples {
    ($(($($type:ident $index:tt)+))+) => {$(
        impl<$($type: Fields),+> Fields for ($($type,)+) {
            fn text(&self) -> String {
                format!("({})", [$(self.$index.text()),+].join(", "))
            }
        }
    )+};
}

records! {
    AccessReviewStarted {
        review name by scope due_at only_scope only_changed revoke_unanswered items left_out
    }
    AccessReviewTermsSet { review step by due_at reviewers without_memberships repeats follows }
    AliasDefinition { alias key }
    CeilingSet { ceiling slug scope permissions binds excepts integration }
    Eligibility { id subject role scope rules }
    IntegrationCounts { users groups roles objects grants }
    ObjectTypeDefinition { name read create manage aliases }
    ObjectTypeView<'_> { definition namespace }
    ReviewItem { number access fingerprint since_last }
    ReviewedEligibility { eligibility subject role scope }
    ReviewedGrant { grant subject content scope effect affects child_types not_before expires_at }
    ReviewedMembership { group user }
}

variants! {
    AccessSource { Grant(id) Eligibility(id) Membership(id) }
    Affects { All SelfOnly ChildrenOnly SelfAndDirectChildren DirectChildrenOnly }
    ChildTypes { All Objects Containers }
    Content { Role(id) Keys(keys) }
    Effect { Allow Deny }
    LapseCause { Time RoleGrew RoleDeleted ObjectDeleted RequesterInactive ClockCorrected }
    ReviewedAccess { Grant(it) Eligibility(it) Membership(it) }
    RoleScope { Global Object Both }
    Scope { Global Object(id) }
    SeededRole { Administrator Owner Viewer Operator }
    SinceLastReview { New Changed Unchanged }
    Subject { User(id) Group(id) }
    UserKind { Person Service }
    UserStatus { Active Invited Suspended AwaitingDeletion Erased }
}

wrappers! {
    as_uuid: AccessReviewId CeilingId EligibilityId GrantId GroupId ObjectId RoleId UserId;
    as_str: ActionAlias Namespace ObjectType Pattern PermissionKey Slug;
    as_bytes: Hash NameTag;
    as_micros: Timestamp;
    get: Offset;
}

displayed!(bool u8 u32 u64 i64 usize uuid::Uuid);

tuples!((A 0 B 1) (A 0 B 1 C 2) (A 0 B 1 C 2 D 3) (A 0 B 1 C 2 D 3 E 4));

impl Fields for EscalationRules {
    fn text(&self) -> String {
        let Self {
            max_seconds,
            reason_pattern,
            ticket_required,
            approvers,
            approvals,
            denials,
            pending_seconds,
            activation_seconds,
            cooldown_seconds,
            extensions,
            break_glass,
            requires_proof,
        } = self;
        let mut fields = vec![
            ("max_seconds", max_seconds.text()),
            ("reason_pattern", reason_pattern.text()),
            ("ticket_required", ticket_required.text()),
            ("approvers", approvers.text()),
            ("approvals", approvals.text()),
            ("denials", denials.text()),
            ("pending_seconds", pending_seconds.text()),
            ("activation_seconds", activation_seconds.text()),
            ("cooldown_seconds", cooldown_seconds.text()),
            ("extensions", extensions.text()),
            ("break_glass", break_glass.text()),
        ];
        fields.extend(requires_proof.then(|| ("requires_proof", true.text())));
        record("EscalationRules", &fields)
    }
}

/// Writes the text as a string literal of Rust.
impl Fields for str {
    fn text(&self) -> String {
        let parts: Vec<String> =
            self.split('\'').map(|part| part.chars().flat_map(char::escape_debug).collect()).collect();
        format!("\"{}\"", parts.join("'"))
    }
}

impl Fields for String {
    fn text(&self) -> String {
        self.as_str().text()
    }
}

impl<T: Fields> Fields for Option<T> {
    fn text(&self) -> String {
        self.as_ref().map_or_else(|| "None".to_owned(), |value| format!("Some({})", value.text()))
    }
}

impl<T: Fields> Fields for [T] {
    fn text(&self) -> String {
        format!("[{}]", self.iter().map(T::text).collect::<Vec<_>>().join(", "))
    }
}

impl<T: Fields> Fields for Vec<T> {
    fn text(&self) -> String {
        self.as_slice().text()
    }
}

impl<T: Fields + ?Sized> Fields for &T {
    fn text(&self) -> String {
        T::text(self)
    }
}
