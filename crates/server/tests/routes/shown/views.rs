//! Compares the views of a random object, user and group, and the explanation of a random check.

use super::{
    Shown,
    facts::{Author, Facts, Status, keys},
    world::{World, id_in, list},
};
use charter_events::{
    Content, Eligibility, GrantId, GroupId, ObjectId, PermissionKey, Scope, Subject, UserId,
};
use charter_testkit::model::{self, Answer, Grant, Reason};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The imaginary user who is only in one group.
const MEMBER: UserId = UserId::new(Uuid::from_u128(7));

impl World {
    pub(super) async fn compare_views(&mut self) {
        let object = self.any_object();
        let user = self.any_user(&[Status::Active, Status::Suspended]);
        let (Some(object), Some(user), Some(group)) = (object, user, self.any_group()) else { return };
        let subject = *self.rng.pick(&[Subject::User(user), Subject::Group(group)]);
        self.compare_object(object, subject).await;
        self.compare_user(user, object).await;
        self.compare_group(group).await;
        let key = keys().nth(self.rng.below(3)).unwrap();
        self.compare_explanation(user, &key, object).await;
    }

    async fn compare_object(&mut self, object: ObjectId, subject: Subject) {
        let path = format!(
            "/objects/{}/access?subject={}",
            self.facts.name(object).replace(':', "/"),
            self.subject_text(subject)
        );
        let view = self.ask(Shown::ObjectView, "GET", &path, Value::Null).await;
        let mut facts = self.facts.clone();
        let user = match subject {
            Subject::User(user) => user,
            Subject::Group(group) => add_member(&mut facts, group),
        };
        let is_listed = |grant: &&Grant| {
            facts.includes(grant.subject, user)
                && (grant.scope == Scope::Object(object) || facts.reaches(grant, object))
        };
        let listed = list(&view["own"]).iter().chain(list(&view["inherited"])).map(|it| id_in(&it["id"]));
        let true_grants: BTreeSet<GrantId> =
            facts.model.grants.iter().filter(is_listed).map(|it| it.id).collect();
        // An expired grant stays in the list until its expiry is recorded.
        let has_ended = |id: &GrantId| {
            facts
                .model
                .grants
                .iter()
                .any(|it| it.id == *id && it.expires_at.is_some_and(|end| end <= self.now()))
        };
        let listed: BTreeSet<GrantId> = listed.collect();
        let wrong: Vec<&GrantId> =
            listed.symmetric_difference(&true_grants).filter(|id| !has_ended(id)).collect();
        self.compare(Shown::ObjectView, &format!("{path}: the wrong grants"), wrong, Vec::new());
        for key in keys() {
            let entry = entry_of(&view["subjects"][0]["permissions"], &key);
            let answer = facts.check(user, &key, object, self.now());
            let overruled = self.overruled(&facts, user, &key, object, &answer.grants);
            let what = format!("{path}: {key}");
            self.compare(Shown::ObjectView, &what, entry["state"].as_str(), Some(state_of(&answer)));
            self.compare(
                Shown::ObjectView,
                &format!("{what}, overruled"),
                ids_in(&entry["source"]["overruled"]),
                overruled,
            );
            self.compare(
                Shown::ObjectView,
                &format!("{what}, deciding"),
                ids_in(&entry["source"]["grants"]),
                answer.grants,
            );
        }
    }

    /// Returns the active grants that reach an object with a key, and that did not decide.
    fn overruled(
        &self,
        facts: &Facts,
        user: UserId,
        key: &PermissionKey,
        object: ObjectId,
        deciding: &BTreeSet<GrantId>,
    ) -> BTreeSet<GrantId> {
        let is_above_all = |grant: &Grant| {
            grant.scope == Scope::Global
                && matches!(grant.content, Content::Role(role) if facts.has_wildcard(role, key))
        };
        let applies = |grant: &&Grant| {
            facts.includes(grant.subject, user)
                && facts.model.is_grant_active(grant, self.now())
                && facts.model.contains_key(grant, key)
                && (facts.reaches(grant, object) || is_above_all(grant))
        };
        facts
            .model
            .grants
            .iter()
            .filter(applies)
            .map(|it| it.id)
            .filter(|id| !deciding.contains(id))
            .collect()
    }

    async fn compare_user(&mut self, user: UserId, object: ObjectId) {
        let question = json!({"user": user, "object": self.facts.name(object)});
        let view = self.ask(Shown::UserView, "POST", "/effective", question.clone()).await;
        for key in keys() {
            let entry = entry_of(&view["permissions"], &key);
            let answer = self.facts.check(user, &key, object, self.now());
            self.compare(
                Shown::UserView,
                &format!("{question}: {key}"),
                entry["state"].as_str(),
                Some(state_of(&answer)),
            );
            self.compare(
                Shown::UserView,
                &format!("{question}: {key}, deciding"),
                ids_in(&entry["grants"]),
                answer.grants,
            );
        }
    }

