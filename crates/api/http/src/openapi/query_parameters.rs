//! Descriptions of query parameters. Must not know which routes accept them: the access table defines that.

use super::{integer, number, one_of, text};
use charter_api_types::FindingKind;
use utoipa::openapi::{
    RefOr, Required,
    path::{Parameter, ParameterBuilder, ParameterIn},
    schema::Schema,
};

/// The name, the end of the path of the routes that the description is for, and the description. The first match
/// counts.
const DESCRIPTIONS: &[(&str, &str, &str)] = &[
    (
        "actor",
        "",
        "Only changes by this user (id, username or external id), by `module:<name>` or by `system`",
    ),
    ("administrator", "", "Only administrators, or only other users"),
    ("after", "", "The offset after which the events begin. Without it, they begin with the first one"),
    ("approvers", "/findings", "The group that approves, for the fixes that need one: its id or slug"),
    (
        "as_of",
        "",
        "An earlier offset or RFC 3339 time. The response then shows the state at that point. The only permission \
         needed is `core.audit.read`",
    ),
    ("attributes", "", "The attributes to return, separated by commas"),
    ("code", "", "The authorization code from the identity provider"),
    ("count", "", "The most resources on a page, up to 500. The default is 100"),
    ("caller", "/decisions", "Only those that this user asked for: id, username or external id"),
    ("cursor", "", "The value of `next` from the previous page"),
    ("details", "", "Whether to return the members that take more work than the decision"),
    ("digest", "", "Whether to return a digest of the policy"),
    ("error", "", "The error code of the identity provider, if the sign-in failed"),
    ("every_place", "", "Whether a change that applies everywhere is listed once for each scope"),
    ("excludedAttributes", "", "The attributes to leave out, separated by commas"),
    ("expires_before", "", "Only grants that expire before this RFC 3339 time"),
    ("days", "/findings", "The number of days whose use is examined. The default is 30"),
    ("filter", "", "The filter that the resources must match (RFC 7644, 3.4.2.2)"),
    ("fresh", "", "Whether the user has to sign in again at the identity provider, for a fresh proof"),
    ("from", "/audit", "Only changes from this offset or RFC 3339 time on"),
    ("from", "/decisions", "Only those that were asked at this RFC 3339 time or later"),
    ("from", "/sign-ins", "Only those from this RFC 3339 time on"),
    ("from", "", "The earlier version, as an offset or RFC 3339 time. It is required"),
    ("grant", "/decisions", "Only those that the grant with this id decided"),
    ("id", "/findings", "Only the finding with this id"),
    ("inherited", "/audit", "With `object`: whether to add the changes on its folders, groups and roles"),
    ("group", "/users", "Only members of this group: its id or slug"),
    ("iss", "", "The issuer URL of the identity provider"),
    ("kind", "/findings", "Only findings of this kind"),
    ("kind", "/items", "Only items of this kind"),
    ("kind", "", "Only accounts of this kind"),
    ("limit", "", "The most items on a page. The default is 100"),
    ("lines", "", "The most lines of the summary. The default is 50"),
    ("lines_from", "", "The value of the summary's `next` from the previous page"),
    (
        "names",
        "",
        "The most items of each list in a line. The default is 20. `lines` times `names` is at most 10,000",
    ),
    ("namespace", "", "Only permissions of this namespace"),
    ("object", "/decisions", "Only those on this object, as `<type>:<id or external id>`"),
    ("object", "/audit", "Only changes that concern this object, as `<type>:<id or external id>`"),
    (
        "object",
        "",
        "Only permissions on this object, as `<type>:<id or external id>`, or `global` for platform-wide ones",
    ),
    ("object_type", "", "Only permissions that can be granted on objects of this type"),
    ("offset", "", "The offset of the event"),
    ("outcome", "", "Only sign-ins that ended like this"),
    ("owner", "", "Only objects of this owner: the user's id, username or external id"),
    (
        "parent",
        "",
        "Only objects directly in this folder, as `folder:<id or external id>`, or `none` for the top level",
    ),
    ("permission", "/request-options", "Only roles that give this permission"),
    ("permission", "", "Only this permission"),
    ("q", "/sharing", "A part of the name of a user or group: at least 2 characters"),
    ("q", "", "Only entries that contain this text, in any case, with or without accents"),
    ("request", "", "A method, and a path or URL, such as `GET /servers/survival`. The default is `GET /`"),
    ("return_to", "", "The path of this installation to open after the sign-in. The default is `/`"),
    ("role", "", "Only grants of this role: its id or slug"),
    (
        "rows",
        "",
        "The most `changes`; with more, the request is refused. The default is 1,000. With 0, there is only the summary",
    ),
    (
        "revision",
        "",
        "For an integration: the revision of its application. After a request with a higher revision, this request is \
         refused with `stale`",
    ),
    ("scope", "/grants", "Only grants on this scope: `global`, or an object as `<type>:<id or external id>`"),
    ("scope", "/roles", "Only roles that can be granted platform-wide (`global`) or on objects (`object`)"),
    ("scope", "", "With `object`, only permissions that can be granted on objects"),
    ("shape", "", "Whether to return a list or a tree. The default is `flat`, a list"),
    ("sort", "/users", "The order: `name`, `created` or `changed`. A `-` before it reverses the order"),
    (
        "sort",
        "/objects",
        "The order: `name`, `type`, `created` or `changed`. A `-` before it reverses the order. `folders_first` sorts \
         folders and then other objects by name, and also works with `as_of`",
    ),
    ("sort", "", "The order: `name`, `slug`, `created` or `changed`. A `-` before it reverses the order"),
    ("sortBy", "", "The attribute to sort by. Without it, the oldest resource comes first"),
    ("sortOrder", "", "The sort direction. The default is `ascending`"),
    ("startIndex", "", "The index of the first resource to return, from 1"),
    (
        "state",
        "/escalations",
        "Only those in this state, `unreviewed` or `unconfirmed` ones, or `open` ones: those two, and all not ended",
    ),
    ("state", "/access-requests", "Only those in this state, as the caller knows it"),
    ("state", "/access-reviews", "Only those that are closed, or only the others"),
    ("state", "/items", "Only items in this state"),
    ("state", "", "The `state` that was sent to the identity provider"),
    ("status", "", "Only accounts with this status"),
    (
        "subject",
        "/audit",
        "Only changes that concern this subject: `user:<id, username or external id>` or `group:<id or slug>`",
    ),
    (
        "subject",
        "",
        "Only grants for this subject: `user:<id, username or external id>` or `group:<id or slug>`",
    ),
    ("to", "/audit", "Only changes up to this offset or RFC 3339 time"),
    ("to", "/decisions", "Only those that were asked at this RFC 3339 time or earlier"),
    ("to", "", "The later version, as an offset or RFC 3339 time. The default is the current version"),
    ("type", "/audit", "Only events of this type, such as `grant.issued`, or of this area, such as `grant`"),
    ("type", "", "Only objects of this type"),
    ("user", "/decisions", "Only those about this user: id, username or external id"),
    ("user", "/eligibilities", "Only those that this user can escalate by"),
    ("user", "/escalations", "Only those that this user requested"),
    ("user", "/sign-ins", "Only those to the account of this user: id, username or external id"),
    ("user", "", "Only permissions of this user: id, username or external id"),
    ("verdict", "/decisions", "Only checks with this verdict"),
    (
        "view",
        "/items",
        "Only those that wait for the caller or have their answer, that they can answer, or that have no reviewer",
    ),
    ("view", "", "Only the caller's own, or only those that wait for an answer that the caller can give"),
    (
        "words",
        "",
        "Only objects with each of these words in their name, their external id or the name of a folder above them, \
         and at least one in their own. The best fit comes first. It also works with `as_of`",
    ),
];

