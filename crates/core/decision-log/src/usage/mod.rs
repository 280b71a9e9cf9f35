//! Which access was used. Pure: it follows from the rows of a time and from the present policy.

mod count;
mod days;
mod last;

use crate::coverage::Coverage;
use charter_events::{Effect, GrantId, GroupId, Pattern, PermissionKey, RoleId, Subject, Timestamp, UserId};
use charter_policy::{ContentView, GrantView, Policy};
use days::UseDays;
use foldhash::fast::RandomState;
use last::{Holder, LastUses};
use std::{collections::BTreeSet, sync::Arc};

type HashMap<K, V> = std::collections::HashMap<K, V, RandomState>;
type HashSet<T> = std::collections::HashSet<T, RandomState>;

/// What the rows say about some access. Of several, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Use {
    /// No row depends on it. It is unused for the time in which no row is missing.
    NotRecorded,
    /// It has a permission that Charter itself checks, and one of its users has used Charter.
    PerhapsInCharter,
    PerhapsByFollowers,
    At(Timestamp),
}

pub struct UseReport {
    pub usage: Usage,
    pub coverage: Coverage,
}

/// The use of a policy's access. Its size follows that of the policy, not the number of rows.
pub struct Usage {
    pub(crate) policy: Arc<Policy>,
    pub(crate) now: Timestamp,
    pub(crate) rows: usize,
    named_follower_permissions: Option<Vec<Pattern>>,
    checked_by_charter: HashSet<PermissionKey>,
    keys_in_roles: HashMap<RoleId, Arc<[PermissionKey]>>,
    grants: HashMap<GrantId, UseDays>,
    last: LastUses,
    lists: HashMap<Subject, HashMap<PermissionKey, UseDays>>,
    visits: HashMap<Subject, UseDays>,
    role_keys: HashMap<RoleId, HashSet<PermissionKey>>,
    /// The policy no longer says which role these were used through.
    keys_of_ended_grants: HashSet<PermissionKey>,
    log_readers: BTreeSet<UserId>,
}

impl Usage {
    pub(crate) fn new(
        policy: Arc<Policy>,
        now: Timestamp,
        follower_permissions: Option<Vec<Pattern>>,
    ) -> Self {
        let of_core = policy.permissions().filter(|known| known.namespace == "core").map(|known| known.key);
        let types = policy.object_types().map(|known| known.definition);
        let of_types = types.flat_map(|it| [&it.read, &it.create, &it.manage]);
        let checked_by_charter = of_core.chain(of_types).cloned().collect();
        let matching = |patterns: &[Pattern]| -> Arc<[PermissionKey]> {
            let keys = policy.permissions().map(|known| known.key);
            keys.filter(|key| patterns.iter().any(|pattern| pattern.matches(key))).cloned().collect()
        };
        let keys_in_roles = policy.roles().map(|role| (role.id, matching(role.permissions))).collect();
        Self {
            policy,
            now,
            rows: 0,
            named_follower_permissions: follower_permissions,
            checked_by_charter,
            keys_in_roles,
            grants: HashMap::default(),
            last: LastUses::default(),
            lists: HashMap::default(),
            visits: HashMap::default(),
            role_keys: HashMap::default(),
            keys_of_ended_grants: HashSet::default(),
            log_readers: BTreeSet::new(),
        }
    }

    /// Returns the users who read the event log with a token.
    pub const fn log_readers(&self) -> &BTreeSet<UserId> {
        &self.log_readers
    }

    /// Returns what followers may decide. Unless the operator says otherwise, any reader of the log may be one.
    pub fn follower_permissions(&self) -> Vec<Pattern> {
        let assumed = || self.log_readers.first().map(|_| Pattern::all()).into_iter().collect();
        self.named_follower_permissions.clone().unwrap_or_else(assumed)
    }

    /// Returns `None` for a grant that the policy lacks.
    pub fn of_grant(&self, id: GrantId) -> Option<Use> {
        let grant = self.policy.grant(id)?;
        let by_checks = self.last.grants.get(&id).copied().map_or(Use::NotRecorded, Use::At);
        Some(by_checks.max(self.by_lists_or_unseen(Holder::Subject(grant.subject), &grant)))
    }

    /// Returns the time before which a grant can't have been used.
    pub fn start_of_grant(&self, id: GrantId) -> Option<Timestamp> {
        self.policy.grant(id).as_ref().map(last::start_of)
    }

