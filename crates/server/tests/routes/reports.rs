//! On random installations and for random callers, a report equals the naive model or says that it is incomplete, and
//! it names no object that is hidden from its caller. An auditor's report is always complete.

use crate::{
    authzen_agreement::{KEYS, OBJECTS, RandomInstallation, USERS},
    integrations::Docs,
    support::{Api, Reply},
};
use charter_events::{Event, Offset, ReviewedAccess, Scope, Subject};
use charter_testkit::{Rng, model::World, short_or_full};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const AUDITOR: &str = "u3";
const READS: [&str; 7] = [
    "core.grant.read",
    "core.decision.read",
    "core.escalation.read",
    "core.folder.read",
    "lib.doc.read",
    "lib.shelf.read",
    "core.grant.manage",
];

type Ids = BTreeSet<String>;
/// The ids that the test has created, by the path of their list.
type Created = BTreeMap<String, Ids>;

struct Reader<'a> {
    api: &'a Api,
    model: &'a World,
    name: &'a str,
    secret: String,
    /// How many reports lacked something.
    incomplete: usize,
}

impl Reader<'_> {
    fn may(&self, key: &str, scope: Scope) -> bool {
        self.model
            .check(self.api.id_of(self.name), &key.parse().unwrap(), scope, self.api.control.now())
            .allowed
    }

    /// `member` has the rows, and `id` points to the id in a row.
    async fn compare(&mut self, path: &str, body: Value, [member, id]: [&str; 2], expected: Ids) {
        let reply =
            self.api.by(&self.secret, if body.is_null() { "GET" } else { "POST" }, path, body.clone()).await;
        let about = format!("{} asks {path} {body}: {}", self.name, reply.text);
        if [403, 404].contains(&reply.status) && self.name != AUDITOR {
            return;
        }
        let rows = reply.body[member].as_array().unwrap_or_else(|| panic!("{about}"));
        let listed: Ids =
            rows.iter().map(|row| row.pointer(id).unwrap().as_str().unwrap().to_owned()).collect();
        if reply.body["complete"] == false {
            assert!(self.name != AUDITOR && listed.is_subset(&expected), "{about}");
            self.incomplete += usize::from(listed != expected);
        } else {
            assert_eq!(listed, expected, "{about}");
        }
        self.assert_names_nothing_hidden(&reply, &about);
    }

    /// Users know of the objects on which they have any permission, or a grant of their own.
    fn assert_names_nothing_hidden(&self, reply: &Reply, about: &str) {
        let own = Subject::User(self.api.id_of(self.name));
        for object in self.model.objects.iter().filter(|object| reply.text.contains(&object.id.to_string())) {
            let scope = Scope::Object(object.id);
            let has_any = READS.into_iter().chain(KEYS.map(|(key, _)| key)).any(|key| self.may(key, scope));
            let has_grant =
                self.model.grants.iter().any(|grant| grant.subject == own && grant.scope == scope);
            assert!(self.name == AUDITOR || has_any || has_grant, "{} is hidden: {about}", object.id);
        }
    }

    async fn compare_map(&mut self) {
        let Self { api, model, .. } = *self;
        let key = "lib.doc.edit".parse().unwrap();
        let reply = api.by(&self.secret, "POST", "/map", json!({"permission": key})).await;
        let about = format!("{} asks for the map: {}", self.name, reply.text);
        if reply.status == 403 && self.name != AUDITOR {
            return;
        }
        let rows = reply.body["rows"].as_array().unwrap();
        let is_whole = reply.body["gaps"] == json!([]);
        assert!(is_whole || self.name != AUDITOR, "{about}");
        for folder in model.containers() {
            let Some(row) = rows.iter().find(|row| row["scope"]["object"]["id"] == json!(folder.id)) else {
                assert!(reply.body["gaps"].as_array().unwrap().contains(&json!("hidden_folders")), "{about}");
                self.incomplete += 1;
                continue;
            };
            let allowed = model.who_can(&key, Scope::Object(folder.id), api.control.now());
            assert_eq!(row["users"], allowed.len(), "{about}");
            for (index, column) in reply.body["columns"].as_array().unwrap().iter().enumerate() {
                let Some(user) = column.pointer("/subject/user/id") else { continue };
                let mut cells = row["cells"].as_array().unwrap().iter();
                let is_shown = cells.any(|cell| cell["column"] == index && cell["access"]["allowed"] == 1);
                assert_eq!(is_shown, allowed.iter().any(|(id, _)| json!(id) == *user), "{about}");
            }
        }
        self.assert_names_nothing_hidden(&reply, &about);
    }

    async fn compare_all(&mut self, created: &Created) {
        let Self { api, model, .. } = *self;
        let now = api.control.now();
        let items = ["items", "/id"];
        self.compare("/grants", Value::Null, items, ids(model.grants.iter().map(|it| it.id))).await;
        for (path, expected) in created {
            self.compare(path, Value::Null, items, expected.clone()).await;
        }
        self.compare_map().await;
        for path in ["/objects", "/objects?sort=folders_first"] {
            self.compare(path, Value::Null, items, ids(model.objects.iter().map(|it| it.id))).await;
        }
        let key = "lib.doc.edit".parse().unwrap();
        let allows = |user, object| model.check(user, &key, Scope::Object(object), now).allowed;
        for user in USERS.map(|name| api.id_of(name)) {
            let own = model.grants.iter().filter(|it| it.subject == Subject::User(user));
            self.compare(
                &format!("/grants?subject=user:{user}"),
                Value::Null,
                items,
                ids(own.map(|it| it.id)),
            )
            .await;
            let docs =
                model.objects.iter().filter(|it| it.object_type.as_str() == "doc" && allows(user, it.id));
            let question = json!({"user": user, "permission": key, "type": "doc"});
            self.compare("/allowed-objects", question, ["objects", "/id"], ids(docs.map(|it| it.id))).await;
        }
        for object in &model.objects {
            let users = model.users.iter().map(|it| it.id).filter(|user| allows(*user, object.id));
            let question =
                json!({"permission": key, "object": format!("{}:{}", object.object_type, object.id)});
            self.compare("/who-can?details=true", question, ["users", "/user/id"], ids(users)).await;
        }
    }
}