fn schema(name: &str, path: &str) -> Schema {
    match name {
        "limit" => number(1, Some(500)),
        "offset" => number(1, None),
        "after" => number(0, None),
        "rows" => number(0, Some(10_000)),
        "lines" => number(0, Some(500)),
        "lines_from" => number(0, Some(100_000_000)),
        "names" => number(1, Some(1_000)),
        "startIndex" | "count" => integer(),
        "shape" => one_of(&["flat", "tree"]),
        "revision" => number(0, Some(u32::MAX.into())),
        "days" => number(1, Some(3_650)),
        "verdict" => one_of(&["allow", "deny"]),
        "kind" if path.ends_with("/findings") => one_of(&FindingKind::ALL.map(FindingKind::as_str)),
        "kind" if path.ends_with("/items") => one_of(&["grant", "membership", "eligibility"]),
        "kind" => one_of(&["person", "service"]),
        "status" => one_of(&["active", "invited", "suspended", "awaiting_deletion", "erased"]),
        "state" if path.ends_with("/access-requests") => {
            one_of(&["pending", "granted", "declined", "withdrawn", "lapsed"])
        }
        "outcome" => one_of(&["accepted", "refused", "limited", "unavailable"]),
        "state" if path.ends_with("/access-reviews") => one_of(&["open", "closed"]),
        "state" if path.ends_with("/items") => {
            one_of(&["open", "kept", "revoked", "ended", "unanswered", "revoked_unanswered"])
        }
        "view" if path.ends_with("/items") => one_of(&["mine", "answerable", "without_reviewer"]),
        "view" => one_of(&["own", "to_answer"]),
        "administrator" => one_of(&["true", "false"]),
        "sortOrder" => one_of(&["ascending", "descending"]),
        "inherited" | "every_place" | "details" | "digest" | "fresh" => one_of(&["true", "false"]),
        "scope" if !path.ends_with("/grants") => one_of(&["global", "object"]),
        _ => text(),
    }
}

/// Describes a query parameter of a route.
pub(super) fn query_parameter(name: &str, path: &str) -> RefOr<Parameter> {
    let described = DESCRIPTIONS.iter().find(|(known, routes, _)| *known == name && path.ends_with(routes));
    ParameterBuilder::new()
        .name(name)
        .parameter_in(ParameterIn::Query)
        .required(Required::False)
        .description(described.map(|(.., description)| *description))
        .schema(Some(schema(name, path)))
        .build()
        .into()
}
