//! Evaluates whether a user has a permission on a scope at a time, and why. This is the only place where entries are
//! matched and scopes decide. All queries use it, so no two queries can disagree.
//!
//! Steps, in order: inactive → unknown key → ceiling → administrator → nearest scope with a matching entry → not set.
//! At a scope, entries for the user come before those for their groups, and a deny before an allow.

use crate::{
    Decision, DecisionReason, Policy, SubjectKind, Verdict,
    containers::{
        index::{ContentIx, GrantIx, GroupIx, KeyIx, ObjectIx, RoleOrKeys, SubjectIx, UserIx, UserOrGroup},
        intern::Lookup,
    },
    state::{
        ceilings::Ceiling,
        entries::{Entries, Entry},
        keys::KeyRow,
        subject_filter::SubjectFilter,
        users::UserNode,
    },
    work,
};
use charter_events::{GrantId, ObjectId, PermissionKey, Scope, Timestamp, UserId};
use smallvec::SmallVec;

/// The length from which it is quicker to search a list of entries for the user than to read it from its start.
const SEARCHED_ENTRIES_MIN: usize = 6;

/// What a permission is evaluated on: a scope, or an imaginary object some levels below a folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Target {
    /// The object; [`ObjectIx::NONE`] is the global scope.
    pub(crate) object: ObjectIx,
    /// Levels below the object; 0 is the object itself.
    pub(crate) levels_below: usize,
    /// Whether the target is a folder.
    pub(crate) is_container: bool,
}

impl Target {
    pub(crate) const GLOBAL: Self = Self { object: ObjectIx::NONE, levels_below: 0, is_container: false };
}

/// A user and their groups.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Principal<'p> {
    pub(crate) user: UserIx,
    pub(crate) groups: &'p [GroupIx],
    subjects: SubjectFilter,
}

impl<'p> Principal<'p> {
    #[inline]
    pub(crate) fn new(user: UserIx, node: &'p UserNode) -> Self {
        Self { user, groups: &node.groups, subjects: node.subjects }
    }

    /// Returns an imaginary user in these groups, to whom no grant is addressed.
    pub(crate) fn member_of(groups: &'p [GroupIx]) -> Self {
        Self { user: UserIx::IMAGINARY, groups, subjects: SubjectFilter::of(UserIx::IMAGINARY, groups) }
    }

    /// Whether a subject is the user or a group of theirs.
    #[inline]
    pub(crate) fn includes(&self, subject: SubjectIx) -> bool {
        match subject.unpack() {
            UserOrGroup::User(user) => user == self.user,
            UserOrGroup::Group(group) => self.groups.binary_search(&group).is_ok(),
        }
    }
}

/// A registered key and its row in the catalog.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RequestedPermission<'p> {
    pub(crate) key: KeyIx,
    pub(crate) row: &'p KeyRow,
}

/// What is asked, in dense indexes.
#[derive(Debug)]
struct Question<'p> {
    principal: Principal<'p>,
    requested: RequestedPermission<'p>,
    is_container: bool,
}

/// The result of an evaluation, in dense indexes.
#[derive(Debug, Clone, Default)]
pub(crate) struct Evaluation {
    pub(crate) ruling: Option<Ruling>,
    /// All deciding grants.
    pub(crate) grants: SmallVec<[GrantIx; 4]>,
}

/// How it was decided, if any entry or ceiling matched.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ruling {
    Administrator,
    Ceiling,
    Grant { verdict: Verdict, scope: ObjectIx, subject: SubjectKind },
}

/// What a user has of a key by platform-wide wildcards, which no deny limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wildcard {
    Absent,
    /// A ceiling caps the key somewhere.
    Capped,
    Everywhere,
}

impl Evaluation {
    pub(crate) fn allowed(&self) -> bool {
        matches!(self.ruling, Some(Ruling::Administrator | Ruling::Grant { verdict: Verdict::Allow, .. }))
    }

