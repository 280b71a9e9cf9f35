//! Notes which names an event frees and gives. Call this before the event is applied.

use super::Fold;
use crate::state::name_history::NameKey;
use charter_events::{Event, ExternalId, GroupId, NameTag, ObjectId, SealedProfile, UserId};
use uuid::Uuid;

impl Fold<'_> {
    /// An erasure frees names too. They lead to the erased user only while the installation keeps the user's names.
    pub(super) fn note_names(&mut self, event: &Event) {
        match event {
            Event::UserInvited(e) => self.note_profile_names(e.user, &e.profile),
            Event::UserRegistered(e) => self.note_profile_names(e.user, &e.profile),
            Event::UserProfileChanged(e) => self.note_profile_names(e.user, &e.profile),
            Event::UserErased(e) => self.note_erasure(e.user),
            Event::GroupCreated(e) => {
                self.note_creation(|| NameKey::of_group(e.slug.as_str()), e.group.as_uuid())
            }
            Event::GroupSlugChanged(e) => self.note_slug(e.group, Some(e.slug.as_str())),
            Event::GroupDeleted(e) => self.note_slug(e.group, None),
            Event::ObjectCreated(e) => {
                if let Some(id) = &e.external_id {
                    self.note_creation(
                        || NameKey::of_object(e.object_type.as_str(), id.as_str()),
                        e.object.as_uuid(),
                    );
                }
            }
            Event::ObjectRenamed(e) => self.note_external_id(e.object, e.external_id.as_ref()),
            Event::ObjectDeleted(e) => self.note_external_id(e.object, None),
            _ => {}
        }
    }

    fn note_profile_names(&mut self, user: UserId, profile: &SealedProfile) {
        if self.policy.user_ix(user).is_none() {
            return tags_of(profile)
                .for_each(|tag| self.note_creation(|| NameKey::of_user(&tag), user.as_uuid()));
        }
        let Some(before) = self.present_names(user) else { return };
        self.note_change(user.as_uuid(), &before, &names_of(profile));
    }

    fn note_erasure(&mut self, user: UserId) {
        let Some(before) = self.present_names(user) else { return };
        self.note_change(user.as_uuid(), &before, &[]);
    }

    fn present_names(&self, user: UserId) -> Option<Vec<NameKey>> {
        let facts = self.policy.users.get(self.policy.user_ix(user)?)?;
        facts.profile.as_ref().map(names_of)
    }

    fn note_slug(&mut self, group: GroupId, slug: Option<&str>) {
        let Some(ix) = self.policy.group_ix(group) else { return };
        let before = self.policy.groups.get(ix).map(|facts| NameKey::of_group(facts.slug.as_str()));
        self.note_change(group.as_uuid(), before.as_slice(), slug.map(NameKey::of_group).as_slice());
    }

    fn note_external_id(&mut self, object: ObjectId, external_id: Option<&ExternalId>) {
        let Some(view) = self.policy.object(object).filter(|view| view.external_id != external_id) else {
            return;
        };
        let name = |id: &ExternalId| NameKey::of_object(view.object_type.as_str(), id.as_str());
        let before = view.external_id.map(name);
        let after = external_id.map(name);
        self.note_change(object.as_uuid(), before.as_slice(), after.as_slice());
    }

    fn note_creation(&mut self, name: impl FnOnce() -> NameKey, holder: Uuid) {
        self.policy.name_history.note_creation(name, holder, self.meta.offset);
    }

    fn note_change(&mut self, holder: Uuid, before: &[NameKey], after: &[NameKey]) {
        let history = &mut self.policy.name_history;
        for name in before.iter().filter(|name| !after.contains(name)) {
            history.note_release(*name, holder, self.meta.offset);
        }
        for name in after.iter().filter(|name| !before.contains(name)) {
            history.note_taking(*name, holder, self.meta.offset);
        }
    }
}

fn tags_of(profile: &SealedProfile) -> impl Iterator<Item = NameTag> {
    [Some(profile.username), profile.external_id].into_iter().flatten()
}

fn names_of(profile: &SealedProfile) -> Vec<NameKey> {
    tags_of(profile).map(|tag| NameKey::of_user(&tag)).collect()
}
