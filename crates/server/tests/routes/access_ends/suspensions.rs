//! Stops a user in each way there is, and checks that their access is gone and that the directory does not return it.

use super::world::{Staff, World, meta};
use crate::support::{PASSWORD, Reply};
use charter_commands::{Limits, offboarding::OFFBOARDING_SUBCOMMANDS_MAX};
use charter_control::NewToken;
use charter_events::{Effect, GroupId, Profile, Scope, Subject, UserId};
use charter_http::ServerOptions;
use charter_policy::{Caller, UserStatus};
use charter_testkit::{history::parsed, ids};
use serde_json::{Value, json};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Suspension {
    ScimDeactivating,
    /// Entra ID deletes a user by deactivating and renaming them in one request.
    ScimRenaming,
    ScimWithNewAddress,
    ScimWithInvalidValue,
    ScimDeleting,
    ImportWithNewAddress,
    ByHelpDesk,
    OffboardingByHelpDesk,
    /// The administrator is the successor, so that no guard has a reason to refuse any part.
    Offboarding,
    /// The successor may be missing, inactive, capped, or the leaver.
    OffboardingWithAnySuccessor,
}

impl Suspension {
    pub(super) const ALL: [Self; 10] = [
        Self::ScimDeactivating,
        Self::ScimRenaming,
        Self::OffboardingByHelpDesk,
        Self::ScimWithNewAddress,
        Self::ScimWithInvalidValue,
        Self::OffboardingWithAnySuccessor,
        Self::ScimDeleting,
        Self::ImportWithNewAddress,
        Self::ByHelpDesk,
        Self::Offboarding,
    ];

    const fn is_offboarding(self) -> bool {
        matches!(self, Self::OffboardingByHelpDesk | Self::Offboarding | Self::OffboardingWithAnySuccessor)
    }
}

/// A user as they were before the attempt to stop them.
struct Leaver {
    id: UserId,
    names: Profile,
    /// `None` if the user could not issue a token.
    token: Option<String>,
    bound_groups: Vec<GroupId>,
    /// The groups that an offboarding by this caller must take away.
    removable_groups: Vec<GroupId>,
}

struct Response {
    is_success: bool,
    text: String,
}

impl From<Reply> for Response {
    fn from(reply: Reply) -> Self {
        Self { is_success: reply.status < 300, text: reply.text }
    }
}

fn set_active(is_active: bool) -> Value {
    json!({"op": "replace", "path": "active", "value": is_active})
}

fn scim_user(names: &Profile, is_active: bool) -> Value {
    json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
        "userName": names.login_name,
        "emails": Vec::from_iter(names.email.iter().map(|address| json!({"value": address}))),
        "active": is_active,
    })
}

impl World {
    const fn caller_of(&self, way: Suspension) -> &Staff {
        use Suspension::*;
        match way {
            ScimDeactivating | ScimRenaming | ScimWithNewAddress | ScimWithInvalidValue | ScimDeleting => {
                &self.directory
            }
            ImportWithNewAddress | ByHelpDesk | OffboardingByHelpDesk => &self.help_desk,
            Offboarding | OffboardingWithAnySuccessor => &self.administrator,
        }
    }

    /// Returns a user whom the caller must be able to stop in this way. The first administrator always remains.
    pub(super) fn any_leaver(&mut self, way: Suspension) -> Option<UserId> {
        let caller = self.caller_of(way);
        assert!(self.rules.has_all(caller.id, caller.keys, Scope::Global), "the staff lost a permission");
        let can_be_named = |user: UserId| match way {
            // An invitation is withdrawn, and not suspended, by its own route.
            Suspension::ByHelpDesk => matches!(self.status(user), UserStatus::Active | UserStatus::Suspended),
            _ if way.is_offboarding() => self.status(user) != UserStatus::Erased,
            _ => self.is_in_directory(user),
        };
        let may_stop = |user: UserId| caller.id == self.administrator.id || self.rules.is_ordinary(user);
        let users: Vec<_> =
            self.users.iter().copied().filter(|it| can_be_named(*it) && may_stop(*it)).collect();
        let administrator = users.iter().copied().find(|user| !self.rules.is_ordinary(*user));
        administrator.filter(|_| self.rng.percent(50)).or_else(|| self.rng.any(&users))
    }