    /// Adds a matching entry of the deciding scope, whose entries for the user must be added before those for groups.
    /// These then don't count, and a deny replaces the allows before it.
    #[inline]
    fn add(&mut self, entry: Entry, scope: ObjectIx) {
        let verdict = if entry.flags.is_deny() { Verdict::Deny } else { Verdict::Allow };
        let subject = if entry.subject.is_group() { SubjectKind::Group } else { SubjectKind::User };
        if let Some(Ruling::Grant { verdict: earlier_verdict, subject: earlier_subject, .. }) = self.ruling {
            match (earlier_verdict, verdict) {
                _ if earlier_subject != subject => return,
                (Verdict::Deny, Verdict::Allow) => return,
                (Verdict::Allow, Verdict::Deny) => self.grants.clear(),
                (Verdict::Allow, Verdict::Allow) | (Verdict::Deny, Verdict::Deny) => {}
            }
        }
        self.ruling = Some(Ruling::Grant { verdict, scope, subject });
        self.grants.push(entry.grant);
    }
}

/// The ceilings that an evaluation takes into account. A decision always counts all of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CountedCeilings {
    All,
    /// Leaves out the ceilings that bind everyone without exception.
    NamingGroups,
    None,
}

impl CountedCeilings {
    fn includes(self, ceiling: &Ceiling) -> bool {
        match self {
            Self::All => true,
            Self::NamingGroups => ceiling.named_groups().next().is_some(),
            Self::None => false,
        }
    }
}

/// Evaluates a policy at one time. It counts the entries visited: in a short list each entry; in a long one each
/// look-up of a subject and each entry found for it.
#[derive(Debug)]
pub(crate) struct Evaluator<'p> {
    pub(crate) policy: &'p Policy,
    pub(crate) now: Timestamp,
    pub(crate) visited: u64,
    counted_ceilings: CountedCeilings,
}

impl<'p> Evaluator<'p> {
    pub(crate) const fn new(policy: &'p Policy, now: Timestamp) -> Self {
        Self { policy, now, visited: 0, counted_ceilings: CountedCeilings::All }
    }

    /// Creates an evaluator for explanations, which say what would be decided if there were no ceilings.
    pub(super) const fn of_grants_alone(policy: &'p Policy, now: Timestamp) -> Self {
        Self::counting(policy, now, CountedCeilings::None)
    }

    pub(super) const fn counting(
        policy: &'p Policy,
        now: Timestamp,
        counted_ceilings: CountedCeilings,
    ) -> Self {
        Self { counted_ceilings, ..Self::new(policy, now) }
    }

    /// Evaluates a registered key for an active user on a target.
    #[inline(always)]
    pub(crate) fn evaluate(
        &mut self,
        principal: Principal<'p>,
        requested: RequestedPermission<'p>,
        target: Target,
    ) -> Evaluation {
        let mut evaluation = Evaluation::default();
        let visited_before = self.visited;
        let question = Question { principal, requested, is_container: target.is_container };
        let scopes = self.walk(&question, target, &mut evaluation);
        work::count(
            work::STEPS_OF_EVALUATION + scopes * work::STEPS_OF_SCOPE + (self.visited - visited_before),
        );
        evaluation
    }

    /// Returns how many scopes were read.
    fn walk(&mut self, question: &Question<'p>, target: Target, evaluation: &mut Evaluation) -> u64 {
        if !self.policy.ceilings.is_empty() && self.is_capped(question, target) {
            evaluation.ruling = Some(Ruling::Ceiling);
            return 0;
        }
        let mut found = Vec::new();
        self.add_administrator_grants(question, &mut found, evaluation);
        if evaluation.ruling.is_some() {
            return 0;
        }
        let subjects = question.principal.subjects;
        let mut visited = 0;
        let mut scopes = 0;
        for scope in self.policy.scope_chain(target) {
            let (candidates, cost) = candidates(scope.entries, &question.principal, &mut found);
            visited += cost;
            scopes += 1;
            for entry in candidates {
                if subjects.may_contain(entry.subject) {
                    self.add_if_it_counts(question, entry, scope.object, scope.distance, evaluation);
                }
            }
            if evaluation.ruling.is_some() {
                break;
            }
        }
        self.visited += visited as u64;
        scopes
    }

