//! The workload `RBAC-W`: U users, U/10 flat groups (each user in 5), O objects in a folder tree of depth 4, 3 grants
//! on each object (2 to groups, 1 to a user; 5% deny), 50 roles of 10 keys (10 of them with a resource wildcard), 200
//! keys, 10 administrators.
//!
//! Folders are among the O objects and have grants like the others. Every part derives from the seed and its number, so
//! even millions of events need no memory.

use super::{OBJECT_TYPE, initial_events, numbered, profile, role, to_u32};
use crate::{
    Rng,
    ids::{self, shaped},
    values::parsed,
};
use charter_events::{
    Affects, ChildTypes, Content, Effect, Event, EventMeta, GrantId, GrantIssued, GroupCreated, GroupId,
    GroupMemberAdded, ObjectCreated, ObjectId, Pattern, PermissionKey, RoleId, RoleScope, Scope, Subject,
    UserId, UserKind, UserRegistered,
};

/// The size of a workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Size {
    /// One tenth of S, for tests.
    Xs,
    /// 1,000 users, 10,000 objects.
    S,
    /// 10,000 users, 100,000 objects.
    M,
    /// 100,000 users, 1,000,000 objects.
    L,
    /// 100,000 users, 3,400,000 objects, and so more than 10 million grants.
    Xl,
}

impl Size {
    /// Users and objects, folders included.
    pub const fn counts(self) -> (usize, usize) {
        match self {
            Self::Xs => (100, 1_000),
            Self::S => (1_000, 10_000),
            Self::M => (10_000, 100_000),
            Self::L => (100_000, 1_000_000),
            Self::Xl => (100_000, 3_400_000),
        }
    }
}

impl std::str::FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "XS" | "xs" => Ok(Self::Xs),
            "S" | "s" => Ok(Self::S),
            "M" | "m" => Ok(Self::M),
            "L" | "l" => Ok(Self::L),
            "XL" | "xl" => Ok(Self::Xl),
            _ => Err("expected one of S, M, L, XL".to_owned()),
        }
    }
}

/// The number of keys in the catalog.
pub const KEYS: usize = 200;
/// The number of roles besides the built-in ones.
pub const ROLES: usize = 50;
/// The number of patterns in a role.
pub const ROLE_KEYS: usize = 10;
/// The number of roles that contain a resource wildcard.
pub const WILDCARD_ROLES: usize = 10;
/// The number of groups of each user.
pub const USER_GROUPS: usize = 5;
/// The number of grants on each object.
pub const OBJECT_GRANTS: usize = 3;
/// The number of users with a global grant of `administrator`. These are the first users.
pub const ADMINISTRATORS: usize = 10;
/// The number of keys that share a resource.
const RESOURCE_KEYS: usize = 10;

/// The content of a grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GrantedContent {
    /// Allows the keys of the role with this number.
    Role(usize),
    /// Denies the key with this number.
    DenyKey(usize),
}

/// A grant, described by numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WorkloadGrant {
    /// The number of the user or group.
    pub subject: usize,
    /// Whether the subject is a group.
    pub to_group: bool,
    /// The content of the grant.
    pub given: GrantedContent,
}

/// The workload of a size and a seed.
#[derive(Debug, Clone)]
pub struct RbacW {
    seed: u64,
    users: usize,
    objects: usize,
    /// The number of folders in a folder. The lowest folders contain all other objects instead.
    fan: usize,
    keys: Vec<PermissionKey>,
}

impl RbacW {
    /// Creates the workload of a size and a seed.
    pub fn new(size: Size, seed: u64) -> Self {
        let (users, objects) = size.counts();
        let mut fan = 1;
        while (fan + 1_usize).pow(4) <= objects {
            fan += 1;
        }
        let keys = (0..KEYS).map(|number| {
            let resource = number / RESOURCE_KEYS;
            let action = number % RESOURCE_KEYS;
            parsed(&format!("bench{}.resource{:02}.action{action}", resource / 5, resource % 5))
        });
        Self { seed, users, objects, fan, keys: keys.collect() }
    }

    /// Returns the number of users.
    pub const fn user_count(&self) -> usize {
        self.users
    }

    /// Returns the number of groups.
    pub const fn group_count(&self) -> usize {
        self.users / 10
    }

    /// Returns the number of objects, including folders.
    pub const fn object_count(&self) -> usize {
        self.objects
    }

    /// Returns the number of folders. These are the first objects.
    pub const fn folder_count(&self) -> usize {
        self.fan + self.fan * self.fan + self.fan * self.fan * self.fan
    }

    /// Returns the seed.
    pub const fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the keys, in byte order.
    pub fn keys(&self) -> &[PermissionKey] {
        &self.keys
    }

    /// Returns the id of the user with this number.
    pub const fn user_id(number: usize) -> UserId {
        UserId::new(shaped(1, number as u128))
    }

    /// Returns the id of the group with this number.
    pub const fn group_id(number: usize) -> GroupId {
        GroupId::new(shaped(2, number as u128))
    }

    /// Returns the id of the role with this number.
    pub const fn role_id(number: usize) -> RoleId {
        RoleId::new(shaped(3, number as u128))
    }

    /// Returns the id of the object with this number.
    pub const fn object_id(number: usize) -> ObjectId {
        ObjectId::new(shaped(4, number as u128))
    }

    /// Returns the id of the grant with this index on an object.
    pub const fn grant_id(object: usize, place: usize) -> GrantId {
        GrantId::new(shaped(5, (object * OBJECT_GRANTS + place) as u128))
    }

