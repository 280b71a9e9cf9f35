//! Compares one item of a statement with what exists.

use super::{Comparison, Thing};
use crate::{
    IssueGrant,
    goals::{
        AccessGoal, CeilingGoal, CustomerGoal, CustomerMember, Goal, GrantGoal, ItemOutcome, Membership,
        ObjectGoal, ObjectName, RoleGoal, RoleName, UserGoal, UserRemoval, Withholding,
        absence::{self, ABSENT, Stage},
        grants::{GrantDifference, is_other_share},
        leavers::Remnant,
        names::Names,
        roles::changed_members,
        users::{edited_members, stays_inactive},
        withholding::is_account_withheld,
    },
    users::has_released_names,
};
use charter_events::{DisplayName, GroupId, IntegrationRow, ObjectId, QualifiedSlug, Scope, Subject, UserId};
use charter_policy::{CUSTOMER_CEILING, GrantView, ObjectView, RecentChange, UserStatus};
use std::collections::BTreeSet;

/// How an item differs from what exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// What a repair would do.
    pub outcome: ItemOutcome,
    /// The members of the item that differ.
    pub changed: Vec<&'static str>,
    /// The existing things that the item stands for. They are no surplus.
    pub things: Vec<Thing>,
    /// Whether the item differs, and Charter's side has changed since the statement began.
    pub is_outdated: bool,
}

impl Finding {
    const fn missing(was_removed: bool) -> Self {
        Self {
            outcome: ItemOutcome::Created,
            changed: Vec::new(),
            things: Vec::new(),
            is_outdated: was_removed,
        }
    }

    fn existing(things: Vec<Thing>, changed: Vec<&'static str>, has_changed: impl FnOnce() -> bool) -> Self {
        let differs = !changed.is_empty();
        let outcome = if differs { ItemOutcome::Changed } else { ItemOutcome::Unchanged };
        Self { outcome, changed, things, is_outdated: differs && has_changed() }
    }
}

