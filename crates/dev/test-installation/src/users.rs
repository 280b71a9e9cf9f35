//! Creates the users, credentials and grants that a test needs.

use crate::installation::Installation;
use charter_control::{IssuedToken, NewToken, NewUser, RequestMeta, SecretText};
use charter_events::{Pattern, Profile, UserId, UserKind, Via};
use charter_policy::Caller;
use serde_json::json;

/// The password of every user who has a password.
pub const PASSWORD: &str = "correct horse battery";

impl Installation {
    /// Creates the first administrator, `ada`, and signs them in.
    pub async fn set_up(&mut self) {
        let code = self.setup_code.clone().unwrap();
        let first = json!({"code": code, "username": "ada", "password": PASSWORD, "display_name": "Ada"});
        self.call("POST", "/setup").json(&first).send().await.ok(201);
        self.admin = self.begin_session("ada").await;
    }

    /// Creates a user without password or grants, and returns a token of theirs.
    pub async fn user(&self, username: &str) -> String {
        let id = self.user_without_token(username).await;
        self.token(id, None).await
    }

    pub async fn user_without_token(&self, username: &str) -> UserId {
        let profile = Profile {
            username: username.parse().unwrap(),
            display_name: None,
            email: None,
            login_name: None,
            external_id: None,
            identity: None,
        };
        let new = NewUser { kind: UserKind::Person, profile, password: None };
        let receipt = self
            .control
            .accounts()
            .register_user(Caller::System, new, RequestMeta::new(Via::Cli))
            .await
            .unwrap();
        UserId::new(receipt.created.unwrap())
    }

    pub async fn token(&self, user: UserId, permissions: Option<&[&str]>) -> String {
        self.issue_token(user, user, permissions).await.secret.expose().to_owned()
    }

    /// Issues a token for a user: by the user or, for a service, by another one.
    pub async fn issue_token(&self, by: UserId, user: UserId, permissions: Option<&[&str]>) -> IssuedToken {
        let permissions = permissions
            .map(|permissions| permissions.iter().map(|item| item.parse::<Pattern>().unwrap()).collect());
        let new = NewToken { user, name: "test".parse().unwrap(), expires_at: None, permissions };
        self.control.accounts().issue_token(Caller::of(by), new, RequestMeta::new(Via::Cli)).await.unwrap()
    }

    /// Gives a user the password as if they had chosen it themselves, so that it is valid for any number of sign-ins.
    pub async fn set_chosen_password(&self, username: &str) {
        let user = self.id_of(username);
        let password = SecretText::new(PASSWORD);
        let meta = RequestMeta::new(Via::Cli);
        self.control.accounts().reset_password(Caller::System, user, &password, meta).await.unwrap();
    }

    /// Gives a user the password, and returns the secret of a new session.
    pub async fn sign_in(&self, username: &str) -> String {
        self.set_chosen_password(username).await;
        self.begin_session(username).await
    }

    async fn begin_session(&self, username: &str) -> String {
        let body = json!({"username": username, "password": PASSWORD});
        let begun = self.call("POST", "/session").json(&body).send().await.ok(201);
        begun.body["secret"].as_str().unwrap().to_owned()
    }

    pub fn id_of(&self, username: &str) -> UserId {
        self.control.accounts().resolve_user(&self.control.policy(), username).unwrap()
    }

    /// Grants permission keys as the administrator, and returns the id of the grant.
    pub async fn grant(&self, subject: &str, keys: &[&str], scope: &str) -> String {
        let grant = json!({"subject": subject, "permissions": keys, "scope": scope});
        let made = self.admin("POST", "/grants", grant).await.ok(201);
        made.body["id"].as_str().unwrap().to_owned()
    }
}
