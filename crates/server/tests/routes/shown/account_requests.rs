//! Requests about accounts, their credentials and the installation, each with its sentence.

use super::{
    facts::Status::{self, Active, Deleted, Invited, Suspended},
    world::{Sent, World},
};
use crate::support::PASSWORD;
use charter_events::{Subject, UserId};
use serde_json::{Value, json};

const USERS_MAX: usize = 12;

impl World {
    /// `<user>` in the path and in the sentence stands for a user with one of the statuses.
    fn about_user(
        &mut self,
        statuses: &[Status],
        call: &'static str,
        body: Value,
        sentence: &str,
    ) -> Option<Sent> {
        let user = self.any_user(statuses)?;
        Some(self.about(user, call, body, sentence))
    }

    fn about(&mut self, user: UserId, call: &'static str, body: Value, sentence: &str) -> Sent {
        let (method, path) = call.split_once(' ').unwrap();
        let sentence = sentence.replace("<user>", &self.named(user));
        self.request(method, path.replace("<user>", &user.to_string()), body, sentence)
    }

    pub(super) fn register_user(&mut self) -> Option<Sent> {
        let username = self.new_name("u");
        let sent = self.request(
            "POST",
            "/users".to_owned(),
            json!({"username": username}),
            "<by> registered <new>".to_owned(),
        );
        (self.facts.statuses.len() < USERS_MAX).then_some(Sent { username, ..sent })
    }

    pub(super) fn invite_user(&mut self) -> Option<Sent> {
        let username = self.new_name("u");
        let mut body = json!({"username": username});
        let mut sentence = "<by> invited <new>".to_owned();
        match self.rng.below(3) {
            0 => {
                let group = self.any_group()?;
                body["groups"] = json!([group]);
                sentence += &format!(", with membership of group:{}", self.named(group));
            }
            1 => {
                body["same_access_as"] = json!(self.any_user(&[Active])?);
                sentence = format!("{sentence} OR {sentence}, with *");
            }
            _ => {}
        }
        let sent = self.request("POST", "/invitations".to_owned(), body, sentence);
        (self.facts.statuses.len() < USERS_MAX + 3).then_some(Sent { username, ..sent })
    }

    /// `<user>` in the sentence stands for the user of the link, and `<maker>` for its maker.
    fn use_link(&mut self, status: Status, path: &str, sentence: &str) -> Option<Sent> {
        let users: Vec<UserId> =
            self.links.keys().copied().filter(|it| self.facts.statuses.get(it) == Some(&status)).collect();
        let user = self.rng.any(&users)?;
        let link = self.links.remove(&user)?;
        let sentence =
            sentence.replace("<user>", &self.named(user)).replace("<maker>", &self.named(link.maker));
        let body = json!({"secret": link.secret, "password": format!("{PASSWORD} {}", self.log.len())});
        Some(Sent { method: "POST", path: path.to_owned(), body, sentence, ..Sent::default() })
    }

    pub(super) fn accept_invitation(&mut self) -> Option<Sent> {
        self.use_link(
            Invited,
            "/invitations/accept",
            "<user> accepted their invitation, whose last link was from <maker>",
        )
    }

    pub(super) fn renew_invitation(&mut self) -> Option<Sent> {
        let sentence = "<by> made a new invitation link for <user>, and was shown the link";
        self.about_user(&[Invited], "POST /invitations/<user>/resend", Value::Null, sentence)
    }

    pub(super) fn withdraw_invitation(&mut self) -> Option<Sent> {
        self.about_user(
            &[Invited],
            "DELETE /invitations/<user>",
            Value::Null,
            "<by> withdrew the invitation of <user>",
        )
    }

    pub(super) fn rename_user(&mut self) -> Option<Sent> {
        let username = self.new_name("u");
        let sentence = "<by> changed the profile of <user>: changed=username";
        let sent = self.about_user(
            &[Active, Suspended],
            "PATCH /users/<user>",
            json!({"username": username}),
            sentence,
        )?;
        Some(Sent { username, ..sent })
    }

    pub(super) fn copy_access(&mut self) -> Option<Sent> {
        let body = json!({"from": self.any_user(&[Active])?});
        let sentence = "<by> made * changes OR <by> gave <user> * OR <by> denied <user> * OR <by> added <user> to * OR <by> let <user> *";
        self.about_user(&[Active, Invited], "POST /users/<user>/copy-access", body, sentence)
    }

    pub(super) fn hand_over(&mut self) -> Option<Sent> {
        let mut body = json!({"email": format!("{}@example.org", self.log.len())});
        if self.gives_credentials() {
            body["password"] = json!(PASSWORD);
        }
        self.about_user(
            &[Active],
            "POST /users/<user>/handover",
            body,
            "<by> handed over the account of <user>",
        )
    }

    pub(super) fn suspend_user(&mut self) -> Option<Sent> {
        let user = self.any_user(&[Active, Suspended])?;
        let sentence = match self.facts.statuses[&user] {
            Active => "<by> suspended <user>",
            _ => "<by> also suspended the inactive user <user>",
        };
        Some(self.about(user, "POST /users/<user>/suspend", Value::Null, sentence))
    }

