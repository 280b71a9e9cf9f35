//! Finds the data of integrations that may lack a change of their tables for longer than their maximum age.
//!
//! The reports of `charter application sync` are no events, so the caller passes them in. The evaluator knows nothing
//! of staleness, so code that acts on a decision has to ask this module first.

use crate::{Integration, Policy, SyncSettings};
use charter_events::{
    Effect, Namespace, ObjectId, Offset, PermissionKey, Scope, Subject, Timestamp, UserId, names::FOLDER,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};

/// Up to which time the commits of an integration's database are in effect, according to its last report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncProgress {
    /// The policy version at the report.
    pub version: Offset,
    /// The time for all data apart from `users` and `containers`. `None` until a whole pass has ended.
    pub current_at: Option<Timestamp>,
    /// The users who lag further behind.
    pub users: BTreeMap<UserId, Timestamp>,
    /// The containers that lag further behind.
    pub containers: BTreeMap<ObjectId, Timestamp>,
}

/// What is stale at one time. It is empty nearly always.
#[derive(Debug, Default)]
pub struct Staleness(Vec<StaleData>);

/// The stale data of one integration. Its text is the reason for a refusal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaleData {
    /// The name of the integration.
    pub name: Namespace,
    /// Its service.
    pub service: UserId,
    /// Its folder.
    pub folder: ObjectId,
    /// The users whose access in the whole folder is stale.
    pub users: Vec<UserId>,
    /// The containers whose content is stale. If everything is stale, this is the folder.
    pub containers: Vec<ObjectId>,
}

impl fmt::Display for StaleData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Charter may lack a change in the tables of the application `{}`: check `charter application sync`",
            self.name
        )
    }
}

impl StaleData {
    /// Whether all of the integration's data is stale.
    pub fn is_everything(&self) -> bool {
        self.containers.contains(&self.folder)
    }

    /// Returns the containers in which the access of a user is stale.
    fn places(&self, user: Option<UserId>) -> &[ObjectId] {
        if user.is_some_and(|user| self.users.contains(&user)) {
            std::slice::from_ref(&self.folder)
        } else {
            &self.containers
        }
    }
}

impl Policy {
    /// Returns the time up to which an integration's commits are in effect. `None` if only a whole pass can tell.
    ///
    /// A server may learn of the first pass before it learns of the first report. The time of that pass counts then.
    pub fn current_at(&self, settings: SyncSettings, progress: Option<&SyncProgress>) -> Option<Timestamp> {
        let of_start = settings.start.map(|(version, time)| (version, Some(time)));
        let of_report = progress.map(|it| (it.version, it.current_at));
        let (version, time) = of_start.into_iter().chain(of_report).max_by_key(|(version, _)| *version)?;
        time.filter(|_| self.restores().last().is_none_or(|restore| *restore <= version))
    }

    /// Returns what is stale. `reports` has the last report of each integration, by its service.
    pub fn staleness(&self, reports: &BTreeMap<UserId, SyncProgress>, now: Timestamp) -> Staleness {
        let of_integration = |(service, settings): (UserId, SyncSettings)| {
            let max_age = settings.max_age_seconds?;
            let is_too_old = |time: &Timestamp| time.plus_seconds(max_age) <= now;
            let progress = reports.get(&service);
            let is_everything = self.current_at(settings, progress).as_ref().is_none_or(is_too_old);
            let (users, mut containers) = match progress.filter(|_| !is_everything) {
                Some(it) => (keys_where(&it.users, is_too_old), keys_where(&it.containers, is_too_old)),
                None => (Vec::new(), Vec::new()),
            };
            if !is_everything && users.is_empty() && containers.is_empty() {
                return None;
            }
            let Integration { name, folder, .. } = self.integration_of_service(service)?;
            containers.extend(is_everything.then_some(*folder));
            Some(StaleData { name: name.clone(), service, folder: *folder, users, containers })
        };
        Staleness(self.followed_integrations().filter_map(of_integration).collect())
    }

    /// Whether a grant may give a user access to anything in a container.
    pub fn may_have_access_in(&self, user: UserId, container: ObjectId, now: Timestamp) -> bool {
        let place = Scope::Object(container);
        let subjects = self.groups_of(user).map(Subject::Group).chain([Subject::User(user)]);
        let mut allows = subjects.flat_map(|it| self.grants_of(it)).filter(|it| it.effect == Effect::Allow);
        self.is_administrator(user, now)
            || (!self.is_shut_out(user, place) && allows.any(|grant| self.overlaps(grant.scope, place)))
    }

    fn overlaps(&self, one: Scope, other: Scope) -> bool {
        self.is_within(one, other) || self.is_within(other, one)
    }
}

fn keys_where<Id: Copy>(times: &BTreeMap<Id, Timestamp>, holds: impl Fn(&Timestamp) -> bool) -> Vec<Id> {
    times.iter().filter(|(_, time)| holds(time)).map(|(id, _)| *id).collect()
}

impl Staleness {
    /// Whether nothing is stale.
    #[inline]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns each integration that has stale data.
    pub fn all(&self) -> &[StaleData] {
        &self.0
    }

    /// Returns the stale data on which a decision about a user and a scope depends.
    pub fn of_check(&self, policy: &Policy, user: Option<UserId>, scope: Scope) -> Option<&StaleData> {
        let holds_scope = |place: &ObjectId| policy.is_within(scope, Scope::Object(*place));
        self.0.iter().find(|stale| stale.places(user).iter().any(holds_scope))
    }

    /// Returns the stale data on which a question about all users on a scope depends.
    pub fn of_all_users(&self, policy: &Policy, scope: Scope) -> Option<&StaleData> {
        let mut users = self.0.iter().flat_map(|stale| stale.users.first()).copied().map(Some).chain([None]);
        users.find_map(|user| self.of_check(policy, user, scope))
    }

    /// Returns the stale data that can change who has a permission on a scope and below it.
    pub fn of_feed(&self, policy: &Policy, permission: &PermissionKey, scope: Scope) -> Option<&StaleData> {
        let overlaps = |place: &ObjectId| policy.overlaps(scope, Scope::Object(*place));
        self.0.iter().find(|stale| {
            policy.integration_of_service(stale.service).is_some_and(|it| it.covers(permission.as_str()))
                && stale.places(stale.users.first().copied()).iter().any(overlaps)
        })
    }

    /// Returns the stale data on which the list of a user's objects of a type depends. A stale container counts only if
    /// the user may have access there, so that one customer's trouble refuses no list in another customer.
    pub fn of_list(
        &self,
        policy: &Policy,
        user: Option<UserId>,
        object_type: &str,
        within: Scope,
        now: Timestamp,
    ) -> Option<&StaleData> {
        let can_have_type = |stale: &&StaleData| {
            let known = policy.object_type(object_type);
            known.is_some_and(|it| it.definition.name.is_folder() || *it.namespace == stale.name)
        };
        self.0.iter().filter(can_have_type).find(|stale| {
            let concerns = |place: &ObjectId| {
                let is_own_type = || object_type != FOLDER;
                let may_have_access = || user.is_some_and(|it| policy.may_have_access_in(it, *place, now));
                policy.overlaps(within, Scope::Object(*place))
                    && ((*place == stale.folder && is_own_type()) || may_have_access())
            };
            stale.places(user).iter().any(concerns)
        })
    }
}
