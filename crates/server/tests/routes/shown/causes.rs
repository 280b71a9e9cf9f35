//! Compares the causes in the feed and in periods with the events that can have decided a change.

use super::{
    Shown,
    facts::{KEYS, keys},
    world::{Logged, World, id_in, list},
};
use charter_events::{Event, GroupId, ObjectId, PermissionKey, Scope, Subject, UserId};
use charter_testkit::{history::parsed, model};
use serde_json::Value;

/// One user's permission on one object.
struct Access {
    user: UserId,
    key: PermissionKey,
    object: ObjectId,
}

impl Logged {
    /// Returns the indexes of the events that decided a gain or a loss. Such an event turns the decision that way when
    /// the events are applied in order, or the change would not happen without it. No state inside a command exists, so
    /// an event also counts if it gives the user a grant that decides afterwards, or takes a grant that decided before.
    /// So does the end of the account or the object, whose grants end only as a consequence.
    fn deciding(&self, access: &Access, is_gain: bool) -> Vec<usize> {
        let Access { user, key, object } = access;
        let allows = |model: &model::World| {
            model.objects.iter().any(|it| it.id == *object)
                && model.check(*user, key, Scope::Object(*object), self.at).allowed
        };
        let applied = |is_applied: &dyn Fn(usize) -> bool| {
            let mut model = self.before.model.clone();
            self.events
                .iter()
                .enumerate()
                .filter(|(index, _)| is_applied(*index))
                .for_each(|(_, event)| model.apply(event));
            model
        };
        let deciding_in = |model: &model::World| -> Vec<model::Grant> {
            let exists = model.objects.iter().any(|it| it.id == *object);
            let ids = exists.then(|| model.check(*user, key, Scope::Object(*object), self.at).grants);
            model
                .grants
                .iter()
                .filter(|it| ids.as_ref().is_some_and(|ids| ids.contains(&it.id)))
                .cloned()
                .collect()
        };
        let earlier = deciding_in(&self.before.model);
        let later = deciding_in(&applied(&|_| true));
        let after = |is_applied: &dyn Fn(usize) -> bool| allows(&applied(is_applied));
        if allows(&self.before.model) == is_gain || after(&|_| true) != is_gain {
            return Vec::new();
        }
        let decides = |index: &usize| match &self.events[*index] {
            Event::UserSuspended(e) => e.user == *user,
            Event::UserDeletionScheduled(e) => e.user == *user,
            Event::ObjectDeleted(e) => e.object == *object,
            Event::GrantIssued(e) if later.iter().any(|it| it.id == e.grant) => true,
            Event::GrantEnded(e) if earlier.iter().any(|it| it.id == e.grant) => true,
            Event::GrantRevoked(e) if earlier.iter().any(|it| it.id == e.grant) => true,
            Event::GroupMemberAdded(e) if e.user == *user && is_for_group(&later, e.group) => true,
            Event::GroupMemberRemoved(e) if e.user == *user && is_for_group(&earlier, e.group) => true,
            _ => {
                let turns = after(&|it| it < *index) != is_gain && after(&|it| it <= *index) == is_gain;
                turns || after(&|it| it != *index) != is_gain
            }
        };
        (0..self.events.len()).filter(decides).collect()
    }
}

fn is_for_group(grants: &[model::Grant], group: GroupId) -> bool {
    grants.iter().any(|grant| grant.subject == Subject::Group(group))
}

impl World {
    fn feed_path(start: &str) -> String {
        format!("/access-changes?permission={}&type=doc&{start}", KEYS[0])
    }

    pub(super) async fn start_feed(&mut self) {
        let page = self.ask(Shown::Feed, "GET", &Self::feed_path("start=now"), Value::Null).await;
        self.feed_cursor = page["cursor"].as_str().unwrap().to_owned();
    }