    /// Matches one entry of a scope. Few entries get this far, and the loop over all of them is quicker without it.
    #[inline(never)]
    fn add_if_it_counts(
        &self,
        question: &Question<'p>,
        entry: &Entry,
        scope: ObjectIx,
        distance: usize,
        evaluation: &mut Evaluation,
    ) {
        if self.content_includes(entry.content, question.requested)
            && question.principal.includes(entry.subject)
            && entry.flags.reaches(distance, question.is_container)
            && is_active(self.policy, *entry, self.now)
        {
            evaluation.add(*entry, scope);
        }
    }

    /// It is not inlined, so that the evaluation of a policy without ceilings stays as short as it can be.
    #[inline(never)]
    fn is_capped(&self, question: &Question<'p>, target: Target) -> bool {
        let mut ceilings =
            self.policy.ceilings_over(target.object).filter(|it| self.counted_ceilings.includes(it));
        ceilings.any(|ceiling| ceiling.caps(question.principal.groups, question.requested.key))
            && !self.policy.is_above_ceilings(question.principal, self.now)
    }

    /// Whether a platform-wide wildcard gives the user the key, and no ceiling caps it anywhere.
    pub(crate) fn allows_everywhere(
        &mut self,
        principal: Principal<'p>,
        requested: RequestedPermission<'p>,
    ) -> bool {
        self.wildcard(principal, requested) == Wildcard::Everywhere
    }

    pub(crate) fn wildcard(
        &mut self,
        principal: Principal<'p>,
        requested: RequestedPermission<'p>,
    ) -> Wildcard {
        let mut evaluation = Evaluation::default();
        let question = Question { principal, requested, is_container: false };
        self.add_administrator_grants(&question, &mut Vec::new(), &mut evaluation);
        if !evaluation.allowed() {
            return Wildcard::Absent;
        }
        let ceilings = &self.policy.ceilings;
        let is_capped = !ceilings.is_empty()
            && !self.policy.is_above_ceilings(principal, self.now)
            && ceilings.all().any(|ceiling| ceiling.caps(principal.groups, requested.key));
        if is_capped { Wildcard::Capped } else { Wildcard::Everywhere }
    }

    /// Adds the active global grants, to the user or a group of theirs, of roles with a wildcard that matches.
    #[inline(always)]
    fn add_administrator_grants(
        &mut self,
        question: &Question<'p>,
        found: &mut Vec<Entry>,
        evaluation: &mut Evaluation,
    ) {
        let Question { principal, requested, .. } = question;
        self.visited += 1 + principal.groups.len() as u64;
        for entry in candidates(&self.policy.administrators, principal, found).0 {
            if principal.subjects.may_contain(entry.subject)
                && principal.includes(entry.subject)
                && let RoleOrKeys::Role(role) = entry.content.unpack()
                && requested.row.wildcard_roles.contains(role)
                && is_active(self.policy, *entry, self.now)
            {
                evaluation.ruling = Some(Ruling::Administrator);
                evaluation.grants.push(entry.grant);
            }
        }
    }

    /// Whether a grant's content includes the key.
    #[inline]
    pub(crate) fn content_includes(&self, content: ContentIx, requested: RequestedPermission<'_>) -> bool {
        match content.unpack() {
            RoleOrKeys::Role(role) => requested.row.roles.contains(role),
            RoleOrKeys::Key(key) => key == requested.key,
            RoleOrKeys::Keys(set) => self
                .policy
                .catalog
                .sets
                .get(set.as_usize())
                .is_some_and(|keys| keys.binary_search(&requested.key).is_ok()),
        }
    }

