//! Random requests for the users of a customer, to every route that an integration may call for a user.

use crate::integrations::READ;
use charter_testkit::Rng;
use serde_json::{Value, json};

pub(super) struct Request {
    pub(super) user: String,
    pub(super) method: &'static str,
    pub(super) path: String,
    pub(super) body: Value,
}

/// Names things of the customer `own` and, less often, things of the customer `other`. `$<list>.<customer>` stands for
/// the id of that customer's newest grant, group, role, ceiling or access request.
pub(super) struct Requests {
    pub(super) rng: Rng,
    pub(super) own: &'static str,
    pub(super) other: &'static str,
}

impl Requests {
    fn customer(&mut self) -> &'static str {
        if self.rng.percent(70) { self.own } else { self.other }
    }

    fn member(&mut self) -> String {
        format!("{}{}", self.own, self.rng.pick(&[0, 0, 0, 1, 2]))
    }

    fn user(&mut self) -> String {
        format!("{}{}", self.customer(), self.rng.below(3))
    }

    fn id(&mut self, list: &str) -> String {
        format!("${list}.{}", self.customer())
    }

    fn slug(&mut self) -> String {
        format!("{}/{}", self.customer(), self.rng.pick(&["a", "b"]))
    }

    fn name(&mut self, list: &str) -> String {
        if self.rng.percent(20) { format!("${list}.{}", self.other) } else { self.slug() }
    }

    fn role(&mut self) -> String {
        if self.rng.percent(50) {
            self.name("roles")
        } else {
            (*self.rng.pick(&["editor", "admin"])).to_owned()
        }
    }

    fn folder(&mut self) -> String {
        format!("folder:{}{}", self.customer(), self.rng.pick(&["", "", "-0"]))
    }

    fn object(&mut self) -> String {
        if self.rng.percent(40) {
            self.folder()
        } else {
            format!("doc:{}-{}", self.customer(), self.rng.below(2))
        }
    }

    /// The keys of objects are the application's, which gives no customer a key of another customer.
    fn own_key(&mut self) -> String {
        format!("{}-{}", self.own, self.rng.below(2))
    }

    fn subject(&mut self) -> String {
        match self.rng.below(5) {
            0 => "group:@users".to_owned(),
            1 | 2 => format!("group:{}", self.name("groups")),
            _ => format!("user:{}", self.user()),
        }
    }

    fn grant(&mut self) -> Value {
        if self.rng.percent(15) {
            return json!({"subject": self.subject(), "permissions": [READ], "scope": self.object(), "effect": "deny"});
        }
        json!({"subject": self.subject(), "role": self.role(), "scope": self.object()})
    }

    fn question(&mut self) -> Value {
        json!({"user": self.user(), "permission": READ, "object": self.object()})
    }

    fn item(&mut self) -> Value {
        let remove = self.rng.percent(30);
        let own_doc = format!("doc:{}", self.own_key());
        match self.rng.below(14) {
            11 => {
                let leaver = format!("{}{}", self.customer(), 1 + self.rng.below(2));
                json!({"member": {"group": format!("{}/members", self.customer()), "user": leaver}, "remove": true})
            }
            12 => {
                let staying = [format!("{}0", self.own), self.member()];
                json!({"group": {"slug": format!("{}/members", self.customer()), "members": staying}})
            }
            13 => json!({"object": {"type": "doc", "external_id": self.own_key(), "parent": self.folder()}}),
            0 => json!({"group": {"slug": self.slug()}, "remove": remove}),
            1 => json!({"member": {"group": self.name("groups"), "user": self.member()}}),
            2 => json!({"member": {"group": self.name("groups"), "user": self.user()}, "remove": true}),
            3 => json!({"role": {"slug": self.name("roles")}, "remove": true}),
            4 => json!({"leaver": {"home": self.folder(), "user": self.user(), "heir": self.user()}}),
            5 => {
                json!({"access": {"subject": self.subject(), "scope": own_doc, "role": self.role()}, "remove": remove})
            }
            6 => json!({"member": {"customer": self.folder(), "user": self.member()}}),
            7 => {
                let leaver = format!("{}{}", self.customer(), 1 + self.rng.below(2));
                json!({"member": {"customer": self.folder(), "user": leaver, "heir": self.user()}, "remove": true})
            }
            8 => json!({"role": {"slug": self.slug(), "permissions": [READ]}}),
            9 => {
                json!({"customer": {"external_id": format!("{}-branch", self.own), "parent": self.folder()}})
            }
            _ => json!({"grant": self.grant()}),
        }
    }

    /// Guards an item by a check. Such a request may name any user of the application, so it gives only to members.
    fn guarded_changes(&mut self) -> Value {
        let mut item = self.item();
        for kind in ["grant", "access"] {
            if item[kind]["subject"].as_str().is_some_and(|subject| subject.starts_with("user:")) {
                item[kind]["subject"] = json!(format!("user:{}", self.member()));
            }
        }
        json!({"check": {"permission": READ, "object": self.folder()}, "changes": [item]})
    }

    pub(super) fn for_route(&mut self, method: &'static str, route: &str) -> Request {
        let route = route.trim_start_matches("/api/v1");
        let list = route.split('/').nth(1).unwrap();
        let object = match method {
            "GET" | "POST" => self.object(),
            "PUT" => format!("doc:{}", self.own_key()),
            _ => format!("doc:{}-0", self.customer()),
        };
        let id = match list {
            "groups" | "roles" => self.name(list).replace('/', "%2F"),
            "homes" => self.customer().to_owned(),
            _ => self.id(list),
        };
        // Adding a member by their exact name shows that they exist, so only the customer's own users are added.
        let member = if method == "PUT" { self.member() } else { self.user() };
        let path = route
            .replace("{type}/{id}", &object.replace(':', "/"))
            .replace("{id}", &id)
            .replace("{user}", &member);
        let query =
            if method == "GET" || !route.contains('{') { self.query(method, route) } else { String::new() };
        let body = if matches!(method, "GET" | "DELETE") { Value::Null } else { self.body(method, route) };
        Request { user: self.member(), method, path: path + &query, body }
    }

    fn query(&mut self, method: &str, route: &str) -> String {
        let choices = match (method, route) {
            ("GET", "/groups" | "/roles") => vec![format!("home={}", self.folder())],
            ("GET", "/ceilings") => vec![format!("scope={}", self.folder())],
            ("GET", "/objects") => vec![
                format!("parent={}", self.folder()),
                format!("owner={}", self.user()),
                format!("q={}", self.customer()),
            ],
            ("GET", "/grants") => vec![
                format!("subject={}", self.subject()),
                format!("scope={}", self.object()),
                format!("role={}", self.role()),
            ],
            (_, "/objects/{type}/{id}/access") => vec![format!("subject={}", self.subject())],
            (_, "/explain" | "/effective" | "/who-can") => vec!["details=true".to_owned()],
            _ => return String::new(),
        };
        if self.rng.percent(80) { format!("?{}", self.rng.pick(&choices)) } else { String::new() }
    }

    fn body(&mut self, method: &str, route: &str) -> Value {
        match route {
            _ if method == "PATCH" => json!({"name": format!("Name {}", self.rng.below(9))}),
            "/groups" => json!({"slug": self.slug()}),
            "/groups/{id}/members" => json!({"add": [self.member()], "remove": [self.member()]}),
            "/roles" => json!({"slug": self.slug(), "scope": "object", "permissions": [READ]}),
            "/objects" => {
                let object_type = *self.rng.pick(&["doc", "doc", "folder"]);
                let role = self.rng.percent(30).then(|| self.role());
                json!({"type": object_type, "external_id": self.own_key(), "parent": self.folder(),
                       "creator_role": role})
            }
            "/objects/{type}/{id}" | "/objects/{type}/{id}/move" => json!({"parent": self.folder()}),
            "/objects/{type}/{id}/transfer" => json!({"owner": self.user()}),
            "/objects/{type}/{id}/inheritance" => json!({"inherits": self.rng.percent(50)}),
            "/grants" => self.grant(),
            "/grants/batch" => json!({"issue": [self.grant()]}),
            "/changes" if self.rng.percent(40) => self.guarded_changes(),
            "/changes" => json!({"changes": [self.item()]}),
            "/check" | "/explain" => self.question(),
            "/check/batch" | "/check/batch/short" => {
                json!({"user": self.user(), "checks": [{"permission": READ, "object": self.object()}]})
            }
            "/effective" => json!({"user": self.user(), "object": self.object()}),
            "/allowed-objects" | "/allowed-objects/short" => {
                json!({"user": self.user(), "permission": READ, "type": "doc"})
            }
            "/filter" => {
                let within = self.rng.percent(60).then(|| self.folder());
                json!({"user": self.user(), "permission": READ, "type": "doc", "within": within})
            }
            "/who-can" => json!({"permission": READ, "object": self.object()}),
            "/access-requests" => json!({"object": self.object(), "role": self.role()}),
            "/access-requests/{id}/grant" | "/access-requests/{id}/decline" => json!({"reason": "Because"}),
            "/access-requests/{id}/withdraw" | "/groups/{id}/members/{user}" => Value::Null,
            _ => panic!("no request is generated for {method} {route}"),
        }
    }
}
