//! Requests about eligibilities, escalations, requests for access and reviews, each with its sentence. They ask the
//! policy which of those are open, because that only decides what is sent.

use super::{
    facts::{KEYS, Status},
    world::{Sent, World},
};
use charter_events::{AccessReviewId, Eligibility, RoleId, Scope, UserId};
use serde_json::{Value, json};

impl World {
    fn role_on(&self, role: RoleId, scope: Scope) -> String {
        format!("the role {} on {}", self.named(role), self.scope_words(scope))
    }

    fn any_eligibility(&mut self) -> Option<Eligibility> {
        self.rng.any(&self.facts.eligibilities.values().collect::<Vec<_>>()).cloned()
    }

    pub(super) fn give_eligibility(&mut self) -> Option<Sent> {
        let existing = self.any_eligibility().filter(|_| self.rng.percent(25));
        let subject = existing.as_ref().map(|it| it.subject).or_else(|| self.any_subject())?;
        let role = existing.as_ref().map(|it| it.role).or_else(|| self.any_role())?;
        let scope = existing.as_ref().map(|it| it.scope).or_else(|| self.any_scope())?;
        let approvers = self.any_group()?;
        let rules = match self.rng.below(4) {
            0 => json!({"max_seconds": 3_000, "approvals": 0}),
            1 => json!({"max_seconds": 3_000, "approvals": 0, "break_glass": true, "approvers": approvers}),
            _ => json!({"max_seconds": 3_000, "approvals": 1, "approvers": approvers}),
        };
        let body = json!({"subject": self.subject_text(subject), "role": role, "scope": self.scope_text(scope), "rules": rules});
        let who = self.subject_words(subject);
        let access = self.role_on(role, scope);
        let sentence = format!(
            "<by> let {who} ask for {access} OR <by> changed the rules by which {who} may ask for {access}"
        );
        Some(self.request("POST", "/eligibilities".to_owned(), body, sentence))
    }

    pub(super) fn withdraw_eligibility(&mut self) -> Option<Sent> {
        let it = self.any_eligibility()?;
        let sentence = format!(
            "<by> no longer lets {} ask for {}",
            self.subject_words(it.subject),
            self.role_on(it.role, it.scope)
        );
        Some(self.request("DELETE", format!("/eligibilities/{}", it.id), Value::Null, sentence))
    }

    fn any_active_in(&mut self, is_wanted: impl Fn(&Self, UserId) -> bool) -> Option<UserId> {
        let active = self.facts.statuses.iter().filter(|(_, status)| **status == Status::Active);
        let users: Vec<UserId> =
            active.map(|(user, _)| *user).filter(|user| is_wanted(self, *user)).collect();
        self.rng.any(&users)
    }

    pub(super) fn request_escalation(&mut self) -> Option<Sent> {
        let it = self.any_eligibility()?;
        let caller = self.any_active_in(|world, user| world.facts.includes(it.subject, user));
        let body = json!({
            "role": it.role, "scope": self.scope_text(it.scope), "seconds": 2_000, "break_glass": it.rules.break_glass,
            "reason": "the database is down, and customers can't work"
        });
        let access = self.role_on(it.role, it.scope);
        // The user may have several eligibilities for the role, with other rules.
        let sentence = match it.rules.break_glass {
            true => format!("<by> used break-glass for {access}"),
            false => format!("<by> asked for {access} OR <by> took {access} for a time"),
        };
        Some(Sent {
            caller: Some(caller?),
            ..self.request("POST", "/escalations".to_owned(), body, sentence)
        })
    }