    async fn compare_group(&mut self, group: GroupId) {
        let view =
            self.ask(Shown::GroupView, "GET", &format!("/groups/{group}?details=true"), Value::Null).await;
        let facts = self.facts.clone();
        let shown = |member: &str| {
            list(&view["gives"][member]).iter().map(|it| id_in(&it["id"])).collect::<BTreeSet<Uuid>>()
        };
        let subject = Subject::Group(group);
        let now = self.now();
        let grants = facts
            .model
            .grants
            .iter()
            .filter(|it| it.subject == subject && it.expires_at.is_none_or(|end| end > now));
        self.compare(
            Shown::GroupView,
            "the grants",
            shown("grants"),
            grants.map(|it| it.id.as_uuid()).collect(),
        );
        let ids = |is_listed: &dyn Fn(&Eligibility) -> bool| {
            facts.eligibilities.values().filter(|it| is_listed(it)).map(|it| it.id.as_uuid()).collect()
        };
        self.compare(
            Shown::GroupView,
            "the eligibilities",
            shown("eligibilities"),
            ids(&|it| it.subject == subject),
        );
        self.compare(
            Shown::GroupView,
            "what it approves",
            shown("approves"),
            ids(&|it| it.rules.approvers == Some(group)),
        );

        let page =
            self.ask(Shown::GroupView, "GET", &format!("/groups/{group}/memberships"), Value::Null).await;
        let members: BTreeSet<UserId> = list(&page["items"]).iter().map(|it| id_in(&it["id"])).collect();
        let true_members = facts.statuses.keys().copied().filter(|user| facts.includes(subject, *user));
        self.compare(Shown::GroupView, "the members", members, true_members.collect());
        for member in list(&page["items"]) {
            let author = &facts.member_authors[&(group, id_in(&member["id"]))];
            self.compare_origin(
                Shown::GroupView,
                &member["origin"]["by"],
                &member["origin"]["reason"],
                author,
            );
        }
    }

    async fn compare_explanation(&mut self, user: UserId, key: &PermissionKey, object: ObjectId) {
        let question = json!({"user": user, "permission": key, "object": self.facts.name(object)});
        let view = self.ask(Shown::Explanation, "POST", "/explain", question.clone()).await;
        let mut facts = self.facts.clone();
        let allowed = facts.allows(user, key, object, self.now());
        self.compare(
            Shown::Explanation,
            &question.to_string(),
            view["decision"]["allowed"].as_bool(),
            Some(allowed),
        );
        // Under a ceiling, the grants explain what they would decide alone.
        facts.model.ceilings.clear();
        let deciding = facts.check(user, key, object, self.now()).grants;
        let overruled = if deciding.is_empty() {
            BTreeSet::new()
        } else {
            self.overruled(&facts, user, key, object, &deciding)
        };
        let shown = |member: &str| list(&view[member]).iter().map(|it| id_in(&it["id"])).collect();
        self.compare(Shown::Explanation, &format!("{question}, deciding"), shown("grants"), deciding);
        self.compare(Shown::Explanation, &format!("{question}, overruled"), shown("overruled"), overruled);
        for grant in list(&view["grants"]).iter().chain(list(&view["overruled"])) {
            let author = &facts.grant_authors[&id_in(&grant["id"])];
            self.compare_origin(
                Shown::Explanation,
                &grant["origin"]["by"],
                &grant["origin"]["reason"],
                author,
            );
            if let Some(group) = grant["subject"].get("group") {
                let author = &facts.member_authors[&(id_in(&group["id"]), user)];
                self.compare_origin(
                    Shown::Explanation,
                    &grant["membership"]["by"],
                    &grant["membership"]["reason"],
                    author,
                );
            }
        }
    }

    pub(super) fn compare_origin(&mut self, shown: Shown, by: &Value, reason: &Value, author: &Author) {
        let name =
            author.user.and_then(|user| self.facts.names.get(&user.as_uuid())).map(|it| it.reference.clone());
        self.compare(shown, "the author", by["user"]["username"].as_str(), name.as_deref());
        self.compare(shown, "the reason", reason.as_str(), author.reason.as_deref());
    }
}

fn add_member(facts: &mut Facts, group: GroupId) -> UserId {
    facts.model.users.push(model::User {
        id: MEMBER,
        active: true,
        is_person: false,
        active_before_deletion: false,
    });
    facts.model.groups.iter_mut().find(|it| it.id == group).unwrap().members.push(MEMBER);
    MEMBER
}

fn entry_of<'a>(permissions: &'a Value, key: &PermissionKey) -> &'a Value {
    list(permissions).iter().find(|it| it["permission"] == key.as_str()).unwrap_or(&Value::Null)
}

fn ids_in(ids: &Value) -> BTreeSet<GrantId> {
    list(ids).iter().map(id_in).collect()
}

fn state_of(answer: &Answer) -> &'static str {
    match answer.reason {
        _ if answer.allowed => "allowed",
        Reason::Grant | Reason::Ceiling => "denied",
        _ => "not_set",
    }
}