fn ids(all: impl Iterator<Item = impl ToString>) -> Ids {
    all.map(|id| id.to_string()).collect()
}

/// Adds permissions to read, a folder without inheritance, and eligibilities. Returns the ids of the eligibilities.
async fn add_readers(api: &Api, rng: &mut Rng) -> Ids {
    api.admin("POST", "/objects/shelf/inner/inheritance", json!({"inherits": false})).await.ok(200);
    api.grant(&format!("user:{AUDITOR}"), &["core.audit.read"], "global").await;
    let mut eligibilities = Ids::new();
    for user in USERS {
        api.admin("POST", &format!("/users/{user}/reactivate"), Value::Null).await.ok(200);
        let scope = rng.pick(&["global", "global", "folder:top", "shelf:inner", "folder:apart"]);
        let keys: Vec<_> =
            READS.into_iter().filter(|key| *key == "core.folder.read" || rng.percent(60)).collect();
        api.grant(&format!("user:{user}"), &keys, scope).await;
        let (kind, name) = rng.pick(&OBJECTS);
        let eligibility = json!({"subject": "group:g0", "role": "reads", "scope": format!("{kind}:{name}"), "rules": {"approvals": 0}});
        let given = api.admin("POST", "/eligibilities", eligibility).await.ok(200);
        eligibilities.insert(given.body["id"].as_str().unwrap().to_owned());
    }
    eligibilities
}

/// A further user asks for access and escalates on some objects, and each of those objects gets a review.
async fn add_requests_and_reviews(api: &Api, rng: &mut Rng, created: &mut Created) {
    let asker = api.user("asker").await;
    for (kind, name) in OBJECTS.into_iter().filter(|_| rng.percent(50)) {
        let object = format!("{kind}:{name}");
        let steps = [
            (
                &api.admin,
                "/eligibilities",
                json!({"subject": "user:asker", "role": "reads", "scope": object, "rules": {"approvals": 0}}),
            ),
            (
                &asker,
                "/escalations",
                json!({"role": "reads", "scope": object, "seconds": 3_600, "reason": "a test"}),
            ),
            (&asker, "/access-requests", json!({"object": object, "permissions": ["lib.doc.edit"]})),
            (
                &api.admin,
                "/access-reviews",
                json!({"name": "Autumn", "scope": object, "without_memberships": true}),
            ),
        ];
        for (secret, path, body) in steps {
            let reply = api.by(secret, "POST", path, body).await;
            let id = reply.body["id"].as_str().unwrap_or_else(|| panic!("{path}: {}", reply.text));
            created.entry(path.to_owned()).or_default().insert(id.to_owned());
        }
    }
}

