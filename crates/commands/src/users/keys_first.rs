//! Lets the keys of an integration's users win over their usernames.
//!
//! Both kinds of name have their tags in one space, and users often choose their usernames. A username that is another
//! user's key is therefore set aside: it is still shown, but the integration finds only the key by that name.

use crate::{Code, Context, Refusal};
use charter_events::{Event, NameTag, ProfileField, SealedProfile, UserId, UserProfileChanged};
use charter_policy::{Integration, Policy, UserView};

/// A user's profile as it is stored, and what has to happen before.
pub(super) struct SeparateNames {
    pub(super) profile: SealedProfile,
    /// The other user whose username is this user's key.
    pub(super) yielding_user: Option<UserId>,
    /// The event that sets that username aside.
    pub(super) first_event: Option<Event>,
}

/// Keeps a user's names apart from those of the other users of their integration, if they belong to one.
pub(super) fn separate_names(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
    profile: &SealedProfile,
) -> SeparateNames {
    let sender = policy.integration_served_by(ctx.caller);
    let Some(integration) = policy.integration_of_user(user).or(sender) else {
        return SeparateNames { profile: profile.clone(), yielding_user: None, first_event: None };
    };
    let other_user_with = |tag: NameTag| user_with_tag(policy, integration, tag).filter(|it| it.id != user);
    let is_key_of_other = other_user_with(profile.username).is_some_and(|it| has_key(&it, profile.username));
    let stored_username = policy.user(user).and_then(|it| it.profile).map(|stored| stored.username);
    let was_set_aside = stored_username == Some(profile.username.set_aside());
    let username =
        if is_key_of_other || was_set_aside { profile.username.set_aside() } else { profile.username };

    // Let a key displace a username only if the application sends the command. Any other caller could redirect the
    // application's requests for that username.
    let key = profile.external_id.filter(|_| sender.is_some());
    let yielding_user = key.and_then(|key| other_user_with(key).filter(|it| may_yield(policy, it, key)));
    SeparateNames {
        profile: SealedProfile { username, ..profile.clone() },
        yielding_user: yielding_user.as_ref().map(|it| it.id),
        first_event: yielding_user.as_ref().and_then(username_set_aside),
    }
}

/// Returns a profile without a key or a username that anything is found by, for a user who is about to be erased.
pub(crate) fn with_released_names(user: UserId, profile: &SealedProfile) -> SealedProfile {
    SealedProfile { username: tag_of_released(user), external_id: None, ..profile.clone() }
}

/// Whether another user may have this user's key by now.
pub(crate) fn has_released_names(user: &UserView<'_>) -> bool {
    user.profile.is_some_and(|profile| profile.username == tag_of_released(user.id))
}

/// Refuses to restore or edit such a user.
pub(super) fn require_not_released(user: &UserView<'_>) -> Result<(), Refusal> {
    if !has_released_names(user) {
        return Ok(());
    }
    let detail = "the application has erased this user, and another user may have their key by now";
    Err(Refusal::for_field(Code::InvalidState, "user", detail))
}

fn tag_of_released(user: UserId) -> NameTag {
    let mut bytes = [0; 32];
    bytes.iter_mut().zip(user.as_uuid().as_bytes()).for_each(|(byte, of_id)| *byte = *of_id);
    NameTag::new(bytes)
}

fn user_with_tag<'p>(policy: &'p Policy, integration: &Integration, tag: NameTag) -> Option<UserView<'p>> {
    let user = policy.user(policy.user_by_tag(&tag)?)?;
    (policy.integration_of_user(user.id)?.service == integration.service).then_some(user)
}

fn has_key(user: &UserView<'_>, tag: NameTag) -> bool {
    user.profile.is_some_and(|profile| profile.external_id == Some(tag))
}

/// Two users can have the same username if one of them was set aside before. The second can't follow then.
fn may_yield(policy: &Policy, user: &UserView<'_>, key: NameTag) -> bool {
    !has_key(user, key) && policy.user_by_tag(&key.set_aside()).is_none()
}

fn username_set_aside(user: &UserView<'_>) -> Option<Event> {
    let before = user.profile?;
    let profile = SealedProfile { username: before.username.set_aside(), ..before.clone() };
    let changed = vec![ProfileField::Username];
    Some(UserProfileChanged { user: user.id, kind: user.kind, profile, changed }.into())
}
