//! A hostile world, and the costliest requests in it.
//!
//! A user owns the top of many nested folders. On each of them a group of theirs has 99 grants that begin and end at
//! different later times. So every check at the bottom reads all those grants, and every guard repeats that for each
//! of those times.

use serde_json::{Value, json};

/// How many permissions the catalog of a maze has.
pub const KEYS: usize = 25;
/// How many folders lie at the bottom. Each of them is shared with a user.
pub const ROOMS: usize = 1_000;
/// How many users are in the group, besides the owner.
pub const GUESTS: usize = 1_000;
const GRANTS_PER_LEVEL: usize = 99;
const ITEMS_PER_REQUEST: usize = 1_000;

/// One request to the HTTP API.
#[derive(Debug, Clone)]
pub struct HttpRequest {
    pub method: &'static str,
    /// The whole path, with the query.
    pub path: String,
    /// Null if the request has no body.
    pub body: Value,
}

impl HttpRequest {
    fn post(path: &str, body: Value) -> Self {
        Self { method: "POST", path: format!("/api/v1{path}"), body }
    }

    fn get(path: &str) -> Self {
        Self { method: "GET", path: format!("/api/v1{path}"), body: Value::Null }
    }
}

/// The folders of one hostile user.
#[derive(Debug, Clone, Copy)]
pub struct Maze {
    /// The username of an existing user.
    pub owner: &'static str,
    /// How many folders are nested.
    pub levels: usize,
}

/// Returns the permissions of the catalog.
pub fn keys() -> Vec<String> {
    (0..KEYS).map(key).collect()
}

fn key(number: usize) -> String {
    format!("maze.room.action{}", number % KEYS)
}

/// Returns the external ids of the users in the group.
pub fn guests() -> Vec<String> {
    (0..GUESTS).map(|number| format!("guest-{number}")).collect()
}

impl Maze {
    /// Returns the folder that the rooms lie in.
    pub fn bottom(self) -> String {
        self.level(self.levels - 1)
    }

    /// Returns a folder at the bottom.
    pub fn room(self, number: usize) -> String {
        format!("folder:{}-room-{number}", self.owner)
    }

    fn level(self, number: usize) -> String {
        format!("folder:{}-level-{number}", self.owner)
    }

    /// Returns the slug of the group.
    pub fn group(self) -> String {
        format!("{}-guests", self.owner)
    }

    /// Returns the requests with which an administrator builds the maze.
    pub fn construction(self) -> Vec<HttpRequest> {
        let folder = |name: String, parent: Option<String>| json!({"object": {"type": "folder", "external_id": name.trim_start_matches("folder:"), "parent": parent}});
        let mut items: Vec<Value> = guests().iter().map(|id| json!({"user": {"external_id": id}})).collect();
        let members = [guests(), vec![self.owner.to_owned()]].concat();
        items.push(json!({"group": {"slug": self.group(), "members": members}}));
        let mut top = folder(self.level(0), None);
        top["object"]["owner"] = self.owner.into();
        items.push(top);
        items.push(self.grant_to_group(&self.level(0), &keys()));
        items.extend((1..self.levels).map(|level| folder(self.level(level), Some(self.level(level - 1)))));
        items.extend((0..ROOMS).map(|room| folder(self.room(room), Some(self.bottom()))));
        items.extend((0..ROOMS).map(|room| json!({"grant": self.share(room, "guest-0")})));
        items.extend((0..self.levels * GRANTS_PER_LEVEL).map(|number| self.timed_grant(number)));

        let permissions: Vec<_> =
            keys().iter().map(|key| json!({"key": key, "object_types": ["folder"]})).collect();
        let catalog = HttpRequest::post("/catalog/maze", json!({"permissions": permissions}));
        let mut requests = vec![HttpRequest { method: "PUT", ..catalog }];
        for part in items.chunks(ITEMS_PER_REQUEST) {
            requests.push(HttpRequest::post("/changes", json!({"changes": part})));
        }
        requests
    }

