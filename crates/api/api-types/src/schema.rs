//! How value types of the events appear in the OpenAPI document. Documentation only: no value of these types exists.

use serde::Serialize;
use utoipa::ToSchema;

macro_rules! documented {
    ($(#[$doc:meta])* $name:ident as $shown:ident { $($variant:ident),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, Serialize, ToSchema)]
        #[schema(as = $shown)]
        #[serde(rename_all = "snake_case")]
        #[expect(missing_docs, reason = "the variants are those of the events' type of the same name")]
        pub enum $name { $($variant),+ }
    };
}

documented! {
    /// Whether a grant allows or denies its permissions.
    EffectSchema as Effect { Allow, Deny }
}
documented! {
    /// The levels that a grant on a folder applies to: the folder, its direct children, or all that lies below it.
    AffectsSchema as Affects { All, SelfOnly, ChildrenOnly, SelfAndDirectChildren, DirectChildrenOnly }
}
documented! {
    /// The kinds of objects below a folder that a grant applies to. Containers are folders.
    ChildTypesSchema as ChildTypes { All, Objects, Containers }
}
documented! {
    /// The scopes that a role can be granted on: the whole platform, objects, or both.
    RoleScopeSchema as RoleScope { Global, Object, Both }
}
documented! {
    /// A role that every installation has from the beginning.
    SeededRoleSchema as SeededRole { Administrator, Owner, Viewer, Operator }
}
documented! {
    /// The kind of account: of a person, or of a program (a service).
    UserKindSchema as UserKind { Person, Service }
}

/// Who issued a grant.
#[derive(Debug, Clone, Serialize, ToSchema)]
#[schema(as = Issuer)]
pub struct IssuerSchema {
    /// `user`, `service`, `module` or `system`.
    pub kind: String,
    /// The id of the user or service, or the name of the module. Absent for the system.
    #[schema(nullable = false)]
    pub id: Option<String>,
}