    /// A directory often changes a name in the same request that suspends the user.
    pub(super) fn suspend_by_directory(&mut self) -> Option<Sent> {
        let value = json!({"active": false, "displayName": format!("Left {}", self.log.len())});
        let body = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [{"op": "replace", "value": value}]
        });
        self.about_user(
            &[Active],
            "PATCH /scim/v2/Users/<user>",
            body,
            "<by> suspended <user>, with 1 more change",
        )
    }

    pub(super) fn reactivate_user(&mut self) -> Option<Sent> {
        self.about_user(&[Suspended], "POST /users/<user>/reactivate", Value::Null, "<by> reactivated <user>")
    }

    pub(super) fn schedule_deletion(&mut self) -> Option<Sent> {
        let call = "POST /users/<user>/schedule-deletion";
        self.about_user(
            &[Active, Suspended, Invited],
            call,
            json!({}),
            "<by> scheduled the deletion of <user>",
        )
    }

    pub(super) fn cancel_deletion(&mut self) -> Option<Sent> {
        self.about_user(&[Deleted], "POST /users/<user>/restore", Value::Null, "<by> restored <user>")
    }

    /// Without a successor, the offboarding of an owner is refused. It still suspends the user and ends memberships.
    pub(super) fn offboard_user(&mut self) -> Option<Sent> {
        let user = self.any_user(&[Active, Suspended])?;
        let body = if self.rng.percent(40) { json!({"successor": "ada"}) } else { json!({}) };
        let is_member =
            self.facts.model.groups.iter().any(|it| self.facts.includes(Subject::Group(it.id), user));
        let if_refused = match (self.facts.statuses[&user], is_member) {
            (Active, false) => "<by> suspended <user>",
            (Active, true) => "<by> suspended <user> OR <by> suspended <user>, with * more change*",
            _ => {
                "<by> removed <user> from * OR <by> made * changes OR <by> also suspended the inactive user <user>"
            }
        };
        let sentence = "<by> offboarded <user>";
        let if_refused = Some(if_refused.replace("<user>", &self.named(user)));
        Some(Sent { if_refused, ..self.about(user, "POST /users/<user>/offboard", body, sentence) })
    }

    pub(super) fn set_password(&mut self) -> Option<Sent> {
        let call = "POST /users/<user>/credential-reset";
        self.about_user(&[Active], call, json!({"password": PASSWORD}), "<by> changed the password of <user>")
    }

    pub(super) fn send_reset_link(&mut self) -> Option<Sent> {
        let sentence = "<by> made a reset link for <user>, and was shown the link";
        let sent = self.about_user(&[Active], "POST /users/<user>/reset-link", Value::Null, sentence)?;
        Some(Sent { caller: Some(self.staff[2]), ..sent })
    }

    pub(super) fn use_reset_link(&mut self) -> Option<Sent> {
        self.use_link(
            Active,
            "/password/reset",
            "the password of <user> was set with a link that <maker> had made",
        )
    }

    pub(super) fn end_sessions(&mut self) -> Option<Sent> {
        let sentence = "<by> ended all sessions of <user> OR <by> ended a session of <user>";
        self.about_user(&[Active, Invited, Suspended], "DELETE /users/<user>/sessions", Value::Null, sentence)
    }

    fn any_service(&self) -> Option<UserId> {
        self.facts.model.users.iter().find(|user| !user.is_person).map(|user| user.id)
    }

    /// A token can't issue another token, so the first administrator signs in.
    fn with_session(&self, sent: Sent) -> Sent {
        if self.gives_credentials() {
            Sent { caller: Some(self.staff[0]), signs_in: true, ..sent }
        } else {
            sent
        }
    }

    pub(super) fn issue_token(&mut self) -> Option<Sent> {
        let body = json!({"name": format!("token {}", self.log.len())});
        let service = self.any_service()?;
        let sent = self.about(service, "POST /users/<user>/tokens", body, "<by> issued a token for <user>");
        Some(self.with_session(sent))
    }

    pub(super) fn revoke_token(&mut self) -> Option<Sent> {
        let user = self.any_service()?;
        let token = self.api.control.policy().tokens_of(user).next()?.id;
        let sentence = format!("<by> revoked a token of {}", self.named(user));
        Some(self.request("DELETE", format!("/users/{user}/tokens/{token}"), Value::Null, sentence))
    }

    pub(super) fn create_integration(&mut self) -> Option<Sent> {
        let catalog = json!({"permissions": [{"key": "shop.order.read", "description": "Read"}]});
        let body = json!({"name": "shop", "folder": "shop", "catalog": catalog});
        let sent = self.request("POST", "/integrations".to_owned(), body, "<by>*created*shop*".to_owned());
        Some(self.with_session(Sent { username: "shop".to_owned(), ..sent }))
    }

    pub(super) fn change_integration(&mut self) -> Option<Sent> {
        let body = json!({"quota": {"users": 100 + self.log.len()}});
        Some(self.request("PATCH", "/integrations/shop".to_owned(), body, "<by>*changed*shop*".to_owned()))
    }

    pub(super) fn issue_bootstrap_token(&mut self) -> Option<Sent> {
        let name = self.new_name("node");
        Some(self.request(
            "POST",
            "/agents".to_owned(),
            json!({"name": name}),
            format!("<by>*bootstrap token*{name}*"),
        ))
    }

    pub(super) fn rotate_keys(&mut self) -> Option<Sent> {
        let sentence = "<by> replaced a key of the installation: *servers*".to_owned();
        Some(self.request("POST", "/keys/rotate".to_owned(), json!({"keys": ["servers"]}), sentence))
    }
}