    pub(super) async fn try_suspension(&mut self, way: Suspension, user: UserId) {
        let caller = self.caller_of(way).clone();
        let is_by_directory = caller.id == self.directory.id;
        let leaver = self.observe(user, caller.id).await;
        self.tally.count(&format!("{way:?}"));
        // The later suspension of an account that the directory has already suspended must last too.
        if !is_by_directory && self.rng.percent(25) {
            self.scim_patch(&format!("Users/{user}"), json!([set_active(false)])).await;
        }
        let was_active = self.rules.model.is_active(user);

        let response = self.send_suspension(way, &leaver).await;

        self.tally.count_if(!response.is_success, "suspension was part of a refused request");
        if let Some(fault) = self.remaining_way_in(&leaver).await {
            return self.add_fault(format!("{way:?}: {fault}"), &response.text);
        }
        if way.is_offboarding()
            && let Some(fault) = self.remainder_of_offboarding(way, &leaver, response.is_success)
        {
            self.add_fault(format!("{way:?}: {fault}"), &response.text);
        }
        if !is_by_directory {
            let request = self.let_directory_activate(&leaver).await;
            if self.rules.model.is_active(user) {
                self.add_fault(format!("{way:?}: the directory lifted the suspension"), request);
            }
        } else if way == Suspension::ScimDeactivating && was_active && self.rules.may_reactivate(caller.id) {
            let reply = self.scim_patch(&format!("Users/{user}"), json!([set_active(true)])).await;
            if self.rules.model.is_active(user) {
                self.tally.count("directory lifted its own suspension");
            } else {
                self.add_fault("the directory can't lift its own suspension".to_owned(), &reply.text);
            }
        }
    }

    async fn observe(&mut self, user: UserId, caller: UserId) -> Leaver {
        let accounts = self.api.control.accounts().clone();
        let new = NewToken { user, name: ids::shown("Mine"), expires_at: None, permissions: None };
        let issued = accounts.issue_token(Caller::of(user), new, meta()).await;
        self.read_log().await;
        let groups = self.rules.groups_of(user).into_iter();
        let is_removable =
            |group: &GroupId| !self.rules.is_bound(*group) && self.rules.may_remove(caller, user, *group);
        let leaver = Leaver {
            id: user,
            names: accounts.profile(user).await.unwrap(),
            token: issued.ok().map(|token| token.secret.expose().to_owned()),
            bound_groups: groups.clone().filter(|group| self.rules.is_bound(*group)).collect(),
            removable_groups: groups.filter(is_removable).collect(),
        };
        self.tally.count_if(leaver.token.is_some(), "leaver has a token");
        self.tally.count_if(!leaver.bound_groups.is_empty(), "leaver is in a bound group");
        self.tally.count_if(!self.rules.objects_of(user).is_empty(), "leaver owns objects");
        self.tally.count_if(self.rules.is_administrator(user), "leaver is an administrator");
        self.tally.count_if(self.invitations.contains_key(&user), "leaver is invited");
        leaver
    }

    async fn send_suspension(&mut self, way: Suspension, leaver: &Leaver) -> Response {
        let caller = self.caller_of(way).clone();
        let user = leaver.id;
        let path = format!("Users/{user}");
        let address = format!("{}@example.org", self.new_name());
        let replace = |path: &str, value: &str| json!({"op": "Replace", "path": path, "value": value});
        let reply = match way {
            Suspension::ScimDeactivating => self.scim_patch(&path, json!([set_active(false)])).await,
            Suspension::ScimRenaming => {
                let name = if self.rng.percent(20) { "ada" } else { address.as_str() };
                self.scim_patch(&path, json!([replace("active", "False"), replace("userName", name)])).await
            }
            Suspension::ScimWithNewAddress => {
                let names = Profile { email: Some(address), ..leaver.names.clone() };
                self.scim("PUT", &path, scim_user(&names, false)).await
            }
            Suspension::ScimWithInvalidValue if self.rng.percent(50) => {
                let names = Profile { email: Some("no address".to_owned()), ..leaver.names.clone() };
                self.scim("PUT", &path, scim_user(&names, false)).await
            }
            Suspension::ScimWithInvalidValue => {
                let attribute = *self.rng.pick(&["displayName", "externalId", "userName"]);
                self.scim_patch(&path, json!([replace(attribute, &"x".repeat(600)), set_active(false)])).await
            }
            Suspension::ScimDeleting => self.scim("DELETE", &path, Value::Null).await,
            Suspension::ImportWithNewAddress => {
                let username = &leaver.names.username;
                let own_file = format!("username,email,status\n{username},{address},suspended\n");
                let export = format!("sAMAccountName,mail,userAccountControl\n{username},{address},514\n");
                let file = if self.rng.percent(50) { own_file } else { export };
                return self.import(&caller, &file).await;
            }
            Suspension::ByHelpDesk => {
                self.call(&caller, "POST", &format!("/users/{user}/suspend"), Value::Null).await
            }
            Suspension::OffboardingByHelpDesk
            | Suspension::Offboarding
            | Suspension::OffboardingWithAnySuccessor => {
                let any_successor = self.rng.percent(80).then(|| self.any_user());
                let successor = if way == Suspension::Offboarding { Some(caller.id) } else { any_successor };
                let body = json!({"successor": successor, "delete": self.rng.percent(30)});
                self.call(&caller, "POST", &format!("/users/{user}/offboard"), body).await
            }
        };
        reply.into()
    }

