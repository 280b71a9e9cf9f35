//! Asks the evaluator about the decisions in a line of a summary. A summary compares two states of one history, but a
//! restore has to compare three states, of which two have gone separate ways.

use super::grant_times::{GrantTimes, SubjectAtTime};
use charter_events::{
    EligibilityId, ExternalId, ObjectId, ObjectType, PermissionKey, Scope, Subject, Timestamp, UserId,
};
use charter_policy::{
    Completeness, DiffChange, DiffFilter, Extent, LineKind, LineView, ObjectInParent, Policy, SummaryOptions,
};
use std::collections::BTreeSet;

/// The work of one summary, which takes some tens of seconds.
const SUMMARY_STEPS_MAX: u64 = 150_000_000;
/// The questions of one search, which take about as long.
const QUESTIONS_MAX: u64 = 50_000_000;
/// The id of an object that no application has registered.
const UNREGISTERED_ID: &str = "unregistered-00000000-0000-0000-0000-000000000000";

/// Some users, permissions and places, of which at least some decisions differ between two states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Region {
    /// The eligibility by which the users can ask for the permissions, if the region is not about access itself.
    pub(super) eligibility: Option<EligibilityId>,
    pub(super) users: Vec<UserId>,
    pub(super) permissions: Vec<PermissionKey>,
    pub(super) places: Vec<Scope>,
    pub(super) has_contents: bool,
    pub(super) has_exceptions: bool,
    pub(super) from: Option<Timestamp>,
    pub(super) until: Option<Timestamp>,
}

/// The regions in which a second state allows more than a first state, and those in which it allows less.
pub(super) struct Changes {
    pub(super) gains: Vec<Region>,
    pub(super) losses: Vec<Region>,
    /// Whether the comparison reached its limit, so that regions may be missing.
    pub(super) is_cut: bool,
}

/// Which of two states follows from the other. Their versions don't show that, because activating accounts raises them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Later {
    First,
    Second,
}

impl Changes {
    pub(super) fn between(first: &Policy, second: &Policy, later: Later, now: Timestamp) -> Self {
        let options = SummaryOptions {
            filter: DiffFilter::default(),
            looks_ahead: true,
            applicable_only: false,
            steps_max: SUMMARY_STEPS_MAX,
        };
        let summary = first.summarize_in_order(now, second, now, later == Later::First, &options);
        let regions =
            |change| summary.lines().filter(|line| line.change() == change).map(Region::of).collect();
        Self {
            gains: regions(DiffChange::Gained),
            losses: regions(DiffChange::Lost),
            is_cut: summary.completeness != Completeness::Whole,
        }
    }
}

/// A search has reached its limit.
pub(super) struct TooLarge;

/// Which decisions a search looks for: those that all states of `allowing` allow, and that `denying` denies.
pub(super) struct Search<'a> {
    pub(super) allowing: &'a [&'a Policy],
    pub(super) denying: &'a Policy,
    pub(super) now: Timestamp,
    /// When to ask again after a region's start. A region says nothing about how a third state decides over time.
    pub(super) further_times: &'a GrantTimes,
}

enum Target {
    Known(Scope),
    /// Stands for all objects of a container that have no rules of their own, including future objects.
    Unregistered(ObjectInParent),
}

/// A target, and the only users for whom it differs from an unregistered object. `None` means all users.
struct TargetForUsers {
    target: Target,
    only: Option<Vec<UserId>>,
}

/// A target, and the further times at which its decisions can change.
#[derive(Clone, Copy)]
struct TargetOverTime<'t> {
    target: &'t Target,
    further_times: &'t [SubjectAtTime],
}

impl Region {
    fn of(line: LineView<'_>) -> Self {
        Self {
            eligibility: match line.kind() {
                LineKind::Eligibility(id) => Some(id),
                LineKind::Access | LineKind::AccessOnceAccepted => None,
            },
            users: line.users().collect(),
            permissions: line.permissions().into_iter().cloned().collect(),
            places: line.places().map(|place| place.scope()).collect(),
            has_contents: line.extent() != Extent::ITSELF,
            has_exceptions: line.places().any(|place| place.exceptions().len() > 0),
            from: line.from(),
            until: line.until(),
        }
    }
}