    /// Returns the number of an object's folder. The third level of folders contains all other objects.
    pub const fn parent(&self, object: usize) -> Option<usize> {
        let fan = self.fan;
        let second = fan;
        let third = fan + fan * fan;
        let leaves = self.folder_count();
        if object < second {
            None
        } else if object < third {
            Some((object - second) / fan)
        } else if object < leaves {
            Some(second + (object - third) / fan)
        } else {
            Some(third + (object - leaves) % (leaves - third))
        }
    }

    /// Returns the numbers of a user's groups.
    pub fn groups_of(&self, user: usize) -> [usize; USER_GROUPS] {
        let mut rng = Rng::part(self.seed, 1, user as u64);
        let mut groups = [usize::MAX; USER_GROUPS];
        for place in 0..USER_GROUPS {
            let mut group = rng.below(self.group_count());
            while groups[..place].contains(&group) {
                group = (group + 1) % self.group_count();
            }
            groups[place] = group;
        }
        groups
    }

    /// Returns the patterns of a role, sorted. The first [`WILDCARD_ROLES`] roles contain one wildcard.
    pub fn role_content(&self, number: usize) -> Vec<Pattern> {
        let mut rng = Rng::part(self.seed, 2, number as u64);
        let mut content = Vec::new();
        if number < WILDCARD_ROLES {
            let key = rng.pick(&self.keys);
            content.push(parsed(&format!("{}.{}.*", key.namespace(), key.resource())));
        }
        while content.len() < ROLE_KEYS {
            let key = Pattern::from(rng.pick(&self.keys).clone());
            if !content.contains(&key) {
                content.push(key);
            }
        }
        content.sort();
        content
    }

    /// Returns the grants on an object: two to groups and one to a user.
    pub fn grants_on(&self, object: usize) -> [WorkloadGrant; OBJECT_GRANTS] {
        let mut rng = Rng::part(self.seed, 3, object as u64);
        std::array::from_fn(|place| {
            let to_group = place < 2;
            let subject = rng.below(if to_group { self.group_count() } else { self.users });
            let given = if rng.percent(5) {
                GrantedContent::DenyKey(rng.below(KEYS))
            } else {
                GrantedContent::Role(rng.below(ROLES))
            };
            WorkloadGrant { subject, to_group, given }
        })
    }

    /// Returns the events of the log. L has about 4.6 million events, which are generated one by one.
    pub fn events(&self) -> impl Iterator<Item = (EventMeta, Event)> + '_ {
        let roles = (0..ROLES).map(|number| {
            role(
                Self::role_id(number),
                &format!("role-{number}"),
                RoleScope::Both,
                self.role_content(number),
                None,
            )
        });
        let users = (0..self.users).map(|number| {
            let user = Self::user_id(number);
            let kind = UserKind::Person;
            UserRegistered { user, kind, profile: profile(number as u64) }.into()
        });
        let groups = (0..self.group_count()).map(|number| {
            let slug = format!("group-{number}");
            GroupCreated::new(Self::group_id(number), parsed(&slug), ids::shown(&slug)).into()
        });
        let members = (0..self.users).flat_map(|user| {
            self.groups_of(user).into_iter().map(move |group| {
                GroupMemberAdded { group: Self::group_id(group), user: Self::user_id(user) }.into()
            })
        });
        let administrators = (0..ADMINISTRATORS).map(|number| {
            let content = Content::Role(ids::role("administrator"));
            let grant = GrantId::new(shaped(6, number as u128));
            issued(grant, Subject::User(Self::user_id(number)), content, Scope::Global, Effect::Allow)
        });
        let objects = (0..self.objects).map(|number| self.object(number));
        let grants = (0..self.objects).flat_map(move |object| {
            (0..).zip(self.grants_on(object)).map(move |(place, grant)| self.grant(object, place, grant))
        });
        let first = initial_events(&self.keys).into_iter();
        numbered(
            first
                .chain(roles)
                .chain(users)
                .chain(groups)
                .chain(members)
                .chain(administrators)
                .chain(objects)
                .chain(grants),
        )
    }

    fn object(&self, number: usize) -> Event {
        let is_folder = number < self.folder_count();
        let name = format!("object-{number}");
        ObjectCreated {
            object: Self::object_id(number),
            object_type: parsed(if is_folder { "folder" } else { OBJECT_TYPE }),
            external_id: None,
            name: ids::shown(&name),
            parent: self.parent(number).map(Self::object_id),
            owner: None,
            inherits: true,
        }
        .into()
    }

    fn grant(&self, object: usize, place: usize, grant: WorkloadGrant) -> Event {
        let subject = if grant.to_group {
            Subject::Group(Self::group_id(grant.subject))
        } else {
            Subject::User(Self::user_id(grant.subject))
        };
        let (content, effect) = match grant.given {
            GrantedContent::Role(number) => (Content::Role(Self::role_id(number)), Effect::Allow),
            GrantedContent::DenyKey(number) => (Content::Keys(vec![self.keys[number].clone()]), Effect::Deny),
        };
        issued(
            Self::grant_id(object, place),
            subject,
            content,
            Scope::Object(Self::object_id(object)),
            effect,
        )
    }

    /// Returns the members of each group, by numbers.
    pub fn members(&self) -> Vec<Vec<u32>> {
        let mut members = vec![Vec::new(); self.group_count()];
        for user in 0..self.users {
            for group in self.groups_of(user) {
                members[group].push(to_u32(user));
            }
        }
        members
    }
}

fn issued(grant: GrantId, subject: Subject, content: Content, scope: Scope, effect: Effect) -> Event {
    GrantIssued {
        grant,
        subject,
        content,
        scope,
        effect,
        not_before: None,
        expires_at: None,
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
    .into()
}