    fn grant_to_group(self, scope: &str, keys: &[String]) -> Value {
        json!({"grant": {"subject": format!("group:{}", self.group()), "permissions": keys, "scope": scope}})
    }

    fn timed_grant(self, number: usize) -> Value {
        let level = number / GRANTS_PER_LEVEL;
        let place = number % GRANTS_PER_LEVEL;
        // Items that differ only in their times would replace each other.
        let pair = [key(place), key(place + 1 + place / KEYS)];
        let mut item = self.grant_to_group(&self.level(level), &pair);
        let minute = format!("{}-01-01T{:02}:{:02}", 2100 + place, level / 60, level % 60);
        item["grant"]["not_before"] = format!("{minute}:00Z").into();
        item["grant"]["expires_at"] = format!("{minute}:30Z").into();
        item
    }

    /// Returns a grant of all permissions on a room.
    pub fn share(self, room: usize, user: &str) -> Value {
        json!({"subject": format!("user:{user}"), "permissions": keys(), "scope": self.room(room)})
    }

    /// Returns the largest commands, and their previews.
    pub fn costliest_commands(self) -> Vec<HttpRequest> {
        let changes = |item: &dyn Fn(usize) -> Value| {
            HttpRequest::post("/changes", json!({"changes": (0..ROOMS).map(item).collect::<Vec<_>>()}))
        };
        let shares: Vec<_> = (0..400).map(|room| self.share(room, "guest-2")).collect();
        let mut deny = self.grant_to_group(&self.level(1), &keys())["grant"].take();
        deny["effect"] = "deny".into();
        deny["not_before"] = "2098-01-01T00:00:00Z".into();
        deny["expires_at"] = "2099-01-01T00:00:00Z".into();
        let commands = [
            changes(&|room| json!({"grant": self.share(room, "guest-1")})),
            changes(&|room| json!({"grant": self.share(room, "guest-0"), "remove": true})),
            HttpRequest::post("/grants/batch", json!({"issue": shares})),
            HttpRequest::post("/grants", self.share(0, "guest-3")),
            HttpRequest::post("/grants", deny),
        ];
        let preview = |it: &HttpRequest| {
            let body = json!({"method": it.method, "path": it.path, "body": it.body, "map": true});
            HttpRequest::post("/commands/preview", body)
        };
        commands.iter().map(preview).chain(commands.clone()).collect()
    }

    /// Returns the largest questions and lists.
    pub fn costliest_queries(self) -> Vec<HttpRequest> {
        let check = |room| json!({"permission": key(room), "object": self.room(room)});
        let batch = json!({"user": "guest-5", "checks": (0..ROOMS).map(check).collect::<Vec<_>>()});
        let folders = json!({"user": self.owner, "permission": key(0), "type": "folder"});
        let longest_page = |mut body: Value| {
            body["limit"] = 500.into();
            body
        };
        let on_top = json!({"permission": key(0), "object": self.level(0)});
        let bottom = self.bottom();
        vec![
            HttpRequest::post("/check/batch", batch.clone()),
            HttpRequest::post("/check/batch/short", batch),
            HttpRequest::post("/explain?details=true", check(0)),
            HttpRequest::post("/effective?details=true", json!({"object": self.room(0)})),
            HttpRequest::post("/who-can?details=true", longest_page(check(0))),
            HttpRequest::post("/who-can?details=true", longest_page(on_top)),
            HttpRequest::post("/allowed-objects", longest_page(folders.clone())),
            HttpRequest::post("/allowed-objects/short", longest_page(folders.clone())),
            HttpRequest::post("/filter", folders),
            HttpRequest::post("/map", json!({"root": bottom})),
            HttpRequest::get("/user/me/access?limit=500"),
            HttpRequest::get("/objects?words=room+level&limit=500"),
            HttpRequest::get("/objects?q=room&limit=500"),
            HttpRequest::get(&format!("/objects?parent={bottom}&limit=500")),
            HttpRequest::get(&format!("/objects/{}/access?limit=500", bottom.replace(':', "/"))),
            HttpRequest::get("/grants?subject=user:guest-0&limit=500"),
        ]
    }
}