    /// Whether the entry's grant is active and allows the key. Its subjects are candidates, before reach and precedence
    /// are evaluated.
    pub(crate) fn might_allow(&self, entry: Entry, requested: RequestedPermission<'_>) -> bool {
        work::count(1);
        !entry.flags.is_deny()
            && self.content_includes(entry.content, requested)
            && is_active(self.policy, entry, self.now)
    }
}

/// Returns entries in order, among them all that are addressed to a user or their groups, and how many entries and
/// look-ups they count as. Those of a long list are copied to `found`.
#[inline(always)]
fn candidates<'a>(
    entries: &'a Entries,
    principal: &Principal<'_>,
    found: &'a mut Vec<Entry>,
) -> (&'a [Entry], usize) {
    match entries.as_short_list() {
        Some(all) if all.len() < SEARCHED_ENTRIES_MIN => (all, all.len()),
        Some(all) => {
            let first = all.partition_point(|entry| entry.subject < SubjectIx::user(principal.user));
            (all.get(first..).unwrap_or_default(), all.len())
        }
        None => {
            search(entries, principal, found);
            (found.as_slice(), 1 + principal.groups.len() + found.len())
        }
    }
}

#[inline(never)]
fn search(entries: &Entries, principal: &Principal<'_>, found: &mut Vec<Entry>) {
    found.clear();
    found.extend(subjects_of(*principal).flat_map(|subject| entries.addressed_to(subject)));
}

/// One scope of a chain.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ChainScope<'p> {
    /// The object; [`ObjectIx::NONE`] is the global scope.
    pub(crate) object: ObjectIx,
    pub(crate) entries: &'p Entries,
    /// Levels from this scope down to the target.
    pub(crate) distance: usize,
}

/// The scopes that apply to a target, nearest first: the object, its folders, then the global scope. The chain ends
/// after the first object that does not inherit.
#[derive(Debug)]
pub(crate) struct ScopeChain<'p> {
    policy: &'p Policy,
    object: ObjectIx,
    distance: usize,
    ended: bool,
}

impl<'p> Iterator for ScopeChain<'p> {
    type Item = ChainScope<'p>;

    #[inline]
    fn next(&mut self) -> Option<ChainScope<'p>> {
        if self.ended {
            return None;
        }
        let Some(node) = self.policy.objects.node(self.object) else {
            self.ended = true;
            return Some(ChainScope { object: ObjectIx::NONE, entries: &self.policy.global, distance: 0 });
        };
        let scope = ChainScope { object: self.object, entries: &node.entries, distance: self.distance };
        self.ended = !node.inherits;
        self.object = node.parent;
        self.distance += 1;
        Some(scope)
    }
}

/// Whether an entry's grant is active. Most grants have neither begin nor end, and are not looked up.
#[inline]
pub(crate) fn is_active(policy: &Policy, entry: Entry, now: Timestamp) -> bool {
    !entry.flags.is_timed() || policy.grants.get(entry.grant).is_some_and(|grant| grant.is_active(now))
}

/// Returns the user, then their groups.
pub(crate) fn subjects_of(principal: Principal<'_>) -> impl Iterator<Item = SubjectIx> {
    std::iter::once(SubjectIx::user(principal.user))
        .chain(principal.groups.iter().map(|group| SubjectIx::group(*group)))
}

