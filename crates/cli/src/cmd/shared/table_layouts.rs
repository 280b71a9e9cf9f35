//! How each kind of resource is shown in tables, and by which name other commands take it.

use super::row_words::{
    account_in_words, audit_in_words, ceiling_in_words, effective_in_words, grant_in_words, holder_in_words,
    user_in_words, with_hidden_parent,
};
use crate::output::{OWN_ROWS, TableLayout, column, csv_of_report};

pub(crate) const USER: TableLayout = TableLayout {
    of: "User",
    columns: &[
        column("USERNAME", "/username /id"),
        column("NAME", "/display_name"),
        column("LOGIN NAME", "/login_name").if_set(),
        column("APPLICATION", "/integration").if_set(),
        column("KIND", "/kind"),
        column("STATUS", "/status"),
        column("HAS LEFT", "/has_left").if_set(),
        column("ADMINISTRATOR", "/administrator"),
    ],
    name: "/username /id",
    view: Some(user_in_words),
};

/// Users in a list that may have their groups and their last sign-in.
pub(crate) const ACCOUNT: TableLayout = TableLayout {
    columns: &[
        column("USERNAME", "/username /id"),
        column("NAME", "/display_name"),
        column("LOGIN NAME", "/login_name").if_set(),
        column("APPLICATION", "/integration").if_set(),
        column("KIND", "/kind"),
        column("STATUS", "/status"),
        column("HAS LEFT", "/has_left").if_set(),
        column("ADMINISTRATOR", "/administrator"),
        column("GROUPS", "/groups").if_set(),
        column("LAST SIGN-IN", "/last_sign_in").if_set(),
        csv_of_report("accounts"),
    ],
    view: Some(account_in_words),
    ..USER
};

/// A user's identity at a provider.
pub(crate) const IDENTITY: TableLayout = TableLayout {
    of: "Identity",
    columns: &[column("ISSUER", "/issuer"), column("SUBJECT", "/subject")],
    name: "/subject",
    view: None,
};

/// References to users.
pub(crate) const USER_REF: TableLayout = TableLayout {
    of: "UserRef",
    columns: &[column("USERNAME", "/username /id"), column("NAME", "/display_name")],
    name: "/username /id",
    view: None,
};

pub(crate) const ROLE: TableLayout = TableLayout {
    of: "Role",
    columns: &[
        column("ROLE", "/slug"),
        column("NAME", "/name"),
        column("SCOPE", "/scope"),
        column("PERMISSIONS", "/permissions"),
        csv_of_report("roles"),
    ],
    name: "/slug",
    view: None,
};

pub(crate) const CEILING: TableLayout = TableLayout {
    of: "Ceiling",
    columns: &[column("CEILING", "/slug"), column("ON", "/on"), column("SAYS", "/summary")],
    name: "/slug",
    view: Some(ceiling_in_words),
};

pub(crate) const GROUP: TableLayout = TableLayout {
    of: "Group",
    columns: &[
        column("GROUP", "/slug"),
        column("NAME", "/name"),
        column("MEMBERS", "/members"),
        csv_of_report("groups"),
    ],
    name: "/slug",
    view: None,
};

/// References to groups.
pub(crate) const GROUP_REF: TableLayout = TableLayout {
    of: "GroupRef",
    columns: &[column("GROUP", "/slug"), column("NAME", "/name")],
    name: "/slug",
    view: None,
};

pub(crate) const OBJECT: TableLayout = TableLayout {
    of: "Object",
    columns: &[
        column("OBJECT", "/type+/external_id"),
        column("NAME", "/name"),
        column("IN", "/parent/type+/parent/external_id /parent_hidden"),
        column("OWNER", "/owner/username /owner/id"),
        column("INHERITS", "/inherits"),
    ],
    name: "/type+/external_id",
    view: Some(with_hidden_parent),
};

/// References to objects.
pub(crate) const OBJECT_REF: TableLayout = TableLayout {
    of: "ObjectRef",
    columns: &[column("OBJECT", "/type+/external_id"), column("NAME", "/name")],
    name: "/type+/external_id",
    view: None,
};

