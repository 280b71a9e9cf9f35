//! Compares a preview with what its command then did: access now and once an invitation is accepted, what can be asked
//! for, and what can be approved.

use super::{
    Shown,
    deeds::Deed,
    facts::{Facts, Id, Status, keys},
    world::{World, list},
};
use charter_events::{Eligibility, ObjectId, PermissionKey, Scope, Subject, Timestamp, UserId};
use charter_testkit::model::Reason;
use serde_json::Value;
use std::collections::BTreeSet;
use uuid::Uuid;

/// Something that a user gains or loses.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    user: String,
    what: String,
    is_gain: bool,
    once_accepted: bool,
}

/// The facts before and after a command, as if every invitation had been accepted.
struct Sides {
    before: Facts,
    after: Facts,
    invited: BTreeSet<UserId>,
    now: Timestamp,
}

impl World {
    pub(super) fn compare_preview(&mut self, deed: Deed, preview: &Value, before: &Facts) {
        let sides = Sides::of(before, &self.facts, self.now());
        let summary = &preview["summary"];
        let lines = list(&summary["lines"]);
        let mut differ = |what: &str, seen: BTreeSet<Row>, true_rows: BTreeSet<Row>| {
            let too_many = seen.difference(&true_rows).take(2).collect::<Vec<_>>();
            let missing = true_rows.difference(&seen).take(2).collect::<Vec<_>>();
            if seen != true_rows {
                self.add_fault(
                    Shown::Preview,
                    &format!("{deed:?}, {what}: shows {too_many:?}, and lacks {missing:?}"),
                );
            }
        };
        let of_access = lines.iter().filter(|line| line["kind"] != "eligibility" && line["from"].is_null());
        differ(
            "access",
            of_access.clone().flat_map(|line| sides.rows_of_access(line)).collect(),
            sides.access(),
        );
        let of_asking = lines.iter().filter(|line| line["kind"] == "eligibility");
        differ(
            "asking",
            of_asking.clone().flat_map(|line| sides.rows_of_asking(line)).collect(),
            sides.asking(),
        );
        let approvals =
            list(&summary["approvals"]).iter().flat_map(|it| sides.rows_of(it, &["approves".to_owned()]));
        differ("approving", approvals.collect(), sides.approving());

        for text in of_access.flat_map(|line| sides.wrong_exceptions(line)) {
            self.add_fault(Shown::Preview, &format!("{deed:?}: {text}"));
        }
        let is_given = list(&preview["events"]).iter().any(|it| it["type"] == "escalation.eligibility_given");
        let has_gained_line = of_asking.clone().any(|line| line["change"] == "gained");
        let has_gain = list(&preview["eligibilities"]["items"]).iter().any(|it| it["change"] == "gained");
        self.compare(
            Shown::Preview,
            &format!("{deed:?}: a gained eligibility"),
            has_gain,
            is_given || has_gained_line,
        );
        let mut users = lines.iter().flat_map(|line| list(&line["users"]["named"]));
        let lacks_name = users.any(|user| user["username"].is_null());
        self.compare(Shown::Preview, &format!("{deed:?}: a user without a name"), lacks_name, false);
    }
}

impl Sides {
    fn of(before: &Facts, after: &Facts, now: Timestamp) -> Self {
        let has = |facts: &Facts, user: &UserId, status| facts.statuses.get(user) == Some(&status);
        let mut invited: BTreeSet<UserId> =
            before.statuses.keys().chain(after.statuses.keys()).copied().collect();
        invited.retain(|user| {
            [before, after].iter().any(|it| has(it, user, Status::Invited))
                && ![before, after].iter().any(|it| has(it, user, Status::Active))
        });
        let accepted = |facts: &Facts| {
            let mut copy = facts.clone();
            for user in &mut copy.model.users {
                user.active |= invited.contains(&user.id) && has(facts, &user.id, Status::Invited);
            }
            copy
        };
        Self { before: accepted(before), after: accepted(after), invited, now }
    }

    /// What a preview creates has another id than what the command then creates.
    fn real_id(&self, shown: &Value, is_user: bool) -> Uuid {
        let id: Uuid = shown["id"].as_str().unwrap().parse().unwrap();
        let is_of_kind = |id: &&Uuid| match is_user {
            true => self.after.statuses.contains_key(&UserId::new(**id)),
            false => self.after.object(ObjectId::new(**id)).is_some(),
        };
        let mut new = self.after.names.keys().filter(|id| !self.before.names.contains_key(id));
        if self.before.names.contains_key(&id) { id } else { new.find(is_of_kind).copied().unwrap_or(id) }
    }

