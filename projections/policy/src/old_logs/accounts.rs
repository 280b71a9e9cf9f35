//! Reads the facts about accounts that old logs record only by the order of ordinary events.

use crate::{Policy, UserStatus, state::users::UserFacts};
use charter_events::{
    Actor, CorePermission, CredentialLinkMade, CredentialLinkUsed, Event, EventMeta, KeeperDistrusted,
    Offset, ProfileField, Timestamp, UserHandedOver, UserId, UserOffboarded, UserProfileChanged,
    UserSuspendedAgain,
};
use std::collections::BTreeMap;

/// The pending link with which a user may have chosen their own password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UsedLink {
    /// The user who made the link, or who ended the sessions without making a link.
    pub maker: UserId,
    /// Whether the log proves that the maker was shown the link, and that the link set the password.
    pub is_proven: bool,
}

/// Returns the fact for which an event is a sign.
///
/// An old log does not show for certain whether a link was made, shown or used. A link that may exist counts as made
/// and shown, so that no keeper is missed.
pub fn fact_about_account(before: &Policy, meta: &EventMeta, event: &Event) -> Option<Event> {
    if !before.has_old_format() {
        return None;
    }
    let other_user = |account: UserId| {
        let actor = before.acting_user_ix(&meta.actor).map(|actor| before.user_id(actor));
        actor.filter(|actor| *actor != account)
    };
    match event {
        Event::CredentialSessionsEnded(e) => fact_in_ended_sessions(before, meta, e.user),
        Event::CredentialPasswordChanged(e) if e.has_password && other_user(e.user).is_none() => {
            before.links_made_by(e.user).map(|_| CredentialLinkUsed { user: e.user, shown: true }.into())
        }
        Event::UserProfileChanged(e) if changes_nothing(before, e) => {
            other_user(e.user).map(|keeper| KeeperDistrusted { user: e.user, keeper }.into())
        }
        Event::UserProfileChanged(e) if leaves_no_earlier_way_in(before, e) => {
            other_user(e.user).map(|_| UserHandedOver { user: e.user }.into())
        }
        _ => None,
    }
}

/// Returns the handovers and the distrusted keepers of a whole command, by the index of the change of a profile that is
/// their sign. The command is replayed, because a handover first ends the account's credentials.
pub fn facts_about_profiles(before: &Policy, actor: &Actor, events: &[Event]) -> BTreeMap<u64, Event> {
    let mut facts = BTreeMap::new();
    if !before.has_old_format() || !events.iter().any(|event| matches!(event, Event::UserProfileChanged(_))) {
        return facts;
    }
    let mut policy = before.clone();
    let mut has_failed = false;
    for (index, event) in (0..).zip(events) {
        let offset = policy.version().plus(1).unwrap_or(Offset::MAX);
        let meta = EventMeta { offset, recorded_at: policy.recorded_at(), actor: actor.clone() };
        if let Event::UserProfileChanged(change) = event {
            // An incomplete policy can't rule a handover out.
            let is_doubtful = has_failed && change.sets_address_and_identity();
            let presumed = is_doubtful.then(|| UserHandedOver { user: change.user }.into());
            facts.extend(
                presumed.or_else(|| fact_about_account(&policy, &meta, event)).map(|fact| (index, fact)),
            );
        }
        has_failed = has_failed || policy.apply(&meta, event).is_err();
    }
    facts
}