    /// Returns how the user used the allows that the group has now.
    pub fn of_membership(&self, group: GroupId, user: UserId) -> Use {
        let member = Holder::Member { group, user };
        let by_checks = self.last.members.get(&member).copied().map_or(Use::NotRecorded, Use::At);
        let allows =
            self.policy.grants_of(Subject::Group(group)).filter(|grant| grant.effect == Effect::Allow);
        // Of several grants of one role, only the grant that began first has to be looked at.
        let mut first_starts: HashMap<RoleId, Timestamp> = HashMap::default();
        let different = allows.filter(|grant| {
            let ContentView::Role(role) = grant.content else { return true };
            let first = first_starts.entry(role).or_insert(Timestamp::MAX);
            let start = last::start_of(grant);
            start < std::mem::replace(first, start.min(*first))
        });
        different.map(|grant| self.by_lists_or_unseen(member, &grant)).fold(by_checks, Use::max)
    }

    fn by_lists_or_unseen(&self, holder: Holder, grant: &GrantView<'_>) -> Use {
        let keys = self.keys_of(grant);
        if let Some(time) = self.last.by_lists(holder, grant, &keys) {
            return Use::At(time);
        }
        let subject = match holder {
            Holder::Subject(subject) => subject,
            Holder::Member { user, .. } => Subject::User(user),
        };
        keys.iter().map(|key| self.unseen(subject, key)).fold(Use::NotRecorded, Use::max)
    }

    /// Returns the last question that needs a grant, even if another grant decided the question at the time.
    pub(crate) fn need_of(&self, grant: &GrantView<'_>) -> Use {
        last_of(self.grants.get(&grant.id)).max(self.without_checks(grant.subject, &self.keys_of(grant)))
    }

    /// Returns the most days on which a grant can have been used; `None` if followers may use it.
    pub(crate) fn days_used_max(&self, grant: &GrantView<'_>) -> Option<usize> {
        let mut days = self.grants.get(&grant.id).cloned().unwrap_or_default();
        for key in self.keys_of(grant).iter() {
            if self.followers_may_decide(key) {
                return None;
            }
            let unseen =
                self.lists_of(grant.subject, key).into_iter().chain(self.visits_with(grant.subject, key));
            unseen.for_each(|more| days.merge(more));
        }
        Some(days.count())
    }

    /// Whether a permission may have been used through a role, which these subjects have.
    pub(crate) fn may_be_used_in_role(
        &self,
        role: RoleId,
        holders: &BTreeSet<Subject>,
        key: &PermissionKey,
    ) -> bool {
        self.role_keys.get(&role).is_some_and(|keys| keys.contains(key))
            || self.keys_of_ended_grants.contains(key)
            || holders.iter().any(|holder| self.key_without_checks(*holder, key) != Use::NotRecorded)
    }

    pub(crate) fn keys_in_role(&self, role: RoleId) -> Arc<[PermissionKey]> {
        self.keys_in_roles.get(&role).cloned().unwrap_or_default()
    }

    pub(crate) fn keys_of(&self, grant: &GrantView<'_>) -> Arc<[PermissionKey]> {
        match &grant.content {
            ContentView::Role(role) => self.keys_in_role(*role),
            ContentView::Keys(keys) => keys.iter().copied().cloned().collect(),
        }
    }

    /// Returns the use that no row names a grant for.
    fn without_checks(&self, subject: Subject, keys: &[PermissionKey]) -> Use {
        keys.iter().map(|key| self.key_without_checks(subject, key)).fold(Use::NotRecorded, Use::max)
    }

    fn key_without_checks(&self, subject: Subject, key: &PermissionKey) -> Use {
        last_of(self.lists_of(subject, key)).max(self.unseen(subject, key))
    }

    fn unseen(&self, subject: Subject, key: &PermissionKey) -> Use {
        if self.followers_may_decide(key) {
            return Use::PerhapsByFollowers;
        }
        self.visits_with(subject, key).map_or(Use::NotRecorded, |_| Use::PerhapsInCharter)
    }

    fn lists_of(&self, subject: Subject, key: &PermissionKey) -> Option<&UseDays> {
        self.lists.get(&subject)?.get(key)
    }

    /// Returns the visits in which Charter may have checked a permission.
    fn visits_with(&self, subject: Subject, key: &PermissionKey) -> Option<&UseDays> {
        self.visits.get(&subject).filter(|_| self.checked_by_charter.contains(key))
    }

    fn followers_may_decide(&self, key: &PermissionKey) -> bool {
        match &self.named_follower_permissions {
            Some(patterns) => patterns.iter().any(|pattern| pattern.matches(key)),
            None => !self.log_readers.is_empty(),
        }
    }
}

fn last_of(days: Option<&UseDays>) -> Use {
    days.and_then(|days| days.last).map_or(Use::NotRecorded, Use::At)
}