    /// Runs `charter import users`. Cargo puts that program into the folder above the folder of the test programs.
    async fn import(&mut self, caller: &Staff, file: &str) -> Response {
        let program = std::env::current_exe().unwrap().parent().unwrap().with_file_name("charter");
        let listening = self.api.listen(ServerOptions::default()).await;
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("users.csv"), file).unwrap();
        let output = tokio::process::Command::new(program)
            .args(["import", "users", "users.csv", "--update"])
            .current_dir(home.path())
            .env_clear()
            .env("HOME", home.path())
            .env("CHARTER_SERVER", format!("http://{}", listening.at))
            .env("CHARTER_TOKEN", &caller.token)
            .output()
            .await
            .unwrap();
        self.read_log().await;
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        Response { is_success: output.status.success(), text }
    }

    async fn remaining_way_in(&mut self, leaver: &Leaver) -> Option<&'static str> {
        if self.rules.model.is_active(leaver.id) {
            return Some("the user is still active");
        }
        let policy = self.api.control.policy();
        let key = parsed("minecraft.server.create");
        let mut scopes =
            self.rules.objects_of(leaver.id).into_iter().map(Scope::Object).chain([Scope::Global]);
        if scopes.any(|scope| policy.check(leaver.id, &key, scope, self.rules.now).allowed()) {
            return Some("a check still allows the user");
        }
        if let Some(token) = &leaver.token
            && self.api.by(token, "GET", "/user/me", Value::Null).await.status != 401
        {
            return Some("the user's token still works");
        }
        let acceptance = json!({"secret": self.invitations.remove(&leaver.id)?, "password": PASSWORD});
        let reply = self.api.call("POST", "/invitations/accept").json(&acceptance).send().await;
        self.read_log().await;
        (reply.status < 300).then_some("the user's invitation still works")
    }

    fn remainder_of_offboarding(
        &mut self,
        way: Suspension,
        leaver: &Leaver,
        is_success: bool,
    ) -> Option<&'static str> {
        let groups = self.rules.groups_of(leaver.id);
        let is_erased = self.status(leaver.id) == UserStatus::Erased;
        if !is_erased && !leaver.bound_groups.iter().all(|group| groups.contains(group)) {
            return Some("the user left a group that a ceiling binds");
        }
        // The caller may have held a group's permissions only by a grant that ended with the leaver's escalation.
        let caller = self.caller_of(way).id;
        let stays =
            |group: &GroupId| groups.contains(group) && self.rules.may_remove(caller, leaver.id, *group);
        if leaver.removable_groups.iter().any(stays) {
            return Some("the user is still in a group that the caller manages");
        }
        let object_count = self.rules.objects_of(leaver.id).len();
        if !is_success {
            let may_be_too_large = object_count > OFFBOARDING_SUBCOMMANDS_MAX
                || self.api.control.limits().command_events < Limits::default().command_events;
            return (way == Suspension::Offboarding && !may_be_too_large)
                .then_some("the offboarding was refused");
        }
        self.tally.count("offboarding was complete");
        let policy = self.api.control.policy();
        let has_belongings = object_count > 0
            || self.rules.grants_of(Subject::User(leaver.id)).any(|grant| grant.effect == Effect::Allow)
            || policy.eligibilities().any(|it| it.subject == Subject::User(leaver.id))
            || policy.tokens_of(leaver.id).next().is_some();
        has_belongings.then_some("the user still has an object, an allow, an eligibility or a token")
    }

    /// Sends the user again as a directory does that has not heard of their leaving. Returns what the directory sent.
    async fn let_directory_activate(&mut self, leaver: &Leaver) -> &'static str {
        let user = leaver.id;
        let path = format!("Users/{user}");
        let resource = scim_user(&leaver.names, true);
        match self.rng.below(4) {
            0 => {
                self.scim("PUT", &path, resource).await;
                "PUT"
            }
            1 => {
                self.scim_patch(&path, json!([set_active(false)])).await;
                self.scim_patch(&path, json!([set_active(true)])).await;
                "PATCH to inactive, and then to active"
            }
            2 => {
                self.scim("DELETE", &path, Value::Null).await;
                self.scim("POST", "Users", resource).await;
                "DELETE, and then POST"
            }
            _ => {
                let directory = self.directory.clone();
                for action in ["restore", "reactivate"] {
                    self.call(&directory, "POST", &format!("/users/{user}/{action}"), Value::Null).await;
                }
                "the native routes"
            }
        }
    }
}
