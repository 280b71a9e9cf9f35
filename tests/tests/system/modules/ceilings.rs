//! On 20 random worlds with ceilings, each real interface equals the naive model: the API's questions now and for an
//! earlier version, its summaries and its map, recorded decisions, AuthZEN, a gateway, a module and a follower. The
//! worlds follow each other in one installation.

use super::*;
use charter_events::{ObjectId, Offset, Scope, Timestamp, UserId};
use charter_follower::{Follower, FollowerConfig, Token};
use charter_testkit::{
    Rng,
    model::{Answer, Reason, World},
};
use charter_tests::Log;

const READ: &str = "minetest.server.read";
const TYPE: &str = "minetest-server";
const USERS: [&str; 3] = ["u0", "u1", "u2"];
const FOLDERS: [&str; 3] = ["f0", "f1", "f2"];
const SERVERS: [&str; 3] = ["s0", "s1", "s2"];

struct User {
    name: &'static str,
    id: UserId,
    caller: Caller,
}

struct Site {
    fixture: Fixture,
    gateway: String,
    follower: Follower,
    users: Vec<User>,
}

/// One world in the naive model.
struct Expected {
    model: World,
    version: Offset,
    now: Timestamp,
}

impl Expected {
    fn objects(&self, of_type: &str) -> impl Iterator<Item = ObjectId> {
        self.model.objects.iter().filter(move |it| it.object_type.as_str() == of_type).map(|it| it.id)
    }

    fn answer(&self, user: &User, object: ObjectId) -> Answer {
        self.model.check(user.id, &READ.parse().unwrap(), Scope::Object(object), self.now)
    }
}

fn scopes() -> impl Iterator<Item = String> {
    FOLDERS.iter().map(|name| format!("folder:{name}")).chain(["global".to_owned()])
}

/// Returns the changes to a world without ceilings, whatever the world before it was.
fn random_access(rng: &mut Rng) -> Vec<Value> {
    let mut changes = Vec::new();
    for slug in ["g0", "g1"] {
        let members: Vec<_> = USERS.into_iter().filter(|_| rng.percent(50)).collect();
        changes.push(json!({"group": {"slug": slug, "members": members}}));
    }
    for (index, name) in FOLDERS.iter().chain(&SERVERS).enumerate() {
        let of_type = if FOLDERS.contains(name) { "folder" } else { TYPE };
        let parent = rng.any(&FOLDERS[..index.min(FOLDERS.len())]).map(|name| format!("folder:{name}"));
        changes.push(json!({"object": {"type": of_type, "external_id": name, "parent": parent, "inherits": rng.percent(80)}}));
    }
    changes.extend(scopes().map(|scope| json!({"ceiling": {"slug": "c", "scope": scope}, "remove": true})));
    for subject in ["user:u0", "user:u1", "user:u2", "group:g0", "group:g1"] {
        changes.push(json!({"grant": {"subject": subject, "role": "wild", "scope": "global"}, "remove": rng.percent(90)}));
        for scope in scopes().chain(SERVERS.map(|name| format!("{TYPE}:{name}"))) {
            for (effect, percent) in [("allow", 25), ("deny", 5)] {
                let grant =
                    json!({"subject": subject, "permissions": [READ], "scope": scope, "effect": effect});
                changes.push(json!({"grant": grant, "remove": !rng.percent(percent)}));
            }
        }
    }
    changes
}

fn random_ceiling(rng: &mut Rng) -> Value {
    let scope = rng.pick(&scopes().collect::<Vec<_>>()).clone();
    let mut terms =
        json!({"slug": "c", "scope": scope, "excepts": Vec::from_iter(rng.percent(70).then_some("g1"))});
    if scope == "global" || rng.percent(50) {
        terms["permissions"] = json!([READ]);
    }
    if rng.percent(60) {
        terms["binds"] = json!(["g0"]);
    }
    json!({"ceiling": terms})
}

fn has(rows: &Value, pointer: &str, wanted: &str) -> bool {
    rows.as_array().into_iter().flatten().any(|row| row.pointer(pointer).is_some_and(|it| it == wanted))
}

