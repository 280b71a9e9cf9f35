//! Requests about the catalog, roles, groups, objects, grants and ceilings, each with its sentence.

use super::{
    facts::{KEYS, Status},
    world::{Sent, World, catalog},
};
use charter_events::{Affects, Content, Effect, Event, GroupId, ObjectId, RoleId, Scope, Subject};
use charter_testkit::model::Grant;
use serde_json::{Value, json};

const ANY_STATUS: &[Status] = &[Status::Active, Status::Invited, Status::Suspended];

impl World {
    pub(super) fn any_group(&mut self) -> Option<GroupId> {
        self.rng.any(&self.facts.model.groups.iter().map(|it| it.id).collect::<Vec<_>>())
    }

    /// Returns a role that the search has created.
    pub(super) fn any_role(&mut self) -> Option<RoleId> {
        let roles =
            self.facts.model.roles.iter().map(|it| it.id).filter(|id| self.facts.name(*id).starts_with("r-"));
        self.rng.any(&roles.collect::<Vec<_>>())
    }

    /// Returns the objects that the search has created. An application's folder is not among them.
    pub(super) fn objects(&self) -> Vec<ObjectId> {
        self.facts
            .model
            .objects
            .iter()
            .map(|it| it.id)
            .filter(|id| self.facts.name(*id).contains(":o"))
            .collect()
    }

    pub(super) fn any_object(&mut self) -> Option<ObjectId> {
        self.rng.any(&self.objects())
    }

    fn any_folder(&mut self) -> Option<ObjectId> {
        let folders: Vec<_> =
            self.objects().into_iter().filter(|id| self.facts.model.is_container(*id)).collect();
        self.rng.any(&folders)
    }

    pub(super) fn any_scope(&mut self) -> Option<Scope> {
        match self.rng.below(10) {
            0 => Some(Scope::Global),
            1..6 => self.any_folder().map(Scope::Object),
            _ => self.any_object().map(Scope::Object),
        }
    }

    pub(super) fn any_subject(&mut self) -> Option<Subject> {
        if self.rng.percent(50) {
            self.any_group().map(Subject::Group)
        } else {
            self.any_user(ANY_STATUS).map(Subject::User)
        }
    }

    pub(super) fn scope_text(&self, scope: Scope) -> String {
        scope.object().map_or("global", |id| self.facts.name(id)).to_owned()
    }

    pub(super) fn scope_words(&self, scope: Scope) -> String {
        scope.object().map_or("the platform".to_owned(), |id| self.named(id))
    }

    pub(super) fn subject_text(&self, subject: Subject) -> String {
        match subject {
            Subject::User(user) => format!("user:{}", self.facts.name(user)),
            Subject::Group(group) => format!("group:{}", self.facts.name(group)),
        }
    }

    pub(super) fn subject_words(&self, subject: Subject) -> String {
        match subject {
            Subject::User(user) => self.named(user),
            Subject::Group(group) => format!("group:{}", self.named(group)),
        }
    }

    fn path_of(&self, object: ObjectId) -> String {
        format!("/objects/{}", self.facts.name(object).replace(':', "/"))
    }

