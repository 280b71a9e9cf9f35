//! Turns the ordinary request of a route into its largest one. Its object already lies at the bottom of the maze.

use crate::{protocol_bodies::list_members, route_fixture::PreparedRequest, support::Api};
use charter_http::RouteRule;
use charter_testkit::maze::{self, Maze};
use serde_json::{Value, json};

const GROUPS: usize = 100;

/// What the largest requests name.
pub(super) struct Resources {
    maze: Maze,
    /// The guests, as SCIM names the members of a group.
    members: Value,
    /// A review of the whole maze.
    review: String,
}

impl Resources {
    pub(super) async fn create(api: &Api, maze: Maze) -> Self {
        let groups = list(GROUPS, |number| json!({"group": {"slug": format!("many-{number}")}}));
        api.admin("POST", "/changes", json!({"changes": groups})).await.ok(200);
        let guests = maze::guests();
        let members = list(guests.len() - 10, |number| json!({"value": api.id_of(&guests[number])}));
        Self { maze, members, review: crate::access_reviews::start(api, "folder:olga-level-0").await }
    }

    pub(super) fn enlarge(&self, row: &RouteRule, prepared: &mut PreparedRequest) {
        let path = row.path.trim_start_matches("/api/v1");
        if row.accepts("limit") {
            prepared.query = "?limit=500".to_owned();
        }
        match (row.method, path) {
            ("GET", "/access-changes") => prepared.query = "?permission=core.folder.read".to_owned(),
            ("GET", "/history/diff") => prepared.query = "?from=10".to_owned(),
            ("GET", "/history/periods") => prepared.query = "?from=0&user=ada".to_owned(),
            ("GET", "/users/{id}/belongings") => *prepared = prepared.with_segment("{id}", "ada"),
            ("GET" | "PUT", _) if path.starts_with("/groups/{id}") => {
                *prepared = prepared.with_segment("{id}", &self.maze.group());
            }
            (_, "/access-reviews/{id}" | "/access-reviews/{id}/items" | "/access-reviews/{id}/answers") => {
                *prepared = prepared.with_segment("{id}", &self.review);
            }
            _ => {}
        }
        for member in list_members(row) {
            let Some(body) = &mut prepared.body else { continue };
            if let Some(longest) = self.longest_list(path, member, &body[member]) {
                body[member] = longest;
            }
        }
    }

    /// Returns `None` for a list that stays as it is in the ordinary request.
    fn longest_list(&self, path: &str, member: &str, ordinary: &Value) -> Option<Value> {
        let repeated = |count| list(count, |_| ordinary[0].clone());
        Some(match (path, member) {
            (_, "evaluations" | "checks") => repeated(1_000),
            ("/access-requests" | "/ceilings" | "/grants", "permissions") => repeated(100),
            ("/catalog/{namespace}", "permissions") => {
                let added = (0..200).map(|number| json!({"key": format!("minecraft.extra.action{number}")}));
                ordinary.as_array()?.iter().cloned().chain(added).collect()
            }
            (_, "permissions") => json!(maze::keys()),
            (_, "keep") => list(500, |number| json!(self.maze.levels.min(190) * 99 + 2 + number)),
            (_, "inheritance") => list(100, |room| json!({"object": self.maze.room(room), "inherits": true})),
            (_, "transfers") => list(100, |room| json!({"object": self.maze.room(room), "owner": "ada"})),
            (_, "add" | "accounts") => json!(maze::guests()[1..]),
            (_, "acts_for") | ("/invitations" | "/users", "groups") => {
                list(GROUPS, |number| json!(format!("many-{number}")))
            }
            ("/application-draft", "types") => {
                let actions = list(20, |number| json!(format!("action{number}")));
                list(20, |number| json!({"name": format!("type{number}"), "actions": actions}))
            }
            (_, "parent_types") => list(100, |_| json!("folder")),
            ("/sync/confirmations", "ids") => repeated(1_000),
            // Only an application has roles. The tests of catalog files send the longest list.
            ("/catalog/{namespace}", "roles") => return None,
            // This list only shortens what is copied from a colleague.
            (_, "leave_out") => return None,
            (_, "binds") => repeated(100),
            (_, "excepts") => list(GROUPS.min(100), |number| json!(format!("many-{number}"))),
            (_, "reviewers") => json!(maze::guests()[..20]),
            (_, "members") => self.members.clone(),
            (_, "Operations" | "emails") => repeated(100),
            (_, "attributes") => list(64, |_| json!("displayName")),
            // `Maze` has the largest requests with these.
            (_, "changes" | "issue" | "open" | "closed") => return None,
            // These share their limit with another list of the request, or cost no more than it.
            (_, "revoke" | "remove" | "unchanged" | "excludedAttributes" | "object_types") => {
                return None;
            }
            // These need a statement that has begun. The tests of comparisons send a statement of many pages.
            ("/comparisons", "receipts" | "types") => return None,
            // These have a few fixed values, or are ignored.
            (_, "schemas" | "keys" | "groups" | "kinds") => return None,
            _ => panic!("the longest `{member}` of {path} is not known"),
        })
    }
}

fn list(length: usize, item: impl Fn(usize) -> Value) -> Value {
    (0..length).map(item).collect()
}