impl Site {
    async fn start() -> Self {
        let address = format!("127.0.0.1:{}", charter_test_services::free_port().unwrap());
        let with_gateway = |installation: Installation| {
            let route =
                json!({"request": "GET /{name}", "permission": READ, "object": format!("{TYPE}:{{name}}")});
            let file =
                installation.secret_file("routes.yaml", &json!({"routes": [route]}).to_string()).unwrap();
            installation
                .with_env("CHARTER_GATEWAY_ROUTES", file.to_str().unwrap())
                .with_env("CHARTER_GATEWAY_LISTEN", &address)
        };
        let fixture = Fixture::configured("minetest", 1, with_gateway).await;
        fixture.cli(&format!("application module install {}", fixture.program()));
        fixture.cli("role create wild --scope global -p minetest.server.*");
        for name in SERVERS {
            fixture.call(&fixture.admin, "POST servers", json!({"name": name}), 201).await;
        }
        let mut users = Vec::new();
        for name in USERS {
            let session = fixture.user(name).await;
            let token = session.post("/api/v1/user/me/tokens", &json!({"name": "test"})).await.unwrap();
            let account = fixture.admin.get(&format!("/api/v1/users/{name}")).await.unwrap();
            let caller = Caller::new(session.url(), token.text("secret").map(str::to_owned));
            users.push(User { name, id: account.text("id").unwrap().parse().unwrap(), caller });
        }
        let config =
            FollowerConfig::new(fixture.admin.url(), Token::new(fixture.admin.secret().unwrap().to_owned()));
        let follower = Follower::start(config).await.unwrap();
        Self { fixture, gateway: format!("http://{address}"), follower, users }
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let prefix = if path.starts_with("/access/") { "" } else { "/api/v1" };
        self.fixture.admin.post(&format!("{prefix}{path}"), &body).await.unwrap().expect(200).unwrap().body
    }

    async fn get(&self, path: &str) -> Value {
        self.fixture.admin.get(&format!("/api/v1{path}")).await.unwrap().expect(200).unwrap().body
    }

    async fn apply(&self, changes: Vec<Value>) -> Expected {
        self.post("/changes", json!({"changes": changes})).await;
        let log = Log::read(&self.fixture.admin, 0).await.unwrap();
        let events: Vec<_> = log.events.iter().map(|(it, _)| it.decode().unwrap()).collect();
        let (last, _) = log.events.last().unwrap();
        self.follower.wait_for_version(last.offset, Duration::from_secs(30)).await.unwrap();
        Expected { model: World::of(&events), version: last.offset, now: last.recorded_at }
    }

    /// Returns what each question of the API says. `query` may name an earlier version.
    async fn api_answers(&self, user: &User, server: &str, query: &str) -> Value {
        let ask = async |path: &str, body| self.post(&format!("{path}{query}"), body).await;
        let object = format!("{TYPE}:{server}");
        let single = json!({"permission": READ, "object": object});
        let check = json!({"user": user.name, "permission": READ, "object": object});
        let list = json!({"user": user.name, "permission": READ, "type": TYPE});
        let filter = ask("/filter", list.clone()).await;
        let row = self.get(&format!("/objects/{TYPE}/{server}{query}")).await;
        let by_folder = has(&filter["parents"], "", row["parent"]["external_id"].as_str().unwrap());
        let effective = ask("/effective", json!({"user": user.name, "object": object})).await;
        let entry = effective["permissions"].as_array().unwrap().iter().find(|it| it["permission"] == READ);
        json!({
            "check": ask("/check", check.clone()).await["allowed"],
            "batch": ask("/check/batch/short", json!({"user": user.name, "checks": [single]})).await["allowed"][0],
            "why": ask("/explain", check).await["decision"]["allowed"],
            "effective": entry.is_some_and(|it| it["state"] == "allowed"),
            "who can": has(&ask("/who-can", single).await["users"], "/user/username", user.name),
            "allowed objects": has(&ask("/allowed-objects", list).await["objects"], "/external_id", server),
            "filter": filter["all"] == true
                || has(&filter["allow"], "", server)
                || (by_folder && !has(&filter["deny"], "", server)),
        })
    }