    fn role_items(&mut self) -> Vec<&'static str> {
        let chosen: Vec<&str> = KEYS.into_iter().filter(|_| self.rng.percent(50)).collect();
        if chosen.is_empty() { vec!["docs.*"] } else { chosen }
    }

    pub(super) fn apply_catalog(&mut self) -> Option<Sent> {
        let count =
            self.facts.model.keys.iter().filter(|key| key.as_str().starts_with("docs.doc.other")).count();
        let sentence = format!("<by> registered permissions: *added=docs.doc.other{count}*");
        Some(self.request("PUT", "/catalog/docs".to_owned(), catalog(count as u32 + 1), sentence))
    }

    pub(super) fn create_role(&mut self) -> Option<Sent> {
        let scope = if self.rng.percent(25) { "platform" } else { "object" };
        let body = json!({"slug": self.new_name("r-"), "scope": scope, "permissions": self.role_items()});
        Some(self.request("POST", "/roles".to_owned(), body, "<by> created the role <new>".to_owned()))
    }

    pub(super) fn change_role(&mut self) -> Option<Sent> {
        let role = self.any_role()?;
        let body = json!({"permissions": self.role_items()});
        Some(self.request(
            "PATCH",
            format!("/roles/{role}"),
            body,
            format!("<by> changed the role {}: *docs.*", self.named(role)),
        ))
    }

    pub(super) fn delete_role(&mut self) -> Option<Sent> {
        let role = self.any_role()?;
        Some(self.request(
            "DELETE",
            format!("/roles/{role}"),
            Value::Null,
            format!("<by> deleted the role {}", self.named(role)),
        ))
    }

    pub(super) fn create_group(&mut self) -> Option<Sent> {
        let body = json!({"slug": self.new_name("g")});
        (self.facts.model.groups.len() < 5)
            .then(|| self.request("POST", "/groups".to_owned(), body, "<by> created group:<new>".to_owned()))
    }

    fn change_group(&mut self, member: &str, verb: &str) -> Option<Sent> {
        let group = self.any_group()?;
        let value = self.new_name("g");
        let sentence = format!("<by> {verb} group:{}: *{value}", self.named(group));
        Some(self.request("PATCH", format!("/groups/{group}"), json!({member: value}), sentence))
    }

    pub(super) fn rename_group(&mut self) -> Option<Sent> {
        self.change_group("name", "renamed")
    }

    pub(super) fn change_group_slug(&mut self) -> Option<Sent> {
        self.change_group("slug", "renamed")
    }

    pub(super) fn set_group_external_id(&mut self) -> Option<Sent> {
        self.change_group("external_id", "changed")
    }

    pub(super) fn delete_group(&mut self) -> Option<Sent> {
        let group = self.any_group()?;
        Some(self.request(
            "DELETE",
            format!("/groups/{group}"),
            Value::Null,
            format!("<by> deleted group:{}", self.named(group)),
        ))
    }

    pub(super) fn add_member(&mut self) -> Option<Sent> {
        let group = self.any_group()?;
        let user = self.any_user(ANY_STATUS)?;
        let sentence = format!("<by> added {} to group:{}", self.named(user), self.named(group));
        Some(self.request("PUT", format!("/groups/{group}/members/{user}"), Value::Null, sentence))
    }

    pub(super) fn remove_member(&mut self) -> Option<Sent> {
        let group = self.any_group()?;
        let user = self.rng.any(&self.facts.model.groups.iter().find(|it| it.id == group)?.members)?;
        let sentence = format!("<by> removed {} from group:{}", self.named(user), self.named(group));
        Some(self.request("DELETE", format!("/groups/{group}/members/{user}"), Value::Null, sentence))
    }

    pub(super) fn create_object(&mut self) -> Option<Sent> {
        let kind = *self.rng.pick(&["folder", "doc"]);
        let mut body = json!({"type": kind, "external_id": self.new_name("o"), "name": format!("Thing {}", self.name_count)});
        if let Some(parent) = self.any_folder().filter(|_| self.rng.percent(80)) {
            body["parent"] = self.facts.name(parent).into();
        }
        (self.objects().len() < 12)
            .then(|| self.request("POST", "/objects".to_owned(), body, "<by> created <new>".to_owned()))
    }

    pub(super) fn rename_object(&mut self) -> Option<Sent> {
        let object = self.any_object()?;
        let key = self.new_name("o");
        let sentence = format!("<by> changed {}: *external_id={key}*", self.named(object));
        Some(self.request("PATCH", self.path_of(object), json!({"external_id": key}), sentence))
    }

    pub(super) fn move_object(&mut self) -> Option<Sent> {
        let object = self.any_object()?;
        let parent = self.any_folder()?;
        let sentence =
            format!("<by> moved {} into {}", self.named(object), self.facts.names[&parent.as_uuid()].last);
        Some(self.request(
            "POST",
            self.path_of(object) + "/move",
            json!({"parent": self.facts.name(parent)}),
            sentence,
        ))
    }

    pub(super) fn transfer_object(&mut self) -> Option<Sent> {
        let object = self.any_object()?;
        let owner = self.any_user(&[Status::Active])?;
        let sentence = format!("<by> transferred {} to {}", self.named(object), self.named(owner));
        Some(self.request("POST", self.path_of(object) + "/transfer", json!({"owner": owner}), sentence))
    }

    pub(super) fn set_inheritance(&mut self) -> Option<Sent> {
        let object = self.any_object()?;
        let inherits = self.rng.percent(60);
        let sentence = format!(
            "<by> changed {}: inherits=* -> inherits={}",
            self.named(object),
            if inherits { "yes" } else { "no" }
        );
        Some(self.request(
            "POST",
            self.path_of(object) + "/inheritance",
            json!({"inherits": inherits}),
            sentence,
        ))
    }

    pub(super) fn delete_object(&mut self) -> Option<Sent> {
        let object = self.any_object()?;
        Some(self.request(
            "DELETE",
            self.path_of(object),
            Value::Null,
            format!("<by> deleted {}", self.named(object)),
        ))
    }

    pub(super) fn issue_grant(&mut self) -> Option<Sent> {
        let subject = self.any_subject()?;
        let scope = self.any_scope()?;
        let mut body = json!({"subject": self.subject_text(subject), "scope": self.scope_text(scope)});
        let key = *self.rng.pick(&KEYS);
        let mut words = vec![
            "<by> gave".to_owned(),
            self.subject_words(subject),
            key.to_owned(),
            format!("on {}", self.scope_words(scope)),
        ];
        match (self.rng.below(10), self.any_role()) {
            (0..3, Some(role)) => {
                body["role"] = json!(role);
                words[2] = format!("the role {}", self.named(role));
            }
            (3..5, _) => {
                body["permissions"] = json!([key]);
                body["effect"] = json!("deny");
                words[0] = "<by> denied".to_owned();
            }
            _ => body["permissions"] = json!([key]),
        }
        let time = self.now().plus_seconds(self.rng.between(50, 4_000) as u32);
        let (member, value, term) = match self.rng.below(8) {
            0 => ("affects", json!(Affects::ChildrenOnly), "(children_only)"),
            1 => ("affects", json!(Affects::SelfOnly), "(self_only)"),
            2 => ("not_before", json!(time), "from 20*Z"),
            3 => ("expires_at", json!(time), "until 20*Z"),
            _ => ("affects", json!(Affects::All), ""),
        };
        body[member] = value;
        words.push(term.to_owned());
        Some(self.request("POST", "/grants".to_owned(), body, words.join(" ").trim_end().to_owned()))
    }

    /// Returns a grant to a group, or to a user who is not of the staff. An owner's grant can't be revoked.
    fn any_grant(&mut self) -> Option<Grant> {
        let is_free = |grant: &&Grant| match grant.subject {
            // The model keeps an expired grant, even after its user has been erased.
            Subject::User(user) => {
                self.facts.statuses.contains_key(&user) && self.facts.name(user).starts_with('u')
            }
            Subject::Group(_) => true,
        };
        let grants: Vec<&Grant> = self.facts.model.grants.iter().filter(is_free).collect();
        self.rng.any(&grants).cloned()
    }

    pub(super) fn revoke_grant(&mut self) -> Option<Sent> {
        let grant = self.any_grant()?;
        let content = match &grant.content {
            Content::Role(role) => format!("the role {}", self.named(*role)),
            Content::Keys(keys) => format!("{}*", keys[0]),
        };
        let verb = if grant.effect == Effect::Deny { "lifted the deny" } else { "revoked the grant" };
        let access = format!("{content} on {}*", self.scope_words(grant.scope));
        let subject = self.subject_words(grant.subject);
        let sentence = format!(
            "<by> {verb} to {subject} of {access} OR <by> ended the escalation of {subject} to {access}"
        );
        Some(self.request("DELETE", format!("/grants/{}", grant.id), Value::Null, sentence))
    }

    pub(super) fn swap_grants(&mut self) -> Option<Sent> {
        let revoked = self.any_grant()?;
        let issued = self.issue_grant()?;
        let body = json!({"revoke": [revoked.id], "issue": [issued.body]});
        // A grant that exists already is not issued again, and the end of an escalation is only a consequence.
        let sentence = format!(
            "<by> made 2 changes OR <by> revoked * OR <by> lifted * OR <by> ended * OR {}",
            issued.sentence
        );
        Some(self.request("POST", "/grants/batch".to_owned(), body, sentence))
    }

    pub(super) fn set_ceiling(&mut self) -> Option<Sent> {
        let folder = self.any_folder()?;
        let group = self.any_group()?;
        let slug = self.new_name("c");
        let side = if self.rng.percent(50) { "binds" } else { "excepts" };
        let mut body =
            json!({"slug": slug, "scope": self.facts.name(folder), "permissions": [self.rng.pick(&KEYS)]});
        body[side] = json!([self.facts.name(group)]);
        Some(self.request("POST", "/ceilings".to_owned(), body, format!("<by> set the ceiling *{slug}*")))
    }

    pub(super) fn remove_ceiling(&mut self) -> Option<Sent> {
        let ceiling = self.rng.any(&self.facts.model.ceilings.iter().collect::<Vec<_>>())?.clone();
        let sentence = format!("<by> removed the ceiling *{}*", ceiling.slug);
        Some(self.request("DELETE", format!("/ceilings/{}", ceiling.ceiling), Value::Null, sentence))
    }

    pub(super) fn declare_home(&mut self) -> Option<Sent> {
        let folder = self.any_folder()?;
        let body = json!({"changes": [{"object": {"type": "folder", "external_id": folder, "home": true}}]});
        Some(self.request(
            "POST",
            "/changes".to_owned(),
            body,
            format!("<by> made {} a home", self.named(folder)),
        ))
    }

    /// Sends a batch as applications do: a new object, a grant on it, and a membership.
    pub(super) fn apply_changes(&mut self) -> Option<Sent> {
        let parent = self.any_folder()?;
        let user = self.any_user(&[Status::Active])?;
        let group = self.any_group()?;
        let key = self.new_name("o");
        let is_member = self.facts.includes(Subject::Group(group), user);
        let body = json!({"changes": [
            {"object": {"type": "doc", "external_id": key, "parent": self.facts.name(parent)}},
            {"grant": {"subject": format!("user:{user}"), "permissions": [KEYS[0]], "scope": format!("doc:{key}")}},
            {"member": {"group": group, "user": user}},
        ]});
        let sentence = format!("<by> made {} changes", if is_member { 2 } else { 3 });
        (self.objects().len() < 14).then(|| self.request("POST", "/changes".to_owned(), body, sentence))
    }

    /// The search would not know the name that the undo of a user's renaming restores.
    pub(super) fn undo(&mut self) -> Option<Sent> {
        let command =
            self.log.iter().rev().nth(self.rng.below(6)).filter(|it| self.sent.contains_key(&it.last()))?;
        let first = command.first;
        let renames = command.events.iter().any(|event| matches!(event, Event::UserProfileChanged(_)));
        let sentence = format!("<by> undid the change at offset {first}");
        (!renames)
            .then(|| self.request("POST", "/history/undo".to_owned(), json!({"offset": first}), sentence))
    }
}