    fn with(&self, id: impl Id) -> &Facts {
        if self.after.names.contains_key(&id.uuid()) { &self.after } else { &self.before }
    }

    fn users(&self) -> BTreeSet<UserId> {
        self.before.statuses.keys().chain(self.after.statuses.keys()).copied().collect()
    }

    /// Returns the documents and the folders.
    fn objects(&self) -> BTreeSet<ObjectId> {
        let all = self.before.model.objects.iter().chain(&self.after.model.objects);
        all.filter(|it| matches!(it.object_type.as_str(), "doc" | "folder")).map(|it| it.id).collect()
    }

    fn row(&self, user: UserId, what: String, is_gain: bool) -> Row {
        Row {
            user: self.with(user).name(user).to_owned(),
            what,
            is_gain,
            once_accepted: self.invited.contains(&user),
        }
    }

    fn access_text(&self, key: &PermissionKey, object: ObjectId) -> String {
        format!("{key} on {}", self.with(object).name(object))
    }

    fn access(&self) -> BTreeSet<Row> {
        let mut rows = BTreeSet::new();
        for (user, key) in self.users().into_iter().flat_map(|user| keys().map(move |key| (user, key))) {
            for object in self.objects() {
                let is_allowed = self.after.allows(user, &key, object, self.now);
                // Administrators have every object, so they gain nothing by a new one, and lose nothing with it.
                let is_lasting = self.before.object(object).and(self.after.object(object)).is_some();
                let is_administrator =
                    self.with(object).check(user, &key, object, self.now).reason == Reason::Administrator;
                if self.before.allows(user, &key, object, self.now) != is_allowed
                    && (is_lasting || !is_administrator)
                {
                    rows.insert(self.row(user, self.access_text(&key, object), is_allowed));
                }
            }
        }
        rows
    }

    /// Returns the users of a line, each with whether the line holds only once they accept.
    fn users_of(&self, line: &Value) -> Vec<(UserId, bool)> {
        let once_accepted = line["once_accepted"] == true || line["kind"] == "access_once_accepted";
        let own = list(&line["users"]["named"]).iter().map(|user| (user, once_accepted));
        let invited = list(&line["invited"]["named"]).iter().map(|user| (user, true));
        own.chain(invited).map(|(user, later)| (UserId::new(self.real_id(user, true)), later)).collect()
    }

    fn rows_of(&self, line: &Value, all: &[String]) -> Vec<Row> {
        let mut rows = Vec::new();
        for (user, once_accepted) in self.users_of(line) {
            let row = |what: &String| Row {
                once_accepted,
                ..self.row(user, what.clone(), line["change"] == "gained")
            };
            rows.extend(all.iter().map(row));
        }
        rows
    }

    fn rows_of_access(&self, line: &Value) -> Vec<Row> {
        let mut rows = Vec::new();
        for (user, once_accepted) in self.users_of(line) {
            for key in keys_in(&line["permissions"]) {
                let is_covered = |object: &ObjectId| {
                    list(&line["places"]).iter().any(|place| {
                        self.covers(line, place, *object) && !self.excepts(place, user, &key, *object)
                    })
                };
                let row = |object| Row {
                    once_accepted,
                    ..self.row(user, self.access_text(&key, object), line["change"] == "gained")
                };
                rows.extend(self.objects().into_iter().filter(is_covered).map(row));
            }
        }
        rows
    }

    fn levels_below(&self, scope: &Value, object: ObjectId) -> Option<usize> {
        let path = self.with(object).path(object);
        match scope["kind"] == "global" {
            true => Some(path.len()),
            false => path.iter().position(|it| it.as_uuid() == self.real_id(&scope["object"], false)),
        }
    }

    fn covers(&self, line: &Value, place: &Value, object: ObjectId) -> bool {
        let part = match (
            self.levels_below(&place["scope"], object),
            self.with(object).model.is_container(object),
        ) {
            (None, _) => return false,
            (Some(0), _) => "itself",
            (Some(1), true) => "child_folders",
            (Some(1), false) => "child_objects",
            (_, true) => "deeper_folders",
            (_, false) => "deeper_objects",
        };
        line["extent"][part] == true
    }

    fn excepts(&self, place: &Value, user: UserId, key: &PermissionKey, object: ObjectId) -> bool {
        list(&place["exceptions"]).iter().any(|it| self.is_in_exception(it, user, key, object))
    }

