//! Dense indexes, by which a policy refers to its data inside. They are numbered in order of creation and never reused.
//! A deleted item leaves a gap, so every position that was returned stays valid for the life of a log.

macro_rules! dense {
    ($($(#[$doc:meta])* $name:ident),+ $(,)?) => {$(
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        #[derive(serde::Serialize, serde::Deserialize)]
        pub(crate) struct $name(pub(crate) u32);

        impl $name {
            /// Returns the index into an array.
            pub(crate) const fn as_usize(self) -> usize {
                self.0 as usize
            }
        }
    )+};
}

/// Adds a value for an absent index, so that it takes no more space than the index.
macro_rules! optional {
    ($($name:ident),+) => {$(
        impl $name {
            /// The absent index.
            pub(crate) const NONE: Self = Self(u32::MAX);

            /// Returns `None` for [`Self::NONE`].
            pub(crate) const fn to_option(self) -> Option<Self> {
                if self.0 == u32::MAX { None } else { Some(self) }
            }
        }
    )+};
}

dense! {
    /// A user.
    UserIx,
    /// A group.
    GroupIx,
    /// A role.
    RoleIx,
    /// An object.
    ObjectIx,
    /// A permission key, registered or not.
    KeyIx,
    /// A set of keys that a grant gives.
    KeySetIx,
    /// An object type.
    TypeIx,
    /// A grant.
    GrantIx,
    /// An actor recorded with a grant.
    ActorIx,
}

optional!(UserIx, ObjectIx, GrantIx);

const GROUP: u32 = 1 << 31;

/// A user or a group in 32 bits. Users order before groups, as the evaluator needs them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) struct SubjectIx(pub(crate) u32);

/// A subject, unpacked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UserOrGroup {
    User(UserIx),
    Group(GroupIx),
}

impl UserIx {
    /// No user has it. As a subject it sorts after all users, and before all groups.
    pub(crate) const IMAGINARY: Self = Self(GROUP - 1);
}

impl ObjectIx {
    /// Stands for a deleted object, whose own index is no longer known. No object has this index.
    pub(crate) const DELETED: Self = Self(ITEMS_MAX as u32);
}

impl SubjectIx {
    pub(crate) const fn user(user: UserIx) -> Self {
        Self(user.0)
    }

    pub(crate) const fn group(group: GroupIx) -> Self {
        Self(group.0 | GROUP)
    }

    pub(crate) const fn is_group(self) -> bool {
        self.0 & GROUP != 0
    }

    pub(crate) const fn unpack(self) -> UserOrGroup {
        if self.is_group() {
            UserOrGroup::Group(GroupIx(self.0 & !GROUP))
        } else {
            UserOrGroup::User(UserIx(self.0))
        }
    }
}

const KIND_SHIFT: u32 = 30;
const INDEX: u32 = (1 << KIND_SHIFT) - 1;

/// The content of a grant in 32 bits: a role, one key, or an interned set of keys.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize,
)]
pub(crate) struct ContentIx(pub(crate) u32);

/// The content of a grant, unpacked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RoleOrKeys {
    Role(RoleIx),
    Key(KeyIx),
    Keys(KeySetIx),
}

impl ContentIx {
    pub(crate) const fn new(what: RoleOrKeys) -> Self {
        match what {
            RoleOrKeys::Role(role) => Self(role.0 & INDEX),
            RoleOrKeys::Key(key) => Self((key.0 & INDEX) | 1 << KIND_SHIFT),
            RoleOrKeys::Keys(set) => Self((set.0 & INDEX) | 2 << KIND_SHIFT),
        }
    }

    pub(crate) const fn unpack(self) -> RoleOrKeys {
        let index = self.0 & INDEX;
        match self.0 >> KIND_SHIFT {
            0 => RoleOrKeys::Role(RoleIx(index)),
            1 => RoleOrKeys::Key(KeyIx(index)),
            _ => RoleOrKeys::Keys(KeySetIx(index)),
        }
    }
}

/// The maximum number of items of one kind: what fits beside the tags above.
pub(crate) const ITEMS_MAX: usize = 1 << KIND_SHIFT;
