//! The columns that each kind of file may have.

/// The columns of one kind of file.
#[derive(Debug, Clone, Copy)]
pub struct Columns {
    /// The name of the kind, in the plural.
    pub what: &'static str,
    /// The members a line may have.
    pub members: &'static [&'static str],
    /// The members that are lists.
    pub lists: &'static [&'static str],
    /// The further columns that `ls -o csv` prints.
    pub listed: &'static [&'static str],
}

impl Columns {
    /// The columns of users.
    pub const USERS: Self = Self {
        what: "users",
        members: &["username", "kind", "display_name", "email", "login_name", "external_id", "status"],
        lists: &[],
        listed: &["name", "administrator"],
    };

    /// The columns of groups.
    pub const GROUPS: Self = Self {
        what: "groups",
        members: &["slug", "name", "members"],
        lists: &["members"],
        listed: &["group"],
    };

    /// The columns of a file server's accounts. `member_of` is not among the lists, because its names have spaces.
    pub const ACCOUNTS: Self =
        Self { what: "accounts", members: &["name", "sid", "type", "member_of"], lists: &[], listed: &[] };

    /// The columns of objects.
    pub const OBJECTS: Self = Self {
        what: "objects",
        members: &["type", "external_id", "name", "parent", "owner", "inherits"],
        lists: &[],
        listed: &[],
    };

    /// The columns of grants.
    pub const GRANTS: Self = Self {
        what: "grants",
        members: &[
            "subject",
            "role",
            "permissions",
            "scope",
            "effect",
            "not_before",
            "expires_at",
            "affects",
            "child_types",
        ],
        lists: &["permissions"],
        listed: &[
            "grant",
            "to",
            "what",
            "on",
            "reach",
            "until",
            "active",
            "live",
            "incomplete",
            "user_id",
            "group_id",
            "role_id",
            "object_id",
            "begins",
            "issued",
            "issued_by_id",
        ],
    };
}
