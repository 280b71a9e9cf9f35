//! Removes a member from a group where the rules allow it, and checks that the group's access is gone.

use super::world::World;
use charter_commands::RemoveMember;
use charter_events::{Effect, GroupId, Scope, Subject, UserId};
use charter_testkit::history::parsed;
use serde_json::{Value, json};

const CHECKED_GRANTS_MAX: usize = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Removal {
    ByManager,
    /// By a hostile user who has come to manage the group.
    ByColleague,
    ByMember,
    Scim,
    /// The same request adds a member, which the directory often may not do.
    ScimWithAddition,
    /// The request lists all members, with a new member and without the leaver.
    ScimReplacing,
}

impl Removal {
    pub(super) const ALL: [Self; 6] = [
        Self::ByManager,
        Self::ByColleague,
        Self::ByMember,
        Self::Scim,
        Self::ScimWithAddition,
        Self::ScimReplacing,
    ];
}

#[derive(Clone, Copy)]
struct Attempt {
    caller: UserId,
    group: GroupId,
    user: UserId,
}

impl World {
    pub(super) async fn try_removal(&mut self, way: Removal) {
        let Some(attempt) = self.any_allowed_removal(way) else { return };
        let Attempt { caller, group, user } = attempt;
        self.tally.count(&format!("{way:?}"));
        self.tally.count_if(self.rules.scope_of(group) != Scope::Global, "group belongs to a home");
        self.tally
            .count_if(self.rules.is_bound_by_application(group), "an application's ceiling binds the group");
        let lacks = |effect| caller != user && self.rules.lacks_grant_further_down(caller, group, effect);
        self.tally.count_if(lacks(Effect::Allow), "group has an allow further down that the caller lacks");
        self.tally.count_if(lacks(Effect::Deny), "group has a deny further down that the caller lacks");

        let response = self.send_removal(way, attempt).await;

        if self.rules.groups_of(user).contains(&group) {
            self.add_fault(format!("{way:?}: the user is still a member"), &response);
        } else if self.has_more_than_in_model(user, group) {
            self.add_fault(format!("{way:?}: the user still has the group's access"), &response);
        }
    }

    fn any_allowed_removal(&mut self, way: Removal) -> Option<Attempt> {
        let mut attempts = Vec::new();
        for group in &self.rules.model.groups {
            for user in group.members.iter().copied() {
                let caller = match way {
                    Removal::ByManager => self.manager.id,
                    Removal::ByColleague => *self.rng.pick(&self.users),
                    Removal::ByMember => user,
                    Removal::Scim | Removal::ScimWithAddition | Removal::ScimReplacing => self.directory.id,
                };
                attempts.push(Attempt { caller, group: group.id, user });
            }
        }
        let first = self.rng.below(attempts.len());
        attempts.rotate_left(first);
        attempts.into_iter().find(|&Attempt { caller, group, user }| {
            if way == Removal::ByMember {
                return self.rules.may_leave(user, group);
            }
            let is_shown_by_scim = self.rules.scope_of(group) == Scope::Global && self.is_in_directory(user);
            caller != user
                && (caller != self.directory.id || is_shown_by_scim)
                && self.rules.may_remove(caller, user, group)
        })
    }

    async fn send_removal(&mut self, way: Removal, Attempt { caller, group, user }: Attempt) -> String {
        let path = format!("Groups/{group}");
        let remove = json!({"op": "remove", "path": format!("members[value eq \"{user}\"]")});
        // The new member may be a service, a deleted user or an unknown user, which SCIM refuses as an invalid value.
        let newcomer = Some(self.any_user()).filter(|other| *other != user).unwrap_or(UserId::UNKNOWN);
        let reply = match way {
            Removal::ByColleague | Removal::ByMember => {
                return format!("{:?}", self.submit(caller, RemoveMember { group, user }).await);
            }
            Removal::ByManager => {
                let path = format!("/groups/{group}/members/{user}");
                self.call(&self.manager.clone(), "DELETE", &path, Value::Null).await
            }
            Removal::Scim => self.scim_patch(&path, json!([remove])).await,
            Removal::ScimWithAddition => {
                let add = json!({"op": "add", "path": "members", "value": [{"value": newcomer}]});
                self.scim_patch(&path, json!([add, remove])).await
            }
            Removal::ScimReplacing => {
                let mut resource = self.scim("GET", &path, Value::Null).await.ok(200).body;
                let members = resource["members"].as_array_mut().unwrap();
                members.retain(|member| member["value"] != json!(user));
                members.push(json!({"value": newcomer}));
                self.scim("PUT", &path, resource).await
            }
        };
        reply.text
    }

    /// Compares the product's checks with the naive model, where the group has its grants.
    fn has_more_than_in_model(&self, user: UserId, group: GroupId) -> bool {
        let policy = self.api.control.policy();
        self.rules.grants_of(Subject::Group(group)).take(CHECKED_GRANTS_MAX).any(|grant| {
            ["minecraft.server.read", "minecraft.server.restart"].into_iter().any(|key| {
                policy.check(user, &parsed(key), grant.scope, self.rules.now).allowed()
                    && !self.rules.has_all(user, &[key], grant.scope)
            })
        })
    }
}
