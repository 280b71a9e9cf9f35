//! On random worlds and for random callers, a file that the command line exports equals the naive model, or says in
//! the file itself that it is incomplete. It names no folder that is hidden from its caller.

use charter_events::Scope;
use charter_testkit::{Rng, model::World, short_or_full};
use charter_tests::{Caller, DatabaseKind, Installation, Log, PASSWORD, Server};
use serde_json::{Value, json};

const FOLDERS: [&str; 4] = ["north", "south", "east", "west"];
const READS: [&str; 2] = ["core.grant.read", "core.folder.read"];

fn random_changes(rng: &mut Rng) -> Vec<Value> {
    let mut changes = Vec::new();
    for (index, name) in FOLDERS.iter().enumerate() {
        let parent = rng.any(&FOLDERS[..index]).map(|parent| format!("folder:{parent}"));
        changes.push(json!({"object": {"type": "folder", "external_id": name, "parent": parent, "inherits": rng.percent(60)}}));
    }
    for scope in FOLDERS.map(|name| format!("folder:{name}")).into_iter().chain(["global".to_owned()]) {
        for (subject, percent) in [("user:vera", 30), ("user:bob", 80)] {
            changes.push(json!({"grant": {"subject": subject, "permissions": READS, "scope": scope}, "remove": !rng.percent(percent)}));
        }
    }
    let audits = json!({"subject": "user:vera", "permissions": ["core.audit.read"], "scope": "global"});
    changes.push(json!({"grant": audits, "remove": rng.percent(60)}));
    changes
}

fn print(installation: &Installation, caller: &Caller, arguments: &str) -> String {
    let mut command = installation.command().unwrap();
    command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
    let output = command.args(arguments.split(' ')).output().unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn exported_file_equals_the_model_or_says_that_it_is_incomplete() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let post = async |path: &str, body| admin.post(&format!("/api/v1{path}"), &body).await.unwrap();
    post("/users", json!({"username": "bob"})).await.expect(201).unwrap();
    let created = post("/users", json!({"username": "vera", "password": PASSWORD})).await;
    let reader = created.text("id").unwrap().parse().unwrap();
    let vera = server.sign_in("vera", PASSWORD).await.unwrap();
    let mut whole_files = 0;
    let mut partial_files = 0;
    for seed in 0..short_or_full(12, 100) {
        post("/changes", json!({"changes": random_changes(&mut Rng::part(seed, 62, 2))}))
            .await
            .expect(200)
            .unwrap();
        let log = Log::read(&admin, 0).await.unwrap();
        let model = World::of(&log.events.iter().map(|(it, _)| it.decode().unwrap()).collect::<Vec<_>>());
        let now = log.events.last().unwrap().0.recorded_at;
        let may = |key: &str, scope| model.check(reader, &key.parse().unwrap(), scope, now).allowed;
        let is_auditor = may("core.audit.read", Scope::Global);
        // An export leaves out the grant of each folder's owner.
        let exported = model.grants.len() - FOLDERS.len();
        for (arguments, lines) in [
            ("export grants", exported + 1),
            ("export grants -o jsonl", exported),
            ("grant ls -o csv", model.grants.len() + 1),
            ("object ls -o csv", FOLDERS.len() + 1),
        ] {
            let file = print(&installation, &vera, arguments);
            let about = format!("seed {seed}, {arguments}:\n{file}");
            if file.lines().next().is_some_and(|first| !first.contains("incomplete")) {
                assert_eq!(file.lines().count(), lines, "{about}");
                assert_eq!(file, print(&installation, &admin, arguments), "{about}");
                whole_files += 1;
                continue;
            }
            assert!(!is_auditor, "{about}");
            partial_files += usize::from(file.lines().count() < lines);
            for (name, folder) in FOLDERS.iter().zip(&model.objects) {
                assert!(may(READS[0], Scope::Object(folder.id)) || !file.contains(name), "{about}");
            }
        }
        let file = installation
            .secret_file(&format!("{seed}.csv"), &print(&installation, &vera, "export grants"))
            .unwrap();
        if model.grants.iter().any(|grant| grant.subject == charter_events::Subject::User(reader)) {
            print(&installation, &admin, &format!("import grants {}", file.display()));
        }
    }
    assert!(whole_files >= 4 && partial_files >= 4, "{whole_files} whole, {partial_files} partial");
}
