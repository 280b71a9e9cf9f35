//! The tables of `directory` and their columns. The server lists and searches from the policy, so only the columns
//! that SQL joins on or looks up have an index.

use crate::rows::{
    Column,
    Kind::{Bool, Int, Text, Uuid},
    TableSpec,
};

pub(super) const USERS: usize = 0;
pub(super) const GROUPS: usize = 1;
pub(super) const GROUP_MEMBERS: usize = 2;
pub(super) const ROLES: usize = 3;
pub(super) const ROLE_PERMISSIONS: usize = 4;
pub(super) const OBJECTS: usize = 5;
pub(super) const CEILINGS: usize = 6;
pub(super) const CEILING_PERMISSIONS: usize = 7;
pub(super) const CEILING_GROUPS: usize = 8;

const CHANGED_AT: Column =
    Column::new("changed_at", Int, "The offset of the last event that changed this row.");
const POSITION: Column =
    Column::new("position", Int, "The position in the order of creation, from 0. Never reused.");
const SEARCH: Column =
    Column::new("search", Text, "The text that searches use, in lower case, with and without accents.");
const NAME_KEY: Column =
    Column::new("name_key", Text, "The name in lower case without accents, for sorting.");

pub(super) const TABLES: &[TableSpec] = &[
    TableSpec {
        name: "users",
        about: "A user. Deleted users stay as rows. Names are encrypted in the log and in no table.",
        columns: &[
            Column::new("user_id", Uuid, "The id of the user."),
            Column::new("kind", Text, "`person` or `service`."),
            Column::new("status", Text, "`active`, `invited`, `suspended`, `awaiting_deletion` or `erased`."),
            Column::new("has_password", Bool, "Whether the user has a password."),
            Column::new(
                "has_identity",
                Bool,
                "Whether the user is linked to an identity at an identity provider.",
            ),
            Column::new("created_at", Int, "When the user was created or invited."),
            Column::maybe("erase_at", Int, "When the account is deleted, if it awaits deletion."),
            CHANGED_AT,
            POSITION,
        ],
        key: 1,
        indexes: &[&["status"]],
    },
    TableSpec {
        name: "groups",
        about: "A group of users.",
        columns: &[
            Column::new("group_id", Uuid, "The id of the group."),
            Column::new("slug", Text, "The unique slug."),
            Column::new("name", Text, "The display name."),
            NAME_KEY,
            SEARCH,
            Column::new("member_count", Int, "The number of members."),
            CHANGED_AT,
            POSITION,
        ],
        key: 1,
        indexes: &[&["slug"]],
    },
    TableSpec {
        name: "group_members",
        about: "The membership of a user in a group.",
        columns: &[
            Column::new("group_id", Uuid, "The id of the group."),
            Column::new("user_id", Uuid, "The id of the member."),
            Column::new("added_at", Int, "When the user was added."),
            Column::new("added_by_event", Int, "The offset of the event that added the user."),
        ],
        key: 2,
        indexes: &[&["user_id"]],
    },
    TableSpec {
        name: "roles",
        about: "A role.",
        columns: &[
            Column::new("role_id", Uuid, "The id of the role."),
            Column::new("slug", Text, "The unique slug."),
            Column::new("name", Text, "The display name."),
            NAME_KEY,
            SEARCH,
            Column::new(
                "scope",
                Text,
                "The scopes on which the role can be granted: `global`, `object` or `both`.",
            ),
            Column::maybe("seeded", Text, "The name of the built-in role; null for others."),
            CHANGED_AT,
            POSITION,
        ],
        key: 1,
        indexes: &[&["slug"]],
    },
    TableSpec {
        name: "role_permissions",
        about: "A permission of a role: a key, or a wildcard (`*`, `ns.*`, `ns.res.*`).",
        columns: &[
            Column::new("role_id", Uuid, "The id of the role."),
            Column::new("pattern", Text, "The permission key or wildcard."),
        ],
        key: 2,
        indexes: &[&["pattern"]],
    },
    TableSpec {
        name: "objects",
        about: "An object. A folder is an object of type `folder`.",
        columns: &[
            Column::new("object_id", Uuid, "The id of the object."),
            Column::new("object_type", Text, "The object type."),
            Column::maybe("external_id", Text, "The id of the object in an external system."),
            Column::new("name", Text, "The display name."),
            NAME_KEY,
            SEARCH,
            Column::maybe(
                "parent_id",
                Uuid,
                "The id of the folder that contains the object; null at the top.",
            ),
            Column::sparse("owner_id", Uuid, "The id of the owner."),
            Column::new("inherits", Bool, "Whether the object inherits the grants of the folders above it."),
            Column::new("created_at", Int, "When the object was created."),
            CHANGED_AT,
            POSITION,
        ],
        key: 1,
        indexes: &[&["object_type", "external_id"], &["parent_id"], &["owner_id"]],
    },
    TableSpec {
        name: "ceilings",
        about: "A ceiling. The tables of grants also have the grants that a ceiling caps.",
        columns: &[
            Column::new("ceiling_id", Uuid, "The id of the ceiling."),
            Column::new("slug", Text, "The slug, which is unique on its scope."),
            Column::maybe("folder_id", Uuid, "The id of the folder that it limits; null for the platform."),
            Column::new("caps_all", Bool, "Whether it caps all permissions."),
            Column::new("binds_everyone", Bool, "Whether it binds everyone."),
            Column::maybe("integration_id", Uuid, "The service of the integration that made it."),
            CHANGED_AT,
        ],
        key: 1,
        indexes: &[&["folder_id"]],
    },
    TableSpec {
        name: "ceiling_permissions",
        about: "A permission that a ceiling caps. A ceiling on all permissions has no such rows.",
        columns: &[
            Column::new("ceiling_id", Uuid, "The id of the ceiling."),
            Column::new("permission", Text, "The permission key."),
        ],
        key: 2,
        indexes: &[&["permission"]],
    },
    TableSpec {
        name: "ceiling_groups",
        about: "A group that a ceiling binds or excepts.",
        columns: &[
            Column::new("ceiling_id", Uuid, "The id of the ceiling."),
            Column::new("group_id", Uuid, "The id of the group."),
            Column::new("relation", Text, "`binds` or `excepts`."),
        ],
        key: 3,
        indexes: &[&["group_id"]],
    },
];