    fn is_in_exception(
        &self,
        exception: &Value,
        user: UserId,
        key: &PermissionKey,
        object: ObjectId,
    ) -> bool {
        self.levels_below(&exception["scope"], object).is_some()
            && (exception["users"].is_null() || self.users_of(exception).iter().any(|(it, _)| *it == user))
            && (exception["permissions"].is_null() || keys_in(&exception["permissions"]).contains(key))
    }

    /// A reader is not told of an exception that holds anyway, so its users must end up as the line says.
    fn wrong_exceptions(&self, line: &Value) -> Vec<String> {
        let exceptions = list(&line["places"]).iter().flat_map(|place| list(&place["exceptions"]));
        let mut wrong = Vec::new();
        for exception in exceptions.filter(|it| it["holds_anyway"] == true) {
            for (user, _) in self.users_of(line) {
                for key in keys_in(&line["permissions"]) {
                    let differs = |object: &ObjectId| {
                        self.after.object(*object).is_some()
                            && self.is_in_exception(exception, user, &key, *object)
                            && self.after.allows(user, &key, *object, self.now)
                                != (line["change"] == "gained")
                    };
                    let text = |object| {
                        format!("the exception of {} does not hold anyway", self.access_text(&key, object))
                    };
                    wrong.extend(self.objects().into_iter().filter(differs).map(text));
                }
            }
        }
        wrong
    }

    fn rows_of_asking(&self, line: &Value) -> Vec<Row> {
        self.rows_of(line, &keys_in(&line["permissions"]).iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    fn asking(&self) -> BTreeSet<Row> {
        let mut rows = BTreeSet::new();
        let lasting: Vec<ObjectId> = self
            .objects()
            .into_iter()
            .filter(|it| self.before.object(*it).and(self.after.object(*it)).is_some())
            .collect();
        for (own, other, is_gain) in [(&self.after, &self.before, true), (&self.before, &self.after, false)] {
            for it in own.eligibilities.values() {
                let places = || lasting.iter().map(|object| Scope::Object(*object)).chain([it.scope]);
                for (user, key) in
                    self.users().into_iter().flat_map(|user| keys().map(move |key| (user, key)))
                {
                    let offers_too = |place| {
                        other.eligibilities.get(&it.id).is_some_and(|it| offers(other, it, user, &key, place))
                    };
                    if places().any(|place| offers(own, it, user, &key, place) && !offers_too(place)) {
                        rows.insert(self.row(user, key.to_string(), is_gain));
                    }
                }
            }
        }
        rows
    }

    fn approving(&self) -> BTreeSet<Row> {
        let approves = |facts: &Facts, id, user| {
            let rules = facts
                .eligibilities
                .get(id)
                .map(|it: &Eligibility| &it.rules)
                .filter(|rules| rules.approvals > 0);
            let approvers = rules.and_then(|rules| rules.approvers);
            facts.model.is_active(user)
                && approvers.is_some_and(|group| facts.includes(Subject::Group(group), user))
        };
        let mut rows = BTreeSet::new();
        for id in self.before.eligibilities.keys().chain(self.after.eligibilities.keys()) {
            let changed = self
                .users()
                .into_iter()
                .filter(|user| approves(&self.before, id, *user) != approves(&self.after, id, *user));
            rows.extend(
                changed.map(|user| self.row(user, "approves".to_owned(), approves(&self.after, id, user))),
            );
        }
        rows
    }
}

/// Whether a user can ask for a key on a place. They can't if ceilings cap the whole role on the eligibility's scope.
fn offers(facts: &Facts, it: &Eligibility, user: UserId, key: &PermissionKey, place: Scope) -> bool {
    let items = &facts.model.roles.iter().find(|role| role.id == it.role).unwrap().permissions;
    let in_role = |key: &&PermissionKey| items.iter().any(|item| item.matches(key));
    let is_capped = |key| !facts.model.ceilings_capping(user, key, it.scope.into()).is_empty();
    let is_above_all = it.scope == Scope::Global && facts.has_wildcard(it.role, key);
    facts.model.is_active(user)
        && facts.includes(it.subject, user)
        && in_role(&key)
        && !facts.model.keys.iter().filter(in_role).all(is_capped)
        && (is_above_all || place.object().is_none_or(|object| facts.distance(it.scope, object).is_some()))
}

/// Returns the keys of a list that the search compares.
fn keys_in(listed: &Value) -> Vec<PermissionKey> {
    keys().filter(|key| list(listed).iter().any(|it| it == key.as_str())).collect()
}