    async fn other_answers(&self, user: &User, server: &str, id: ObjectId) -> Value {
        let subject = json!({"type": "user", "id": user.name});
        let question =
            json!({"subject": subject, "action": {"name": READ}, "resource": {"type": TYPE, "id": server}});
        let authzen = async |path: &str| self.post(&format!("/access/v1/{path}"), question.clone()).await;
        let forwarded = user
            .caller
            .with_url(&self.gateway)
            .request("GET".parse().unwrap(), "/auth/nginx")
            .header("X-Forwarded-Method", "GET")
            .header("X-Forwarded-Host", "app.example.org")
            .header("X-Forwarded-Uri", format!("/{server}"));
        let module = async |route: &str| self.fixture.try_call(&user.caller, route, Value::Null).await;
        let followed =
            self.follower.check(user.id, &READ.parse().unwrap(), Scope::Object(id), self.follower.now());
        json!({
            "AuthZEN": authzen("evaluation").await["decision"],
            "AuthZEN's resources": has(&authzen("search/resource").await["results"], "/id", server),
            "AuthZEN's subjects": has(&authzen("search/subject").await["results"], "/id", user.name),
            "gateway": forwarded.send().await.unwrap().status().is_success(),
            "module": module(&format!("GET servers/{server}")).await.status == 200,
            "module's list": has(&module("GET servers").await.body["items"], "/id", server),
            "follower": followed.unwrap().allowed(),
        })
    }

    async fn compare_map_and_summary(&self, before: &Expected, after: &Expected) {
        let map = self.post("/map", json!({"permission": READ})).await;
        for folder in after.objects("folder") {
            let row = map["rows"]
                .as_array()
                .unwrap()
                .iter()
                .find(|it| it["scope"]["object"]["id"] == json!(folder));
            let allowed = after.model.who_can(&READ.parse().unwrap(), Scope::Object(folder), after.now);
            assert_eq!(row.unwrap()["users"], allowed.len());
        }
        for (server, id) in SERVERS.into_iter().zip(after.objects(TYPE)) {
            let query = format!("from={}&permission={READ}&object={TYPE}:{server}", before.version);
            let loses = |user: &&User| before.answer(user, id).allowed && !after.answer(user, id).allowed;
            let diff = self.get(&format!("/history/diff?{query}")).await;
            assert_eq!(diff["summary"]["losing"], self.users.iter().filter(loses).count(), "{diff}");
        }
    }

    async fn compare_recorded(&self, user: &User, server: &str, expected: &Answer) {
        let query = format!("user={}&permission={READ}&object={TYPE}:{server}&limit=500", user.name);
        let page = self.get(&format!("/decisions?{query}")).await;
        let time = |row: &&Value| row["last_at"].as_str().unwrap().parse::<Timestamp>().unwrap();
        let latest = page["items"].as_array().unwrap().iter().max_by_key(time).unwrap();
        assert_eq!(latest["allowed"], expected.allowed, "{latest}");
        assert_eq!(latest["reason_code"] == "ceiling", expected.reason == Reason::Ceiling, "{latest}");
        // The explanation is refused unless the version of the row gives the recorded answer again.
        self.get(&format!("/decisions/{}", latest["id"].as_str().unwrap())).await;
    }
}

#[track_caller]
fn assert_all_say(answers: &Value, expected: &Answer, seed: u64) {
    let is_right = answers.as_object().unwrap().values().all(|answer| *answer == expected.allowed);
    assert!(is_right, "seed {seed}: {expected:?}, but {answers:#}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn each_interface_equals_the_model_under_ceilings() {
    let site = Site::start().await;
    let mut earlier: Vec<Expected> = Vec::new();
    let mut taken = 0;
    let mut kept = 0;
    for seed in 0..20 {
        let rng = &mut Rng::part(seed, 63, 0);
        let uncapped = site.apply(random_access(rng)).await;
        let world = site.apply(vec![random_ceiling(rng), random_ceiling(rng)]).await;
        site.compare_map_and_summary(&uncapped, &world).await;
        for user in &site.users {
            for (server, id) in SERVERS.into_iter().zip(world.objects(TYPE)) {
                let expected = world.answer(user, id);
                assert_all_say(&site.api_answers(user, server, "").await, &expected, seed);
                assert_all_say(&site.other_answers(user, server, id).await, &expected, seed);
                site.compare_recorded(user, server, &expected).await;
                taken += usize::from(uncapped.answer(user, id).allowed && !expected.allowed);
                kept += usize::from(expected.allowed);
            }
        }
        earlier.push(world);
    }
    for (seed, world) in (0..).zip(&earlier) {
        for user in &site.users {
            for (server, id) in SERVERS.into_iter().zip(world.objects(TYPE)) {
                let answers = site.api_answers(user, server, &format!("?as_of={}", world.version)).await;
                assert_all_say(&answers, &world.answer(user, id), seed);
            }
        }
    }
    assert!(taken > 20 && kept > 20, "ceilings took {taken} allows, and left {kept}");
}
