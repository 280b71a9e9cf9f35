//! The table of the limits that commands are decided with.

use charter_commands::{
    ACTS_FOR_GROUPS_MAX, AGENTS_MAX, BATCH_COMMANDS_MAX, INTEGRATIONS_MAX, Limits, MODULES_MAX,
    UNDO_EVENTS_MAX,
    access_reviews::{OPEN_REVIEWS_MAX, REVIEW_ANSWERS_MAX, REVIEW_ITEMS_MAX, REVIEW_PARTS_MAX},
};
use charter_events::{
    envelope::{REASON_BYTES_MAX, REQUEST_ID_BYTES_MAX},
    names::SEGMENT_BYTES_MAX,
};

pub(super) fn table() -> String {
    // Without `..`, so that a new limit does not compile until it is documented or left out here.
    let Limits {
        folder_depth_levels,
        role_content_items,
        inline_keys,
        group_members,
        subject_scope_grants,
        object_grants,
        command_events,
        payload_bytes,
        namespace_permissions,
        namespace_object_types,
        permission_object_types,
        type_aliases,
        user_tokens,
        token_permission_items,
        // These are set by an option, or only pace the server's own work.
        token_seconds: _,
        proof_demands: _,
        deletion_grace_micros_min: _,
        expired_grants: _,
        uninstall_step_events: _,
        escalation_seconds: _,
        access_requests_a_day: _,
        access_requests_need_reason: _,
    } = Limits::default();
    let rows = [
        ("levels of folders, with the object at the bottom", folder_depth_levels),
        ("members of a group", group_members),
        ("permissions and wildcards in a role", role_content_items),
        ("permissions in a grant without a role", inline_keys),
        ("grants of one subject on one scope", subject_scope_grants),
        ("grants on one object or folder", object_grants),
        ("API tokens of a user", user_tokens),
        ("permissions and wildcards that a token is limited to", token_permission_items),
        (
            "permissions in a namespace, as far as its catalog fits into one request of 1 MiB",
            namespace_permissions,
        ),
        ("object types in a namespace", namespace_object_types),
        ("object types of a permission", permission_object_types),
        ("aliases of an object type", type_aliases),
        ("bytes of a segment of a permission key, or of a type's name", SEGMENT_BYTES_MAX),
        (
            "objects, grants, groups and tokens of one offboarding",
            charter_commands::offboarding::OFFBOARDING_SUBCOMMANDS_MAX,
        ),
        ("items of an access review", REVIEW_ITEMS_MAX),
        ("access reviews that a larger scope is divided into", REVIEW_PARTS_MAX),
        ("items that one request answers", REVIEW_ANSWERS_MAX),
        ("open access reviews", OPEN_REVIEWS_MAX),
        ("modules", MODULES_MAX),
        ("agents", AGENTS_MAX),
        ("integrations", INTEGRATIONS_MAX),
        ("groups that an integration acts for", ACTS_FOR_GROUPS_MAX),
        ("commands that are decided as one, as for a SCIM message", BATCH_COMMANDS_MAX),
        ("events of a command", command_events),
        ("events of a command that can be undone", UNDO_EVENTS_MAX),
        ("bytes of an event's payload", payload_bytes),
        ("bytes of a reason", REASON_BYTES_MAX),
        ("bytes of a request id", REQUEST_ID_BYTES_MAX),
    ];
    let mut text = "| what | at most |\n|---|--:|\n".to_owned();
    for (what, limit) in rows {
        text += &format!("| {what} | {} |\n", with_commas(limit));
    }
    text
}

fn with_commas(number: usize) -> String {
    match number / 1_000 {
        0 => number.to_string(),
        thousands => format!("{},{:03}", with_commas(thousands), number % 1_000),
    }
}