/// Returns the members for which the condition holds.
fn differing<const N: usize>(members: [(&'static str, bool); N]) -> Vec<&'static str> {
    members.into_iter().filter(|(_, differs)| *differs).map(|(member, _)| member).collect()
}

fn differs<T: PartialEq>(wanted: Option<T>, present: &T) -> bool {
    wanted.is_some_and(|wanted| wanted != *present)
}

impl Comparison<'_> {
    /// Compares an item. It does not say whether the guards would accept a repair.
    pub fn find(&self, goal: &Goal) -> Finding {
        let names = self.names;
        let policy = names.policy;
        match goal {
            // An application is told nothing about the grants and ceilings of the platform.
            Goal::Grant(GrantGoal { scope: None, .. }) | Goal::Ceiling(CeilingGoal { scope: None, .. }) => {
                Finding::missing(false)
            }
            Goal::NoGrant(GrantGoal { scope: None, .. })
            | Goal::NoCeiling(CeilingGoal { scope: None, .. }) => self.removal(None),
            Goal::Object(goal) => self.object(goal),
            Goal::Customer(goal) => self.customer(goal),
            Goal::Grant(goal) => self.grant(goal),
            Goal::Access(goal) => self.access(goal),
            Goal::Ceiling(goal) => self.ceiling(goal),
            Goal::Group { slug, name, members } => self.group(slug, name.as_ref(), members.as_deref()),
            Goal::Member(membership) => self.member(membership),
            Goal::CustomerMember(member) => self.member(&names.membership(member)),
            Goal::Role(goal) => self.role(goal),
            Goal::User { names, active } => self.user(names, *active),
            Goal::NoObject(name) | Goal::NoCustomer(name) => {
                self.removal(names.find_object(name).map(|object| Thing::Object(object.id)))
            }
            Goal::NoGrant(goal) => {
                let like = self.to_revoke(goal);
                self.removal(self.grants_like(&like).map(|grant| Thing::Grant(grant.id)))
            }
            Goal::NoCeiling(goal) => {
                let ceiling = policy.ceiling_by_slug(names.scope(goal.scope.as_ref()), &goal.slug);
                self.removal(ceiling.map(|it| Thing::Ceiling(it.ceiling)))
            }
            Goal::NoGroup(slug) => self.removal(self.own_group(slug).map(Thing::Group)),
            Goal::NoMember(membership) => self.removal(self.membership(membership)),
            Goal::NoCustomerMember { member, .. } => self.customer_member_removal(member),
            Goal::NoRole(name) => {
                self.removal(policy.role(names.role_id(name)).map(|role| Thing::Role(role.id)))
            }
            Goal::NoUser(removal) => self.removal(self.user_to_remove(removal)),
            Goal::Absent { removal, withholding } => match absence::stage_of(names, removal) {
                Stage::Kept(row) => self.absent(row, withholding),
                Stage::Removal(removal) => self.find(&removal),
            },
            // These two are acts, and say nothing that can be compared. So a repair never carries them out.
            Goal::Leaver(_) | Goal::UnownedObject { .. } => Finding::missing(true),
        }
    }

    fn removal(&self, things: impl IntoIterator<Item = Thing>) -> Finding {
        let things: Vec<Thing> = things.into_iter().collect();
        let outcome = if things.is_empty() { ItemOutcome::Unchanged } else { ItemOutcome::Removed };
        let is_outdated = things.iter().any(|thing| self.holds_anything_new(*thing));
        Finding { outcome, changed: Vec::new(), things, is_outdated }
    }

    /// An absent user or customer differs until they are shut out, and all their unstated access is withheld.
    fn absent(&self, row: IntegrationRow, withholding: &Withholding) -> Finding {
        let policy = self.names.policy;
        let thing = match row {
            IntegrationRow::User(user) => Thing::User(user),
            IntegrationRow::Customer(home) => Thing::Object(home),
        };
        if absence::is_shut_out(policy, row) && withholding.remaining(policy, row, self.names.now).is_empty()
        {
            return Finding::existing(vec![thing], Vec::new(), || false);
        }
        Finding { changed: vec![ABSENT], ..self.removal([thing]) }
    }

    fn has_absence_changed(&self, row: IntegrationRow) -> bool {
        self.names.policy.absence(row).is_some_and(|absence| absence.changed_at > self.since)
    }

    /// A former member differs as long as they have an object, an allow or a group in the customer's home.
    fn customer_member_removal(&self, member: &CustomerMember) -> Finding {
        let mut finding = self.removal(self.membership(&self.names.membership(member)));
        let home = self.names.customer_id(&member.home);
        if home != ObjectId::UNKNOWN && !Remnant::all_of(self.names.policy, member.user, home).is_empty() {
            finding.outcome = ItemOutcome::Removed;
            finding.is_outdated |= self.has_gained_in(member.user, home);
        }
        finding
    }

    fn is_elsewhere(&self, object: &ObjectView<'_>, parent: Option<&ObjectName>) -> bool {
        parent.map(|name| self.names.object_id(name)) != object.parent
    }

    fn object(&self, goal: &ObjectGoal) -> Finding {
        let parent = goal.parent.as_ref().and_then(Option::as_ref);
        let names_deleted = || {
            [Some(&goal.object), parent].into_iter().flatten().any(|name| self.was_object_deleted(name))
                || goal.owner.is_some_and(|owner| self.has_replaced_another(Subject::User(owner)))
        };
        let Some(object) = self.names.find_object(&goal.object) else {
            return Finding::missing(names_deleted());
        };
        let changed = differing([
            ("name", differs(goal.name.as_ref(), &object.name)),
            ("parent", goal.parent.is_some() && self.is_elsewhere(&object, parent)),
            ("inherits", differs(goal.inherits, &object.inherits)),
            ("owner", differs(goal.owner, &object.owner.unwrap_or(self.application.service))),
            ("home", goal.is_home && !self.names.policy.is_home(object.id)),
        ]);
        Finding::existing(vec![Thing::Object(object.id)], changed, || {
            object.changed_at > self.since || names_deleted()
        })
    }

    fn customer(&self, goal: &CustomerGoal) -> Finding {
        let policy = self.names.policy;
        let Some(home) = self.names.find_object(&goal.home) else {
            return Finding::missing(self.was_object_deleted(&goal.home));
        };
        let changed = differing([
            ("name", differs(goal.name.as_ref(), &home.name)),
            ("parent", goal.parent.is_some() && self.is_elsewhere(&home, goal.parent.as_ref())),
            ("ceiling", policy.members_of_customer(home.id).is_none()),
            ("keep_administrator", differs(goal.keeps_administrator, &policy.keeps_administrator(home.id))),
            (ABSENT, policy.is_absent(IntegrationRow::Customer(home.id))),
        ]);
        let members = policy.members_group_of_home(home.id).map(Thing::Group);
        let things = members.into_iter().chain([Thing::Object(home.id)]).collect();
        Finding::existing(things, changed, || {
            home.changed_at > self.since
                || self.has_absence_changed(IntegrationRow::Customer(home.id))
                || policy.home_rule_set_at(home.id).is_some_and(|version| version > self.since)
                || self.has_ceiling_changed(Scope::Object(home.id), CUSTOMER_CEILING)
        })
    }

    fn to_revoke(&self, goal: &GrantGoal) -> IssueGrant {
        IssueGrant { subject: self.names.subject_to_revoke(&goal.subject), ..self.names.issue_of(goal) }
    }

    fn grants_like<'s>(&'s self, like: &'s IssueGrant) -> impl Iterator<Item = GrantView<'s>> {
        let candidates = self.names.policy.grants_at_for(like.scope, like.subject);
        candidates.filter(|grant| like.has_terms_of(grant, &like.content))
    }

    /// Whether the subject has lost a grant on the scope, or the names of the goal may mean deleted things.
    fn was_taken_away(&self, goal: &GrantGoal, issue: &IssueGrant) -> bool {
        self.recent.contains(RecentChange::GrantGone { scope: issue.scope, subject: issue.subject })
            || goal.scope.as_ref().is_some_and(|name| self.was_object_deleted(name))
            || self.has_replaced_another(issue.subject)
    }

    fn grant(&self, goal: &GrantGoal) -> Finding {
        let Names { policy, now, .. } = self.names;
        let has_ended = goal.expires_at.is_some_and(|end| end <= now);
        // A goal whose end has passed only revokes, so its group is looked up as for a removal.
        let issue = if has_ended { self.to_revoke(goal) } else { self.names.issue_of(goal) };
        let things: Vec<Thing> = self.grants_like(&issue).map(|grant| Thing::Grant(grant.id)).collect();
        let has_changed = || self.is_any_new(self.grants_like(&issue)) || self.was_taken_away(goal, &issue);
        if has_ended {
            let lasts = |grant: GrantView<'_>| {
                !grant.has_ended(now)
                    && !policy.is_escalation_grant(grant.id)
                    && !goal.other_times.spares(&grant)
            };
            let changed = differing([("expires_at", self.grants_like(&issue).any(lasts))]);
            return Finding::existing(things, changed, has_changed);
        }
        let GrantDifference { existing, replaced, changed } =
            GrantDifference::of(policy, &issue, &goal.other_times);
        if existing.is_none() && replaced.is_empty() {
            return Finding::missing(has_changed());
        }
        Finding::existing(things, changed, has_changed)
    }

    fn access(&self, access: &AccessGoal) -> Finding {
        let policy = self.names.policy;
        let goal = access.to_grant();
        let like = self.to_revoke(&goal);
        let present = policy.grants_at_for(like.scope, like.subject);
        let others = self
            .removal(present.filter(|it| is_other_share(policy, it, &like)).map(|it| Thing::Grant(it.id)));
        if access.role.is_none() {
            return others;
        }
        let mut finding = self.grant(&goal);
        if others.outcome == ItemOutcome::Removed {
            finding.outcome = ItemOutcome::Changed;
            finding.changed.insert(0, "role");
            finding.things.extend(others.things);
            finding.is_outdated |= others.is_outdated;
        }
        finding
    }

    fn ceiling(&self, goal: &CeilingGoal) -> Finding {
        let scope = self.names.scope(goal.scope.as_ref());
        let has_changed = || self.has_ceiling_changed(scope, goal.slug.as_str());
        let Some(present) = self.names.policy.ceiling_by_slug(scope, &goal.slug) else {
            return Finding::missing(has_changed());
        };
        let groups = |names: &Vec<String>| sorted(names.iter().map(|name| self.names.group_id(name)));
        let permissions = goal.permissions.as_ref().map(|keys| sorted(keys.iter().cloned()));
        let changed = differing([
            ("permissions", permissions != present.permissions),
            ("binds", goal.binds.as_ref().map(groups) != present.binds),
            ("excepts", groups(&goal.excepts) != present.excepts),
        ]);
        Finding::existing(vec![Thing::Ceiling(present.ceiling)], changed, has_changed)
    }

    fn own_group(&self, slug: &QualifiedSlug) -> Option<GroupId> {
        let group = self.names.group_id(&self.names.stored_slug(slug)?);
        (group != GroupId::UNKNOWN).then_some(group)
    }

    fn group(&self, slug: &QualifiedSlug, name: Option<&DisplayName>, members: Option<&[UserId]>) -> Finding {
        let policy = self.names.policy;
        let Some(present) = self.own_group(slug).and_then(|group| policy.group(group)) else {
            let stored = self.names.stored_slug(slug);
            return Finding::missing(
                stored.is_some_and(|slug| self.recent.contains(RecentChange::GroupGone(&slug))),
            );
        };
        let group = present.id;
        let mut things = vec![Thing::Group(group)];
        let mut members_differ = false;
        if let Some(wanted) = members {
            let joined = sorted(policy.members(group));
            members_differ = joined != sorted(wanted.iter().copied());
            things.extend(joined.into_iter().map(|user| Thing::Membership { group, user }));
        }
        let changed = differing([("name", differs(name, &present.name)), ("members", members_differ)]);
        Finding::existing(things, changed, || present.changed_at > self.since)
    }

    fn membership(&self, membership: &Membership) -> Option<Thing> {
        let group = self.names.group_id(&membership.group);
        let user = membership.user;
        self.names.policy.is_member(group, user).then_some(Thing::Membership { group, user })
    }

    fn member(&self, membership: &Membership) -> Finding {
        if let Some(thing) = self.membership(membership) {
            return Finding::existing(vec![thing], Vec::new(), || false);
        }
        let group = self.names.group_id(&membership.group);
        let user = membership.user;
        Finding::missing(
            self.recent.contains(RecentChange::Membership { group, user })
                || self.has_replaced_another(Subject::Group(group))
                || self.has_replaced_another(Subject::User(user)),
        )
    }

    fn role(&self, goal: &RoleGoal) -> Finding {
        let policy = self.names.policy;
        let stored = self.names.stored_slug(&goal.slug).unwrap_or_default();
        let present = policy.role(self.names.role_id(&RoleName::Slug(stored.clone())));
        let recorded = policy.catalog_revision(&self.application.name).unwrap_or_default();
        if goal.revision.is_some_and(|revision| revision < recorded) {
            return Finding::existing(
                present.iter().map(|role| Thing::Role(role.id)).collect(),
                Vec::new(),
                || false,
            );
        }
        let Some(present) = present else {
            return Finding::missing(self.recent.contains(RecentChange::RoleGone(&stored)));
        };
        let changed = changed_members(&goal.change_of(&present));
        Finding::existing(vec![Thing::Role(present.id)], changed, || present.changed_at > self.since)
    }

    fn user(&self, goal: &UserGoal, active: Option<bool>) -> Finding {
        let (user, edit) = match goal {
            UserGoal::Existing { user, edit, .. } => (*user, edit),
            UserGoal::New(register) => {
                let tag = register.profile.external_id;
                return Finding::missing(
                    tag.is_some_and(|tag| self.recent.contains(RecentChange::UserGone(tag))),
                );
            }
        };
        let Some(account) = self.names.policy.user(user) else { return Finding::missing(true) };
        let row = IntegrationRow::User(user);
        let active = active.map(|active| active && !is_account_withheld(self.names.policy, row));
        let wanted = active.map(|active| if active { UserStatus::Active } else { UserStatus::Suspended });
        let mut changed = edit.as_ref().map(edited_members).unwrap_or_default();
        let is_as_wanted =
            active == Some(false) && stays_inactive(self.names.policy, self.names.caller, user);
        if !is_as_wanted
            && (differs(wanted, &account.status) || account.status == UserStatus::AwaitingDeletion)
        {
            changed.push("active");
        }
        changed.extend(self.names.policy.is_absent(row).then_some(ABSENT));
        let has_changed = || account.changed_at > self.since || self.has_absence_changed(row);
        Finding::existing(vec![Thing::User(user)], changed, has_changed)
    }

    fn user_to_remove(&self, removal: &UserRemoval) -> Option<Thing> {
        let account = self.names.policy.user(removal.deletion.user)?;
        let is_erased = account.status == UserStatus::Erased || has_released_names(&account);
        let is_done = is_erased || (account.status == UserStatus::AwaitingDeletion && !removal.erase);
        (!is_done).then_some(Thing::User(account.id))
    }
}

fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    items.collect::<BTreeSet<T>>().into_iter().collect()
}
