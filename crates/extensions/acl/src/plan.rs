//! A plan: what a target will change, and what that means for its users. It is saved as JSON.

use serde::{Deserialize, Serialize};

/// The most rows of [`Plan::access`].
pub const ACCESS_ROWS_MAX: usize = 10_000;

/// The most paths, or inherited permissions, in one line.
const NAMES_MAX: usize = 12;

/// Joins the first names, and counts the others.
pub fn some_of(names: &[impl AsRef<str>]) -> String {
    let shown: Vec<_> = names.iter().take(NAMES_MAX).map(AsRef::as_ref).collect();
    match names.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

/// The changes that bring a target to the state that a set declares.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The [address](crate::Target::address) of the target that made the plan.
    pub target: String,
    /// The name of the set.
    pub set: String,
    /// The id of the set's newest apply or undo when the plan was made, or 0 if it had none. Only Charter's own
    /// objects need it here: the steps of other targets say what the set managed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_apply: Option<u64>,
    /// The changes, parents first. The list is empty exactly if applying the plan would do nothing.
    pub changes: Vec<Change>,
    /// Who gains and who loses access, in the words of a target that can sum it up, at any size.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub summary: Vec<String>,
    /// Who gains and who loses access, for each user and path.
    pub access: Vec<AccessChange>,
    /// How many rows `access` leaves out.
    pub access_omitted: usize,
    /// What may not work as its author expects.
    pub warnings: Vec<Warning>,
    /// The paths whose permissions the planning user could no longer change.
    pub lockouts: Vec<Lockout>,
    /// What the target needs to apply exactly this plan, and to notice that its state has moved. It holds no secret.
    pub steps: serde_json::Value,
}

impl Plan {
    /// Returns whether one of the warnings is of this kind.
    pub fn warns_of(&self, kind: WarningKind) -> bool {
        self.warnings.iter().any(|warning| warning.kind == kind)
    }

    /// Returns whether the target is known to be as the files say. A lack of changes alone does not show that.
    pub fn confirms_the_files(&self) -> bool {
        self.changes.is_empty()
            && !self.warns_of(WarningKind::Incomplete)
            && !self.warns_of(WarningKind::NotPurged)
    }
}

/// One change of one path.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    /// The path, in the target's spelling.
    pub path: String,
    /// The kind of change.
    pub action: Action,
    /// The entry as a [`Permission`](crate::Permission) is displayed, or the setting: `owner bob (was alice)`.
    pub what: String,
}

/// The kinds of changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// An entry is added.
    Add,
    /// An entry is removed.
    Remove,
    /// A declared entry exists already, and becomes a managed one.
    Adopt,
    /// Something else changes: the owner, the inheritance, the order of entries, or inherited entries.
    Set,
}

/// How the effective access of one user changes on one path.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccessChange {
    /// The user's name, or a group's if the target can't list its members.
    pub user: String,
    /// The path, in the target's spelling.
    pub path: String,
    /// The rights or permissions that the user gains.
    pub gains: Vec<String>,
    /// The rights or permissions that the user loses.
    pub loses: Vec<String>,
}

/// Something that may not work as its author expects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Warning {
    /// The kind, for scripts.
    pub kind: WarningKind,
    /// The path, in the target's spelling.
    pub path: String,
    /// One line in lower case, without a full stop.
    pub message: String,
}

/// The kinds of warnings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WarningKind {
    /// An identity inherits more than is declared for it.
    Narrowing,
    /// An identity that is to be absent keeps inherited access.
    StillInherited,
    /// The set no longer names a path, so its entries there are removed.
    Undeclared,
    /// Not everything could be seen: more may differ from the files, or gain and lose, than the plan lists.
    Incomplete,
    /// An eligibility or an escalation gives access that no file states.
    Escalation,
    /// The same on a path with `purge`, which is to have no other access than the files state.
    NotPurged,
    /// Anything that is particular to a target.
    Other,
}

impl Warning {
    /// Creates the warning that `identity` inherits more on `path` than is declared, so that the entry is left out.
    /// `inherited` names the surplus.
    pub fn narrowing(path: &str, identity: &str, inherited: &str) -> Self {
        let message = format!(
            "due to inherited permissions, a narrowing permission cannot be set: {identity} keeps {inherited}. \
             Change the permission where it is inherited from, or set `inherit_parent_permissions => false`"
        );
        Self { kind: WarningKind::Narrowing, path: path.to_owned(), message }
    }

    /// Like [`Self::narrowing`], for an entry that is set although it narrows nothing.
    pub fn narrowing_but_set(path: &str, identity: &str, inherited: &str) -> Self {
        let message = format!(
            "the entry is set, but an allow can't narrow inherited permissions: {identity} keeps {inherited}. \
             The entry also stays when the inherited permissions end. Change the permission where it is inherited \
             from, or set `inherit_parent_permissions => false`"
        );
        Self { kind: WarningKind::Narrowing, path: path.to_owned(), message }
    }

    /// Creates the warning that `identity` is to be absent from `path`, and inherits access there.
    pub fn still_inherited(path: &str, identity: &str, inherited: &str) -> Self {
        let message =
            format!("{identity} still inherits {inherited}: `absent` removes only explicit entries");
        Self { kind: WarningKind::StillInherited, path: path.to_owned(), message }
    }

    /// Creates the warning that the set no longer names `path`.
    pub fn undeclared(path: &str) -> Self {
        let message = "no file declares this path any more, so the set's entries are removed from it. \
                       If that is a surprise, a file of the set is missing";
        Self { kind: WarningKind::Undeclared, path: path.to_owned(), message: message.to_owned() }
    }
}

/// A path whose permissions a user can change now, and can't after the plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lockout {
    /// The user who made the plan.
    pub user: String,
    /// The path, in the target's spelling.
    pub path: String,
}