/// Users who gained or lost permissions. Several permissions share one row.
pub(crate) const CHANGE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("USER", "/user"),
        column("CHANGE", "/change"),
        column("WHERE", "/place"),
        column("BECAUSE", "/because"),
        column("WHAT", "/permissions"),
    ],
    name: "/user",
    view: None,
};

pub(crate) const GRANT: TableLayout = TableLayout {
    of: "Grant",
    columns: &[
        column("GRANT", "/id"),
        column("EFFECT", "/effect"),
        column("TO", "/to"),
        column("WHAT", "/what"),
        column("ON", "/on"),
        column("REACH", "/reach"),
        column("FROM", "/not_before").if_set(),
        column("UNTIL", "/expires_at"),
        column("ACTIVE", "/active"),
        column("GIVEN BY", "/given_by").if_set(),
        column("ADDED TO THE GROUP BY", "/added_by").if_set(),
        csv_of_report("grants"),
    ],
    name: "/id",
    view: Some(grant_in_words),
};

pub(crate) const PERMISSION: TableLayout = TableLayout {
    of: "Permission",
    columns: &[
        column("PERMISSION", "/key"),
        column("ON", "/object_types"),
        column("DESCRIPTION", "/description"),
        column("DEPRECATED", "/deprecated"),
    ],
    name: "/key",
    view: None,
};

pub(crate) const OBJECT_TYPE: TableLayout = TableLayout {
    of: "ObjectTypeInfo",
    columns: &[
        column("TYPE", "/name"),
        column("NAMESPACE", "/namespace"),
        column("READ", "/read"),
        column("CREATE", "/create"),
        column("MANAGE", "/manage"),
    ],
    name: "/name",
    view: None,
};

pub(crate) const TOKEN: TableLayout = TableLayout {
    of: "Token",
    columns: &[
        column("TOKEN", "/id"),
        column("NAME", "/name"),
        column("ISSUED", "/issued_at"),
        column("UNTIL", "/expires_at"),
        column("PERMISSIONS", "/permissions"),
        column("MADE BY", "/made_by/username"),
        column("SECRET LOST", "/secret_lost").if_set(),
    ],
    name: "/id",
    view: None,
};

pub(crate) const SESSION: TableLayout = TableLayout {
    of: "Session",
    columns: &[
        column("SESSION", "/id"),
        column("CURRENT", "/current"),
        column("LAST USED", "/last_used"),
        column("UNTIL", "/expires_at"),
        column("BEGAN BY", "/began_by"),
        column("FROM", "/address"),
    ],
    name: "/id",
    view: None,
};

/// Users who have a permission.
pub(crate) const ALLOWED_USER: TableLayout = TableLayout {
    of: "UserAccess",
    columns: &[column("USER", "/user/username /user/id"), column("HOW", "/how")],
    name: "/user/username /user/id",
    view: Some(holder_in_words),
};

/// The permissions of a user.
pub(crate) const EFFECTIVE: TableLayout = TableLayout {
    of: "EffectivePermission",
    columns: &[column("PERMISSION", "/permission"), column("STATE", "/state"), column("FROM", "/from")],
    name: "/permission",
    view: Some(effective_in_words),
};

/// The API describes events in their own schemas, which the tests of `charter audit events` cover.
pub(crate) const EVENT: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("OFFSET", "/offset"),
        column("RECORDED", "/recorded_at"),
        column("TYPE", "/type"),
        column("ACTOR", "/actor/kind"),
        column("VIA", "/via"),
        column("REASON", "/reason"),
    ],
    name: "/offset",
    view: None,
};

/// Entries of the audit history.
pub(crate) const AUDIT: TableLayout = TableLayout {
    of: "AuditEntry",
    columns: &[
        column("OFFSET", "/offset"),
        column("RECORDED", "/recorded_at").exact(),
        column("WHO", "/who"),
        column("WHAT", "/type"),
        column("ON", "/on"),
        column("CHANGE", "/change"),
        column("REASON", "/reason"),
        column("MOVEMENT", "/movement/kind").if_set(),
        column("ACCESS ENDED", "/movement/access_ended_at").if_set(),
        csv_of_report("history"),
    ],
    name: "/offset",
    view: Some(audit_in_words),
};
