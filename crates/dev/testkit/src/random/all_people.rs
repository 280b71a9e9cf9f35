//! Continues a random history with grants to the built-in group of all people, and with what changes its members.

use super::{
    History, StateKind,
    initial_history::{HistoryBuilder, Size, exists, initial_builder},
};
use crate::ids;
use charter_events::{Effect, GroupBuiltInCreated, GroupId, Scope, Subject, UserKind, UserProfileChanged};

pub(super) fn history(seed: u64) -> History {
    let mut builder = initial_builder(seed, Size::Small);
    builder.change_kind();
    let group = GroupId::ALL_PEOPLE;
    let created = GroupBuiltInCreated::new(group, ids::shown("All people"));
    builder.step(vec![created.into()], Vec::new(), vec![exists(group.as_uuid())]);
    builder.share_with_all_people();
    for number in 0..builder.rng.between(2, 12) {
        match builder.rng.below(8) {
            0 | 1 => builder.share_with_all_people(),
            2 => builder.change_kind(),
            3 => builder.user(&format!("later{number}")),
            4 => builder.grant(),
            _ => builder.edit(),
        }
    }
    History { seed, steps: builder.steps, now: builder.now }
}

impl HistoryBuilder {
    pub(super) fn share_with_all_people(&mut self) {
        let objects: Vec<_> = self.world.objects.iter().map(|object| object.id).collect();
        if let Some(object) = self.rng.any(&objects) {
            self.issue(Subject::Group(GroupId::ALL_PEOPLE), Scope::Object(object), Effect::Allow);
        }
    }

    /// Turns a person into a service, or back.
    pub(super) fn change_kind(&mut self) {
        let users = self.existing_users();
        let Some(user) = self.rng.any(&users) else { return };
        let is_person = self.world.users.iter().any(|known| known.id == user && known.is_person);
        let kind = if is_person { UserKind::Service } else { UserKind::Person };
        let profile = ids::profile(&user.to_string());
        let changed = UserProfileChanged { user, kind, profile, changed: Vec::new() };
        let status = (StateKind::Status, user.as_uuid().as_u128());
        self.step(vec![changed.into()], vec![exists(user.as_uuid())], vec![status]);
    }
}