/// Reads from the log what each review has to list.
fn add_items_of_reviews(events: &[Event], created: &mut Created) {
    for event in events {
        let Event::AccessReviewItemsListed(listed) = event else { continue };
        let items = listed.items.iter().map(|item| match &item.access {
            ReviewedAccess::Grant(it) => it.grant.to_string(),
            ReviewedAccess::Eligibility(it) => it.eligibility.to_string(),
            ReviewedAccess::Membership(_) => panic!("the reviews leave out memberships"),
        });
        created.entry(format!("/access-reviews/{}/items", listed.review)).or_default().extend(items);
    }
}

#[tokio::test]
async fn report_equals_the_model_or_says_that_it_is_incomplete() {
    let mut incomplete = 0;
    for seed in 0..short_or_full(8, 200) {
        let api = RandomInstallation::new(seed).await.api;
        let rng = &mut Rng::part(seed, 62, 0);
        let mut created = Created::from([("/eligibilities".to_owned(), add_readers(&api, rng).await)]);
        add_requests_and_reviews(&api, rng, &mut created).await;
        let stored = api.control.events(Offset::ZERO, 10_000).await.unwrap();
        let events: Vec<_> =
            stored.iter().map(|it| Event::decode(&it.type_name, it.schema, &it.payload).unwrap()).collect();
        let model = World::of(&events);
        add_items_of_reviews(&events, &mut created);
        for name in USERS {
            let secret = api.token(api.id_of(name), None).await;
            let mut reader = Reader { api: &api, model: &model, name, secret, incomplete: 0 };
            reader.compare_all(&created).await;
            incomplete += reader.incomplete;
        }
    }
    assert!(incomplete > 50, "{incomplete}");
}

#[tokio::test]
async fn auditor_reads_behind_a_folder_without_inheritance_and_gains_nothing_else() {
    let api = Api::populated().await;
    let aisha = api.user("aisha").await;
    api.grant("user:aisha", &["core.audit.read"], "global").await;
    api.admin("POST", "/objects/folder/eu/inheritance", json!({"inherits": false})).await.ok(200);

    for path in ["/audit?object=folder:eu", "/objects/server/s1/access", "/objects/server/s1"] {
        api.by(&aisha, "GET", path, Value::Null).await.ok(200);
    }

    let own = json!({"permission": "minecraft.server.read", "object": "server:s1"});
    assert_eq!(api.by(&aisha, "POST", "/explain", own).await.ok(200).body["decision"]["allowed"], false);
    api.by(&aisha, "GET", "/users/ada", Value::Null).await.refused(403, "forbidden");
}

#[tokio::test]
async fn preview_of_an_eligibility_names_no_member_of_its_group() {
    let api = Api::populated().await;
    let olga = api.user("olga").await;
    api.user_without_token("secret-member").await;
    api.admin("POST", "/objects/folder/eu/transfer", json!({"owner": "olga"})).await.ok(200);
    crate::escalations::make_eligible(&api, "fixer", ["ada", "secret-member"], json!({})).await;
    let eligibility =
        json!({"subject": "group:fixer", "role": "fixer", "scope": "folder:eu", "rules": {"approvals": 0}});
    let change = json!({"method": "POST", "path": "/api/v1/eligibilities", "body": eligibility, "map": true});

    assert!(api.admin("POST", "/commands/preview", change.clone()).await.text.contains("secret-member"));
    let preview = api.by(&olga, "POST", "/commands/preview", change).await.ok(200);
    assert!(
        preview.body["others_hidden"] == true && !preview.text.contains("secret-member"),
        "{}",
        preview.text
    );
}

#[tokio::test]
async fn integration_can_not_test_names_with_a_group_that_it_acts_for() {
    let docs = Docs::new().await;
    docs.api.user_without_token("outsider").await;
    for user in ["ada", "outsider", "ghost"] {
        let removal = json!([{"member": {"group": "staff", "user": user}, "remove": true}]);
        docs.try_apply(removal).await.refused(404, "not_found");
    }
}