fn fact_in_ended_sessions(before: &Policy, meta: &EventMeta, user: UserId) -> Option<Event> {
    let facts = before.users.get(before.user_ix(user)?)?;
    let suspension = &facts.suspension;
    let only_by = match facts.status {
        UserStatus::Suspended => suspension.suspended_only_by,
        UserStatus::AwaitingDeletion => suspension.deleted_only_by,
        UserStatus::Active | UserStatus::Invited => {
            return Some(CredentialLinkMade { user, shown: true }.into());
        }
        UserStatus::Erased => return None,
    };
    let actor = before.acting_user_ix(&meta.actor);
    let is_previous_event = |offset| offset == Some(before.version) && before.recorded_at == meta.recorded_at;
    if is_previous_event(facts.sessions_ended) && suspension.old_traces.sessions_ended_by == actor {
        return Some(UserOffboarded { user }.into());
    }
    // Sessions also end with the suspension itself, and with a new password, a new identity or a removed factor.
    let follows_suspension = is_previous_event(Some(facts.changed_at)) && only_by == actor;
    let is_consequence = follows_suspension || is_previous_event(suspension.old_traces.way_in_changed);
    (!is_consequence).then(|| UserSuspendedAgain { user }.into())
}

fn changes_nothing(before: &Policy, change: &UserProfileChanged) -> bool {
    change.changed.is_empty() && before.user(change.user).is_some_and(|user| user.kind == change.kind)
}

fn leaves_no_earlier_way_in(before: &Policy, change: &UserProfileChanged) -> bool {
    change.sets_address_and_identity()
        && before.user(change.user).is_some_and(|user| !user.has_password)
        && before.tokens_of(change.user).next().is_none()
        && !before.has_factor(change.user)
}

/// Remembers what the signs of later events depend on.
pub(crate) fn note_traces(policy: &mut Policy, meta: &EventMeta, event: &Event) {
    let (user, ends_sessions) = match event {
        Event::CredentialSessionsEnded(e) => (e.user, true),
        Event::CredentialPasswordChanged(e) => (e.user, false),
        Event::FactorRemoved(e) => (e.user, false),
        Event::UserProfileChanged(e) if e.changed.contains(&ProfileField::Identity) => (e.user, false),
        _ => return,
    };
    let actor = policy.acting_user_ix(&meta.actor);
    let is_inactive =
        |facts: &UserFacts| matches!(facts.status, UserStatus::Suspended | UserStatus::AwaitingDeletion);
    let Some(user) = policy.user_ix(user).filter(|user| policy.users.get(*user).is_some_and(is_inactive))
    else {
        return;
    };
    let Some(Some(facts)) = policy.users.facts.get_mut(user.as_usize()) else { return };
    if ends_sessions {
        facts.suspension.old_traces.sessions_ended_by = actor;
    } else {
        facts.suspension.old_traces.way_in_changed = Some(meta.offset);
    }
}

/// Returns the link with which a user may set their own password in the next event.
///
/// A user who changed their password in another way ended the pending link first, if its use would have given the
/// account another keeper. So a link that is still pending then was used.
pub fn link_of_own_password(before: &Policy, user: UserId, now: Timestamp) -> Option<UsedLink> {
    // Setting a user's password ends their sessions too, which looks like a new link.
    let maker = before.links_made_by(user).filter(|maker| before.password_set_by(user) != Some(*maker))?;
    // Release 0.4.0 brought both this permission and the rule that ends a pending link.
    let has_rule = before.permission(CorePermission::UserVouch.key().as_str()).is_some();
    Some(UsedLink { maker, is_proven: has_rule && would_link_change_keepers(before, user, now) })
}

/// Whether the use of a user's pending link would make its maker a keeper, or a keeper who did more than create.
fn would_link_change_keepers(before: &Policy, user: UserId, now: Timestamp) -> bool {
    before.links_made_by(user).is_some_and(|maker| {
        !before.keepers(user, now).contains(&maker) || before.has_only_created(maker, user)
    })
}

/// Whether an ordinary event could pass for a handover, or for the use of a link that changes the account's keepers.
pub(super) fn may_be_misread(before: &Policy, actor: Option<UserId>, event: &Event) -> bool {
    match event {
        Event::UserProfileChanged(e) => e.sets_address_and_identity(),
        // At the latest time no token is valid, so only the lasting keepers count.
        Event::CredentialPasswordChanged(e) => {
            e.has_password
                && actor == Some(e.user)
                && would_link_change_keepers(before, e.user, Timestamp::MAX)
        }
        _ => false,
    }
}