    pub(super) async fn compare_feed(&mut self) {
        let page = self
            .ask(Shown::Feed, "GET", &Self::feed_path(&format!("cursor={}", self.feed_cursor)), Value::Null)
            .await;
        self.feed_cursor = page["cursor"].as_str().unwrap().to_owned();
        for change in list(&page["changes"]).iter().filter(|it| it["cause"]["kind"] == "command") {
            let rows = list(&change["gained"]).iter().map(|row| (row, true));
            for (row, is_gain) in rows.chain(list(&change["lost"]).iter().map(|row| (row, false))) {
                let command = self.log.iter().rfind(|it| change["version"] == it.last()).unwrap();
                let access = Access {
                    user: id_in(&row["user_id"]),
                    key: parsed(KEYS[0]),
                    object: id_in(&row["object_id"]),
                };
                let mut types: Vec<&str> = command
                    .deciding(&access, is_gain)
                    .into_iter()
                    .map(|it| command.events[it].type_name())
                    .collect();
                if types.is_empty() {
                    // The row is only sent again under another name.
                    types = vec!["object.renamed", "user.profile_changed"];
                }
                let event = change["cause"]["event"].as_str().unwrap();
                if !types.contains(&event) {
                    self.add_fault(
                        Shown::Feed,
                        &format!("{row} has the cause {event}, but should have one of {types:?}"),
                    );
                }
            }
        }
    }

    /// Asks about every object that there ever was.
    pub(super) async fn compare_periods(&mut self) {
        let created = self.log.iter().flat_map(|it| &it.events).filter_map(|event| match event {
            Event::ObjectCreated(e) if matches!(e.object_type.as_str(), "doc" | "folder") => {
                Some((e.object_type.clone(), e.object))
            }
            _ => None,
        });
        for (object_type, object) in created.collect::<Vec<_>>() {
            let key = keys().nth(self.rng.below(3)).unwrap();
            let path = format!("/history/periods?from=0&permission={key}&object={object_type}:{object}");
            let page = self.ask(Shown::Period, "GET", &path, Value::Null).await;
            for period in list(&page["items"]) {
                let access = Access { user: id_in(&period["user"]["id"]), key: key.clone(), object };
                self.compare_cause(&access, &period["began"]["command"], true);
                self.compare_cause(&access, &period["ended"]["command"], false);
                self.compare_through(period, access.user);
            }
        }
    }

    fn compare_cause(&mut self, access: &Access, cause: &Value, is_gain: bool) {
        let Some(command) = self.log.iter().find(|it| cause["first_offset"] == it.first.get()) else {
            return;
        };
        let offsets: Vec<u64> =
            command.deciding(access, is_gain).into_iter().map(|it| command.first.get() + it as u64).collect();
        if !offsets.iter().any(|offset| cause["offset"] == *offset) {
            let types: Vec<&str> = command.events.iter().map(Event::type_name).collect();
            self.add_fault(
                Shown::Period,
                &format!("the cause is {cause}, but should be at one of {offsets:?} in {types:?}"),
            );
        }
    }

    fn compare_through(&mut self, period: &Value, user: UserId) {
        for grant in list(&period["through"]) {
            let author = self.facts.grant_authors[&id_in(&grant["id"])].clone();
            self.compare_origin(Shown::Period, &grant["issued_by"], &grant["reason"], &author);
            let has_membership =
                list(&period["memberships"]).iter().any(|it| it["group"] == grant["group"]["id"]);
            self.compare(
                Shown::Period,
                "that it names a membership",
                has_membership,
                !grant["group"].is_null(),
            );
        }
        for membership in list(&period["memberships"]) {
            let group: GroupId = id_in(&membership["group"]);
            let origin = &membership["origin"];
            let index =
                self.log.iter().rposition(|it| Some(it.first.get()) <= origin["offset"].as_u64()).unwrap();
            let after = self.log.get(index + 1).map_or(&self.facts, |next| &next.before);
            let author = after.member_authors.get(&(group, user)).cloned().unwrap_or_default();
            self.compare_origin(Shown::Period, &origin["by"], &origin["reason"], &author);
        }
    }
}