impl Policy {
    #[inline]
    pub(crate) fn scope_chain(&self, target: Target) -> ScopeChain<'_> {
        ScopeChain { policy: self, object: target.object, distance: target.levels_below, ended: false }
    }

    #[inline]
    pub(crate) fn user_ix(&self, id: UserId) -> Option<UserIx> {
        self.users.ids.get(id.as_uuid()).map(UserIx)
    }

    /// Returns a user with their groups, if the user is active.
    #[inline]
    pub(crate) fn active_principal(&self, id: UserId) -> Option<Principal<'_>> {
        self.active_principal_by_ix(self.user_ix(id)?)
    }

    #[inline]
    pub(crate) fn active_principal_by_ix(&self, user: UserIx) -> Option<Principal<'_>> {
        self.users.node(user).filter(|node| node.active).map(|node| Principal::new(user, node))
    }

    /// Returns a key with its row, if it is in the catalog.
    #[inline]
    pub(crate) fn registered_permission(&self, key: &PermissionKey) -> Option<RequestedPermission<'_>> {
        self.registered_permission_by_ix(self.catalog.key(key.as_str())?)
    }

    #[inline]
    pub(crate) fn registered_permission_by_ix(&self, key: KeyIx) -> Option<RequestedPermission<'_>> {
        let row = self.catalog.rows.get(key.as_usize())?;
        row.registered.then_some(RequestedPermission { key, row })
    }

    /// Returns the target for a scope; `None` if its object does not exist.
    #[inline]
    pub(crate) fn target(&self, scope: Scope) -> Option<Target> {
        self.finish_target(self.look_up_target(scope))
    }

    /// Begins to look for the object of a scope; `None` for the global scope.
    #[inline(always)]
    pub(crate) fn look_up_target(&self, scope: Scope) -> Option<Lookup<'_>> {
        let Scope::Object(id) = scope else { return None };
        Some(self.objects.ids.look_up(id.as_uuid()))
    }

    #[inline(always)]
    pub(crate) fn finish_target(&self, object: Option<Lookup<'_>>) -> Option<Target> {
        let Some(object) = object else { return Some(Target::GLOBAL) };
        self.target_of_object(ObjectIx(object.finish()?))
    }

    #[inline]
    pub(crate) fn target_of_object(&self, object: ObjectIx) -> Option<Target> {
        let node = self.objects.node(object)?;
        Some(Target { object, levels_below: 0, is_container: node.is_container() })
    }

    #[inline]
    pub(crate) fn denied(&self, because: DecisionReason, now: Timestamp) -> Decision {
        Decision {
            verdict: Verdict::Deny,
            because,
            scope: None,
            subject: None,
            grants: SmallVec::new(),
            version: self.version(),
            at: now,
        }
    }

    /// Converts an evaluation to a decision, with ids in place of indexes.
    #[inline]
    pub(crate) fn to_decision(&self, evaluation: &Evaluation, now: Timestamp) -> Decision {
        let (verdict, because, scope, subject) = match evaluation.ruling {
            None => return self.denied(DecisionReason::NotSet, now),
            Some(Ruling::Ceiling) => return self.denied(DecisionReason::Ceiling, now),
            Some(Ruling::Administrator) => (Verdict::Allow, DecisionReason::Administrator, None, None),
            Some(Ruling::Grant { verdict, scope, subject }) => {
                (verdict, DecisionReason::Grant, Some(self.scope_of(scope)), Some(subject))
            }
        };
        // Use a fast path for the usual case of a single deciding grant, because `collect` is much slower.
        let grants = match *evaluation.grants {
            [only] => SmallVec::from_buf_and_len([self.grant_id(only); 2], 1),
            ref several => several.iter().map(|grant| self.grant_id(*grant)).collect(),
        };
        Decision { verdict, because, scope, subject, grants, version: self.version(), at: now }
    }

    /// The grant must exist in this policy.
    #[inline]
    pub(crate) fn grant_id(&self, ix: GrantIx) -> GrantId {
        GrantId::new(self.grants.ids.id(ix.0))
    }

    /// The object must exist in this policy.
    #[inline]
    pub(crate) fn object_id(&self, ix: ObjectIx) -> ObjectId {
        ObjectId::new(self.objects.ids.id(ix.0))
    }

    pub(crate) fn user_id(&self, ix: UserIx) -> UserId {
        UserId::new(self.users.ids.id(ix.0))
    }

    #[inline]
    pub(crate) fn scope_of(&self, object: ObjectIx) -> Scope {
        object.to_option().map_or(Scope::Global, |ix| Scope::Object(self.object_id(ix)))
    }
}