impl Search<'_> {
    /// Returns the users of a region who have such a decision there.
    pub(super) fn users_in(&self, region: &Region) -> Result<Vec<UserId>, TooLarge> {
        let Some(tree) = self.allowing.first() else { return Ok(Vec::new()) };
        if let Some(eligibility) = region.eligibility {
            let differs = |user: &UserId| self.has_other_offer(tree, eligibility, *user, &region.places);
            return Ok(region.users.iter().copied().filter(differs).collect());
        }
        let mut open: BTreeSet<UserId> = region.users.iter().copied().collect();
        let mut questions = 0;
        let scopes = region.places.iter().flat_map(|place| scopes_in(tree, *place, region.has_contents));
        for scope in scopes {
            let further_times = self.further_times.reaching(scope, self.states());
            for TargetForUsers { target, only } in self.targets_at(tree, scope, region) {
                let target = TargetOverTime { target: &target, further_times: &further_times };
                for user in only.unwrap_or_else(|| open.iter().copied().collect()) {
                    if open.contains(&user) && self.is_found(region, user, target, &mut questions) {
                        open.remove(&user);
                    }
                }
            }
            if questions > QUESTIONS_MAX {
                return Err(TooLarge);
            }
            if open.is_empty() {
                break;
            }
        }
        Ok(region.users.iter().copied().filter(|user| !open.contains(user)).collect())
    }

    fn states(&self) -> impl Iterator<Item = &Policy> {
        self.allowing.iter().copied().chain([self.denying])
    }

    fn targets_at(&self, tree: &Policy, scope: Scope, region: &Region) -> Vec<TargetForUsers> {
        let object = scope.object().and_then(|id| tree.object(id));
        let is_contained_leaf =
            region.has_contents && object.is_some_and(|it| !it.is_container() && it.parent.is_some());
        let only = (is_contained_leaf && !region.places.contains(&scope))
            .then(|| self.users_with_own_rules(tree, scope));
        let mut targets = vec![TargetForUsers { target: Target::Known(scope), only: only.flatten() }];
        if let Some(container) = object.filter(|it| it.is_container() && region.has_contents) {
            let children = unregistered_children(tree, container.id).into_iter().map(Target::Unregistered);
            targets.extend(children.map(|target| TargetForUsers { target, only: None }));
        }
        targets
    }

    /// Returns the users who have grants on an object. Returns `None` if the object is special for other users too.
    fn users_with_own_rules(&self, tree: &Policy, scope: Scope) -> Option<Vec<UserId>> {
        let id = scope.object()?;
        let parent = tree.object(id)?.parent;
        let mut users = Vec::new();
        for state in self.states() {
            state.object(id).filter(|object| object.inherits && object.parent == parent)?;
            for grant in state.grants_at(scope) {
                let Subject::User(user) = grant.subject else { return None };
                users.push(user);
            }
        }
        users.sort_unstable();
        users.dedup();
        Some(users)
    }

    fn is_found(
        &self,
        region: &Region,
        user: UserId,
        asked: TargetOverTime<'_>,
        questions: &mut u64,
    ) -> bool {
        let TargetOverTime { target, further_times } = asked;
        let first = region.from.unwrap_or(self.now);
        let is_relevant = |further: &&SubjectAtTime| {
            first < further.time
                && region.until.is_none_or(|until| further.time < until)
                && self
                    .states()
                    .any(|state| state.subjects_of(user).any(|subject| subject == further.subject))
        };
        let later = further_times.iter().filter(is_relevant).map(|further| further.time);
        std::iter::once(first).chain(later).any(|time| {
            *questions += region.permissions.len() as u64;
            region.permissions.iter().any(|key| {
                let allows = |state: &Policy| match target {
                    Target::Known(scope) => state.check(user, key, *scope, time).allowed(),
                    Target::Unregistered(object) => {
                        state.check_with_parent(user, key, object, time).decision.allowed()
                    }
                };
                !allows(self.denying) && self.allowing.iter().all(|state| allows(state))
            })
        })
    }

    /// Whether the allowing states let a user ask for a role, and the denying state may not offer the same.
    fn has_other_offer(&self, tree: &Policy, id: EligibilityId, user: UserId, places: &[Scope]) -> bool {
        let Some(wanted) = tree.eligibility(id) else { return false };
        let is_offered = |state: &Policy| {
            state
                .usable_eligibilities_of(user, self.now)
                .any(|it| it.role == wanted.role && it.scope == wanted.scope)
        };
        let has_same_terms = |state: &Policy| {
            let other = self.denying;
            let permissions =
                |policy: &Policy| policy.role(wanted.role).map(|role| role.permissions.to_vec());
            let has_same_limits = |place: &Scope| {
                let is_capped =
                    state.ceilings_reaching(*place).chain(other.ceilings_reaching(*place)).next().is_some();
                placement(state, *place) == placement(other, *place)
                    && state.ceilings_reaching(*place).eq(other.ceilings_reaching(*place))
                    && (!is_capped || state.groups_of(user).eq(other.groups_of(user)))
            };
            permissions(state) == permissions(other) && places.iter().all(has_same_limits)
        };
        self.allowing
            .iter()
            .all(|state| is_offered(state) && !(is_offered(self.denying) && has_same_terms(state)))
    }
}

fn scopes_in(policy: &Policy, place: Scope, has_contents: bool) -> impl Iterator<Item = Scope> + '_ {
    let contents: Box<dyn Iterator<Item = ObjectId> + '_> = match place {
        _ if !has_contents => Box::new(std::iter::empty()),
        Scope::Global => Box::new(policy.objects().map(|object| object.id)),
        Scope::Object(container) => Box::new(policy.subtree(container)),
    };
    std::iter::once(place).chain(contents.map(Scope::Object))
}

/// Returns an unregistered container and another unregistered object. No grant tells further kinds of object apart.
fn unregistered_children(policy: &Policy, container: ObjectId) -> Vec<ObjectInParent> {
    let Ok(id) = UNREGISTERED_ID.parse::<ExternalId>() else { return Vec::new() };
    let application = policy.integration_of_object(container);
    let own_types =
        policy.object_types().filter(|it| application.is_none_or(|own| own.name == *it.namespace));
    let leaf = own_types.map(|it| &it.definition.name).find(|name| !policy.is_container_type(name.as_str()));
    let types: [Option<&ObjectType>; 2] = [policy.type_of_object(container), leaf];
    types
        .into_iter()
        .flatten()
        .map(|name| ObjectInParent::new(name.clone(), id.clone(), container, false))
        .collect()
}

/// Returns a place and the containers whose grants it inherits.
fn placement(policy: &Policy, place: Scope) -> Vec<ObjectId> {
    let first = place.object().and_then(|id| policy.object(id));
    let chain =
        std::iter::successors(first, |object| policy.object(object.parent.filter(|_| object.inherits)?));
    chain.map(|object| object.id).collect()
}