    pub(super) fn act_on_escalation(&mut self) -> Option<Sent> {
        let policy = self.api.control.policy();
        let it = self.rng.any(&policy.unfinished_escalations().collect::<Vec<_>>())?;
        let request = &it.request;
        let exists = |id: Option<uuid::Uuid>| id.is_none_or(|id| self.facts.names.contains_key(&id));
        if !exists(Some(request.role.as_uuid())) || !exists(request.scope.object().map(|it| it.as_uuid())) {
            return None;
        }
        let user = self.named(request.user);
        let access = self.role_on(request.role, request.scope);
        let approver = self.any_active_in(|_, user| policy.is_approver(request, user));
        let (verb, sentence) = match self.rng.below(4) {
            _ if it.needs_review() && self.rng.percent(50) => {
                ("review", format!("<by> reviewed the use of {access} by {user}"))
            }
            _ if it.activation.is_some() => {
                ("revoke", format!("<by> ended the escalation of {user} to {access}"))
            }
            0 => ("deny", format!("<by> refused {access} to {user}")),
            _ => ("approve", format!("<by> approved {access} for {user}")),
        };
        let sent = self.request(
            "POST",
            format!("/escalations/{}/{verb}", it.id),
            json!({"reason": "as agreed"}),
            sentence,
        );
        Some(Sent { caller: approver.or(sent.caller), ..sent })
    }

    pub(super) fn open_access_request(&mut self) -> Option<Sent> {
        let caller = Some(self.any_user(&[Status::Active])?);
        let object = self.any_object()?;
        let key = *self.rng.pick(&KEYS);
        let body =
            json!({"object": self.facts.name(object), "permissions": [key], "reason": "for the audit"});
        Some(Sent {
            caller,
            ..self.request("POST", "/access-requests".to_owned(), body, format!("<by> asked for {key} *"))
        })
    }

    pub(super) fn answer_access_request(&mut self) -> Option<Sent> {
        let policy = self.api.control.policy();
        let it = self.rng.any(&policy.unfinished_access_requests().collect::<Vec<_>>())?;
        let path = |verb: &str| format!("/access-requests/{}/{verb}", it.asked.request);
        let user = it.asked.user;
        let body = json!({"reason": "as agreed"});
        Some(match self.rng.below(4) {
            0 => self.request("POST", path("decline"), body, format!("<by> declined *{}*", self.named(user))),
            1 if self.facts.statuses[&user] == Status::Active => Sent {
                caller: Some(user),
                ..self.request("POST", path("withdraw"), Value::Null, "<by> withdrew *".to_owned())
            },
            _ => self.request("POST", path("grant"), body, format!("<by> granted *{}*", self.named(user))),
        })
    }

    fn open_review(&self) -> Option<AccessReviewId> {
        self.api.control.policy().access_reviews().find(|it| it.closed.is_none()).map(|it| it.id())
    }

    pub(super) fn start_review(&mut self) -> Option<Sent> {
        let body = json!({"name": "All", "scope": "global"});
        let sentence = "<by> started the access review \"All\"".to_owned();
        self.open_review()
            .is_none()
            .then(|| self.request("POST", "/access-reviews".to_owned(), body, sentence))
    }

    pub(super) fn answer_review(&mut self) -> Option<Sent> {
        let id = self.open_review()?;
        let policy = self.api.control.policy();
        let items = policy.access_review(id)?.items().iter();
        let is_of_staff =
            |subject| self.staff.iter().any(|user| subject == charter_events::Subject::User(*user));
        let item = self.rng.any(
            &items.filter(|it| !is_of_staff(it.access.subject())).map(|it| it.number).collect::<Vec<_>>(),
        )?;
        let (answer, words) = *self
            .rng
            .pick(&[("keep", "kept 1 item and revoked 0"), ("revoke", "kept 0 items and revoked 1")]);
        let sentence = format!("<by> {words} in the access review \"All\"");
        Some(self.request(
            "POST",
            format!("/access-reviews/{id}/answers"),
            json!({answer: [item], "note": "seen"}),
            sentence,
        ))
    }

    pub(super) fn change_review(&mut self) -> Option<Sent> {
        let body = json!({"due_at": self.now().plus_seconds(86_400 * 40)});
        let sentence = "<by> set the terms of the access review \"All\"".to_owned();
        Some(self.request("PATCH", format!("/access-reviews/{}", self.open_review()?), body, sentence))
    }

    pub(super) fn close_review(&mut self) -> Option<Sent> {
        let sentence =
            "<by> closed the access review \"All\" OR <by> * in the access review \"All\"*".to_owned();
        Some(self.request(
            "POST",
            format!("/access-reviews/{}/close", self.open_review()?),
            Value::Null,
            sentence,
        ))
    }
}
