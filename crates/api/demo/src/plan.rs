//! The requests that create the company.

use crate::{Company, Grant, Object, Person, Status};
use charter_api_types::{DemoPlan, DemoRequest, DemoStage, GrantCreate};
use charter_events::{CorePermission, Effect, Timestamp};
use serde_json::{Value, json};

/// The username of the service that sends the checks of the game servers.
pub const GAME_PANEL: &str = "game-panel";
const HOUR_SECONDS: u32 = 3_600;

impl Company {
    /// Returns the requests that create the company in an empty installation. Grants with an end count from `now`.
    pub fn plan(&self, now: Timestamp) -> DemoPlan {
        let catalog =
            DemoRequest { method: "PUT".to_owned(), ..post("/catalog/minecraft", json!(self.catalog)) };
        let roles = self.roles.iter().map(|role| post("/roles", json!(role)));
        let groups =
            self.groups.iter().map(|group| post("/groups", json!({"slug": group.slug, "name": group.name})));
        let members = self
            .groups
            .iter()
            .map(|group| post(&format!("/groups/{}/members", group.slug), json!({"add": group.members})));
        let is_folder = |object: &&Object| object.object_type == "folder";
        let eligibilities = self.eligibilities.iter().map(|it| post("/eligibilities", json!(it)));
        let ceilings = self.ceilings.iter().map(|it| post("/ceilings", json!(it)));
        let suspensions = self.people.iter().filter(|person| person.status == Status::Suspended).map(suspend);
        let stages = vec![
            in_order([catalog].into_iter().chain(roles)),
            concurrent(self.people.iter().map(create_person)),
            in_order(groups.chain(members)),
            in_order(self.objects.iter().filter(is_folder).map(create_object)),
            concurrent(self.objects.iter().filter(|object| !is_folder(object)).map(create_object)),
            in_order([self.access(now)].into_iter().chain(eligibilities).chain(ceilings).chain(suspensions)),
            in_order(game_panel()),
        ];
        DemoPlan {
            applications: vec![self.application.clone()],
            stages,
            escalations: self.escalations.clone(),
        }
    }

    /// Returns one request for all grants, seals and owners.
    fn access(&self, now: Timestamp) -> DemoRequest {
        let issue: Vec<GrantCreate> =
            self.grants.iter().flat_map(|grant| on_each_scope(grant, now)).collect();
        let sealed = self.objects.iter().filter(|object| !object.inherits);
        let inheritance: Vec<Value> =
            sealed.map(|object| json!({"object": object.reference(), "inherits": false})).collect();
        let transfer = |object: &Object| {
            let owner = object.owner.as_ref()?;
            Some(json!({"object": object.reference(), "owner": owner}))
        };
        let transfers: Vec<Value> = self.objects.iter().filter_map(transfer).collect();
        post("/grants/batch", json!({"issue": issue, "inheritance": inheritance, "transfers": transfers}))
    }
}

fn post(path: &str, body: Value) -> DemoRequest {
    DemoRequest { method: "POST".to_owned(), path: path.to_owned(), body: Some(body) }
}

fn in_order(requests: impl Iterator<Item = DemoRequest>) -> DemoStage {
    DemoStage { concurrent: false, requests: requests.collect() }
}

fn concurrent(requests: impl Iterator<Item = DemoRequest>) -> DemoStage {
    DemoStage { concurrent: true, requests: requests.collect() }
}

fn game_panel() -> impl Iterator<Item = DemoRequest> {
    let service = json!({"username": GAME_PANEL, "display_name": "Game panel", "kind": "service"});
    let subject = format!("user:{GAME_PANEL}");
    let permissions = [CorePermission::DecisionRead.as_str()];
    let allow =
        |scope| post("/grants", json!({"subject": subject, "permissions": permissions, "scope": scope}));
    // A platform-wide grant does not reach the player data, whose inheritance is off.
    [post("/users", service), allow("global"), allow("folder:eu-production-player-data")].into_iter()
}

fn create_person(person: &Person) -> DemoRequest {
    let path = if person.status == Status::Invited { "/invitations" } else { "/users" };
    post(path, json!({"username": person.username, "display_name": person.name}))
}

fn suspend(person: &Person) -> DemoRequest {
    DemoRequest { method: "POST".to_owned(), path: format!("/users/{}/suspend", person.username), body: None }
}

fn create_object(object: &Object) -> DemoRequest {
    let parent = object.parent.as_ref().map(|folder| format!("folder:{folder}"));
    let body = json!({
        "type": object.object_type, "external_id": object.external_id, "name": object.name, "parent": parent,
    });
    post("/objects", body)
}

fn on_each_scope(grant: &Grant, now: Timestamp) -> impl Iterator<Item = GrantCreate> {
    grant.on.iter().map(move |scope| GrantCreate {
        subject: grant.to.clone(),
        role: grant.role.clone(),
        permissions: grant.keys.clone(),
        scope: scope.clone(),
        effect: grant.deny.then_some(Effect::Deny),
        not_before: None,
        expires_at: grant.hours.map(|hours| now.plus_seconds(hours.saturating_mul(HOUR_SECONDS))),
        affects: None,
        child_types: None,
    })
}
