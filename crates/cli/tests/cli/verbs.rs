//! Runs every verb against a real server, and checks its exit code and output.

use crate::support::{Home, PASSWORD, Server, finish, masked};

const CATALOG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/minecraft.yaml");

/// Starts a server with a catalog, and returns the home of its administrator.
fn prepared(data: &std::path::Path) -> (Server, Home) {
    let server = Server::start(data);
    let ada = server.set_up();
    ada.run(&format!("application catalog apply {CATALOG}")).done();
    (server, ada)
}

#[test]
fn setup_code_creates_first_administrator() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let code = server.code.clone().unwrap();
    assert!(
        server.banner.contains(&format!("setup --code {code} --server {}", server.url)),
        "{}",
        server.banner
    );
    let home = Home::at(&server);
    let setup = |code: &str| {
        home.run_with(&["setup", "--code", code, "--username", "ada", "--password-stdin"], PASSWORD)
    };

    home.run("account whoami").fails(4, "hint: `charter setup` creates the first administrator");
    home.run_with(&["setup", "--code", &code, "--username", "me", "--password-stdin"], PASSWORD)
        .fails(2, "choose another name");
    home.run_with(&["setup", "--code", &code, "--username", "Ada", "--password-stdin"], PASSWORD)
        .fails(2, "`Ada` is not a valid name");
    assert_ne!(setup("00000-00000").code, 0);
    home.run_with(&["setup", "--code", &code, "--username", "ada", "--password-stdin"], "short")
        .fails(1, "password");
    let ran = setup(&code).done();
    assert!(
        ran.stderr.starts_with("ada is the first administrator of this installation.\nSigned in as ada"),
        "{}",
        ran.stderr
    );
    setup(&code).fails(5, "this installation already has an administrator");

    let me = home.run("account whoami -o json").json();
    assert_eq!((&me["user"]["username"], &me["administrator"]), (&"ada".into(), &true.into()));
    assert!(home.run("account whoami").stdout.contains("platform-wide: `charter what me` lists them"));
}

#[test]
fn sign_in_is_stored_in_context_file() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let home = server.set_up();
    home.run("account session ls -o json").done();
    home.run("account logout").is(0, "", "Signed out.\n");
    home.run("account whoami").fails(4, "login");
    home.run("account logout").is(4, "", "error: you are not signed in\n");
    let refused = home.run_with(&["login", "ada", "--password-stdin"], "wrong wrong wrong");
    refused.fails(4, "hint: `charter account forgot-password`");
    assert!(!refused.stderr.contains("`charter login`"), "{refused:?}");
    home.run("account whoami --context nosuch").fails(1, "there is no context `nosuch`");
    home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
    home.run("account whoami -o name").is(0, "ada\n", "");
    let contexts = std::fs::read_to_string(home.path(".config/charter/contexts.toml")).unwrap();
    assert!(contexts.contains("chs_"));
    // The secret of one server is never sent to another.
    let other = tempfile::tempdir().unwrap();
    let second = Server::start(other.path());
    let elsewhere =
        home.command().env("CHARTER_SERVER", &second.url).args(["account", "whoami"]).output().unwrap();
    assert_eq!(elsewhere.status.code(), Some(4));

    let changed = home.run_with(
        &["account", "password", "--password-stdin"],
        &format!("{PASSWORD}\nanother long password\n"),
    );
    changed.done();
    home.run("account session end-all --yes").done();
    home.run("account whoami").fails(4, "login");
    home.run_with(&["login", "ada", "--password-stdin"], "another long password").done();
}

#[test]
fn token_acts_for_its_owner_until_revoked() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let issued = ada.run("account token create ci --until 30d").done();
    assert_eq!(issued.stderr, "Store this secret: it is shown only once.\n");
    let secret = issued.stdout.trim().to_owned();
    let robot = Home::at(&server);
    let with_token = |args: &[&str]| {
        let mut command = robot.command();
        finish(command.env("CHARTER_TOKEN", &secret).args(args), "")
    };
    assert_eq!(with_token(&["account", "whoami", "-o", "name"]).stdout, "ada\n");
    let file = robot.file("token", &format!("{secret}\n"));
    robot.run(&format!("account whoami -o name --token-file {file}")).is(0, "ada\n", "");
    let id = ada.run("account token ls -o name").stdout.trim().to_owned();
    ada.run(&format!("account token revoke {id}")).fails(2, "add `--yes`");
    ada.run(&format!("account token revoke {id} --yes")).done();
    with_token(&["account", "whoami"]).fails(4, "error: ");
}

#[test]
fn users_are_created_edited_suspended_and_deleted() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run_with(&["user", "create", "bob", "--name", "Bob B", "--email", "bob@example.com"], "").is(
        0,
        "",
        "User bob created.\nTo let them choose a password, run `charter user reset-link bob`.\n",
    );
    ada.run("user create bob").fails(5, "error: ");
    ada.run("user create Bob").fails(2, "`Bob` is not a valid name");
    ada.run("user create me").fails(2, "choose another name");
    ada.run("user create robot --kind service").is(0, "", "User robot created.\n");
    assert_eq!(ada.run("user get me -o name").stdout, "ada\n");
    assert_eq!(ada.run("user get user:bob -o name").stdout, "bob\n");
    ada.run("user edit bob").fails(2, "nothing to change");
    ada.run_with(&["user", "edit", "bob", "--email", ""], "").is(0, "", "User bob changed.\n");
    assert!(ada.run("user get bob -o json").json().get("email").is_none_or(serde_json::Value::is_null));
    ada.run("user suspend bob --yes").is(0, "", "User bob suspended.\n");
    assert_eq!(ada.run("user get bob -o json").json()["status"], "suspended");
    ada.run("user reactivate bob").is(0, "", "User bob reactivated.\n");
    ada.run("user identity show bob").is(0, "", "bob is not linked to an identity.\n");
    let linked = "bob is linked to the identity. Their sessions ended.\n";
    ada.run("user identity set bob --issuer https://id.example.org --subject 42").is(0, "", linked);
    assert_eq!(ada.run("user identity show bob -o json").json()["subject"], "42");
    ada.run("user identity set bob --issuer http://id.example.org --subject 42").fails(2, "an issuer is");
    ada.run("user identity remove bob").fails(2, "add `--yes`");
    let unlinked = "bob is no longer linked to an identity. Their sessions ended.\n";
    ada.run("user identity remove bob --yes").is(0, "", unlinked);
    ada.run_with(&["user", "reset-password", "bob", "--password-stdin"], PASSWORD).done();
    let bob = Home::at(&server);
    bob.run_with(&["login", "bob", "--password-stdin"], PASSWORD).done();
    let denied = bob.run("user ls");
    denied.fails(3, "`core.user.read`");
    assert_eq!(denied.stderr.matches("core.user.read").count(), 1, "{denied:?}");
    ada.run("user rm bob").fails(2, "add `--yes`");
    let removed =
        "bob is suspended, and will be deleted after <time>. `charter user restore bob` cancels this.\n";
    ada.run("user rm bob --yes").is(0, "", removed);
    bob.run("account whoami").fails(4, "error: ");
    ada.run("user restore bob").is(0, "", "User bob restored.\n");
    ada.run("user get nobody").fails(1, "error: ");
    ada.run("user suspend ada").fails(5, "(last_administrator)");
    assert_eq!(ada.run("user ls -o name").stdout, "ada\nbob\nrobot\n");
}

#[test]
fn roles_are_created_edited_and_deleted() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let create = "role create keeper --scope object -p minecraft.world.* -p minecraft.server.read";
    ada.run(create).is(0, "", "Role keeper created.\n");
    ada.run(create).fails(5, "error: ");
    ada.run("role create ghost -p minecraft.ghost.see").fails(1, "error: ");
    ada.run("role edit keeper --add minecraft.server.restart --remove minecraft.server.read").is(
        0,
        "",
        "Role keeper changed.\n",
    );
    ada.run("role edit keeper --remove minecraft.server.read")
        .fails(1, "the role does not have `minecraft.server.read`");
    ada.run("role edit keeper").fails(2, "nothing to change");
    let role = ada.run("role get keeper -o json").json();
    assert_eq!(role["permissions"], serde_json::json!(["minecraft.server.restart", "minecraft.world.*"]));
    ada.run("role rm owner --yes").fails(5, "error: ");
    ada.run("role rm keeper --yes").is(0, "", "Role keeper deleted.\n");
    ada.run("role get keeper").fails(1, "error: ");
    assert_eq!(ada.run("role ls -o name").stdout, "administrator\nowner\nviewer\noperator\n");
}

#[test]
fn groups_gain_and_lose_members() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run("user create bob").done();
    ada.run_with(&["group", "create", "ops", "--name", "Operations"], "").is(0, "", "Group ops created.\n");
    ada.run("group add ops bob ada").is(0, "", "bob is in ops.\nada is in ops.\n");
    ada.run("group members ops -o name").is(0, "ada\nbob\n", "");
    ada.run("group ls").is(0, "GROUP  NAME        MEMBERS\nops    Operations  2\n", "");
    ada.run("group remove ops bob").is(0, "", "bob is no longer in ops.\n");
    ada.run("group remove ops bob").is(0, "", "bob was not in ops.\n");
    let partly = ada.run("group add ops bob nobdy ada");
    partly.fails(1, "nobdy").fails(1, "hint: not added either: ada");
    assert!(partly.stderr.starts_with("bob is in ops.\n"), "{partly:?}");
    ada.run("grant allow ops -p core.user.read").fails(1, "hint: `ops` is a group: write `group:ops`");
    ada.run("group edit ops --name Crew").is(0, "", "Group ops changed.\n");
    ada.run("group rm ops --yes").is(0, "", "Group ops deleted.\n");
    ada.run("group get ops").fails(1, "error: ");
}

#[test]
fn objects_are_created_moved_and_transferred() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    ada.run("user create bob").done();
    ada.run("object folder create eu --name Europe").is(0, "", "Object folder:eu created.\n");
    ada.run("object folder create inner --in eu").done();
    ada.run("object create server:s1 --in folder:inner").is(0, "", "Object server:s1 created.\n");
    ada.run("object create server:s1").fails(5, "error: ");
    ada.run("object create server").fails(2, "`--name` is missing");
    ada.run("object create ghost:g1").fails(1, "error: ");
    ada.run("object mv folder:eu inner").fails(5, "error: ");
    ada.run("object mv server:s1").fails(2, "--top");
    ada.run("object mv server:s1 --top").is(0, "", "Moved server:s1 to the top.\n");
    ada.run("object inherit server:s1 off").is(0, "", "Inheritance is off for server:s1.\n");
    ada.run("object transfer server:s1 bob").is(0, "", "bob now owns server:s1.\n");
    let object = ada.run("object get server:s1 -o json").json();
    assert_eq!((&object["owner"]["username"], &object["inherits"]), (&"bob".into(), &false.into()));
    ada.run_with(&["object", "edit", "server:s1", "--name", "Survival"], "").is(
        0,
        "",
        "Object server:s1 changed.\n",
    );
    assert!(ada.run("object access server:s1").stdout.contains("user:bob"), "the owner grant is shown");
    ada.run("object get s1").fails(2, "`s1` is not the name of an object");
    ada.run("object folder rm eu --yes").fails(5, "(not_empty)");
    ada.run("object folder rm inner --yes").done();
    ada.run("object folder ls -o name").is(0, "folder:eu\n", "");
    ada.run("object rm server:s1 --yes").is(0, "", "Object server:s1 deleted.\n");
}

#[test]
fn grants_are_issued_listed_and_revoked() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    for command in ["user create bob", "object folder create eu", "object create server:s1 --in eu"] {
        ada.run(command).done();
    }
    let allow = "grant allow bob -p minecraft.server.restart --on folder:eu --affects children-only --child-types objects --until 1h";
    let ran = ada.run(allow).done();
    let issued = "Grant <id> allows user:bob minecraft.server.restart on folder:eu, until <time>.\n";
    assert_eq!(masked(&ran.stderr), issued);
    ada.run("grant allow bob --role nothing --on folder:eu").fails(1, "error: ");
    ada.run("grant deny bob -p minecraft.server.restart -p minecraft.server.stop --on server:s1").done();
    let listed = ada.run("grant ls --to bob").done();
    let rows: Vec<Vec<String>> =
        masked(&listed.stdout).lines().map(|l| l.split_whitespace().map(str::to_owned).collect()).collect();
    assert_eq!(rows[0], ["EFFECT", "TO", "WHAT", "ON", "REACH", "UNTIL", "ACTIVE", "GRANT"]);
    let allow = "allow user:bob minecraft.server.restart folder:eu children_only, objects <time> yes <id>";
    assert_eq!(rows[1].join(" "), allow);
    let deny = "deny user:bob minecraft.server.restart, minecraft.server.stop server:s1 - - yes <id>";
    assert_eq!(rows[2].join(" "), deny);
    let later = "grant allow me -p minecraft.server.read --from 2998-01-31 --until 2998-12-31";
    let ran = ada.run(later).done();
    let times = "user:ada minecraft.server.read platform-wide, from 2998-01-31T00:00:00Z, until 2998-12-31T23:59:59Z.";
    assert!(ran.stderr.contains(times), "{ran:?}");
    let listed = ada.run("grant ls --to me").done().stdout;
    assert!(listed.contains("FROM") && listed.contains("2998-01-31T00:00:00Z"), "{listed}");
    let on_server = ada.run("grant ls --to bob --on server:s1 -o name").done();
    let id = on_server.stdout.trim();
    assert!(ada.run(&format!("grant get {id}")).stdout.contains("deny"));
    ada.run(&format!("grant revoke {id}")).fails(2, "add `--yes`");
    ada.run(&format!("grant revoke {id} --yes")).done();
    ada.run(&format!("grant get {id}")).fails(1, "error: ");
}

#[test]
fn check_exits_with_its_decision() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    for command in [
        "user create bob",
        "object folder create eu",
        "object create server:s1 --in eu",
        "grant allow bob -p minecraft.server.restart --on folder:eu",
    ] {
        ada.run(command).done();
    }
    ada.run("check bob minecraft.server.restart server:s1").is(0, "yes\n", "");
    ada.run("check bob minecraft.server.stop server:s1").is(3, "no\n", "");
    ada.run("check me minecraft.server.stop server:s1").is(0, "yes\n", "");
    ada.run("check user:bob minecraft.server.restart server:s1").is(0, "yes\n", "");
    let platform_wide = "Checked platform-wide, because no object is given.\n";
    ada.run("check bob minecraft.server.restart").is(3, "no\n", platform_wide);
    // A name that does not exist is an error, never a no.
    ada.run("check bob minecraft.server.explode server:s1").fails(1, "error: ");
    ada.run("check bob minecraft.server.restart server:s2").fails(1, "error: ");
    ada.run("check nobody minecraft.server.restart server:s1").fails(1, "error: ");
    ada.run("who minecraft.server.restart server:s1 -o name").is(0, "ada\nbob\n", "");
    ada.run("what bob server:s1 -q -o name").is(0, "minecraft.server.restart\n", "");
    ada.run("what bob server:s1 -o name").fails(0, " other permissions. `--unset` lists them.");
    ada.run("where bob minecraft.server.restart server -o name").is(0, "server:s1\n", "");
    ada.run("filter bob minecraft.server.restart server -o name").is(0, "parents:eu\n", "");
    let filter = ada.run("filter me minecraft.server.restart server --within eu -o json").json();
    assert!(filter["all"] == false && filter["parents"][0] == "eu", "{filter}");
    ada.run("filter bob minecraft.server.restart server --within server:s1").fails(1, "not_a_folder");
    let why = ada.run("why bob minecraft.server.restart server:s1 -o json").json();
    assert_eq!(why["decision"]["reason_code"], "grant");
    assert_eq!(ada.run("why bob minecraft.server.stop server:s1").code, 3);
}

#[test]
fn catalog_is_applied_and_listed() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    ada.run(&format!("application catalog apply {CATALOG}")).is(
        0,
        "Registered minecraft: 16 permissions, 2 object types. Nothing was changed.\n",
        "",
    );
    let catalog = |permissions: &str| format!("namespace: x\npermissions: [{permissions}]\n");
    let both = ada.file("both.yaml", &catalog("{key: x.y.a}, {key: x.y.b}"));
    let created = "Registered x: 2 permissions, 0 object types.\nCreated the permission x.y.a\nCreated the permission x.y.b\n";
    ada.run(&format!("application catalog apply {both}")).is(0, created, "");
    let one = ada.file("one.yaml", &catalog("{key: x.y.a}"));
    let deprecated = "Registered x: 1 permission, 0 object types.\nDeprecated the permission x.y.b\n";
    ada.run(&format!("application catalog apply {one}")).is(0, deprecated, "");
    assert!(
        ada.run("application permission ls --namespace minecraft -o name")
            .stdout
            .contains("minecraft.world.reset\n")
    );
    assert!(
        ada.run("application permission ls --type world -o name").stdout.contains("minecraft.world.read\n")
    );
    ada.run("application permission ls --namespace minecarft").fails(1, "no namespace `minecarft`");
    assert!(
        ada.run("application permission ls --namespace minecraft --tree")
            .stdout
            .starts_with("minecraft\n  console\n")
    );
    assert!(ada.run("application permission types -o name").stdout.contains("server\n"));
    let nameless = ada.file("nameless.yaml", "permissions: []\n");
    ada.run(&format!("application catalog apply {nameless}")).fails(2, "has no `namespace`");
    let misspelt = ada.file("misspelt.yaml", "namespace: x\npermisions: []\n");
    ada.run(&format!("application catalog apply {misspelt}")).fails(2, "is not a catalog");
    let core = ada.file("core.yaml", "namespace: core\npermissions: []\n");
    assert_ne!(ada.run(&format!("application catalog apply {core}")).code, 0);
}

#[test]
fn events_are_listed_with_their_reason() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run_with(&["group", "create", "ops", "--reason", "the new crew"], "").done();
    let all = ada.run("audit events ls -o jsonl").done();
    let last: serde_json::Value = serde_json::from_str(all.stdout.lines().last().unwrap()).unwrap();
    assert_eq!((&last["type"], &last["reason"]), (&"group.created".into(), &"the new crew".into()));
    let some = ada.run("audit events ls --limit 2 -o name");
    let more = "Only the first 2 are shown. `--limit` shows more, and `--after 2` the next ones.\n";
    some.is(0, "1\n2\n", more);
}

#[test]
fn demo_questions_have_their_exit_codes() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let questions = ada.run("demo -o json").done().json();
    let questions = questions.as_array().unwrap();
    assert_eq!(questions.len(), 5);
    for question in questions {
        let command = question["command"].as_str().unwrap();
        let ran = ada.run(command.strip_prefix("charter ").unwrap());
        assert_eq!(
            i64::from(ran.code),
            question["exit_code"].as_i64().unwrap(),
            "{command}: {}{}",
            ran.stdout,
            ran.stderr
        );
    }
    ada.run("demo").fails(5, "this installation is not empty");
}

#[test]
fn data_folder_is_examined_and_recovered() {
    let data = tempfile::tempdir().unwrap();
    let folder = data.path().display().to_string();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run(&format!("system verify --data {folder}")).done();
    let doctor = ada.run(&format!("system doctor --data {folder} --backup-every none")).done();
    assert!(doctor.stdout.contains("verify") && !doctor.stdout.contains("WRONG"), "{}", doctor.stdout);
    let recover = ["system", "recover-admin", "--data", &folder, "--username", "eve", "--password-stdin"];
    ada.run_with(&recover, PASSWORD).fails(1, "stop the server");
    assert_eq!(server.stop("-TERM"), 0);

    ada.run_with(&recover, PASSWORD).is(
        0,
        "",
        "eve was created as an administrator. Start the server, then sign in with `charter login eve`.\n",
    );

    let server = Server::start(data.path());
    assert_eq!(server.code, None);
    let eve = Home::at(&server);
    eve.run_with(&["login", "eve", "--password-stdin"], PASSWORD).done();
    assert_eq!(eve.run("account whoami -o json").json()["administrator"], true);
    let events = eve.run("audit events ls -o json").json();
    let recovery = events.as_array().unwrap().iter().find(|event| event["via"] == "cli").unwrap().clone();
    assert_eq!(recovery["actor"]["kind"], "system");
    assert_eq!(server.stop("-INT"), 0);
}

#[test]
fn generated_log_verifies_and_can_be_served() {
    let home = Home::new();
    let ran = home.run("bench gen --size X --seed 7 --out log").done();
    assert!(ran.stdout.ends_with(" events in log\n"), "{}", ran.stdout);
    home.run("bench gen --size X --out log").fails(5, "`log` is not empty");
    home.run("system verify --data log").done();
    home.run("system doctor --data log").fails(1, "1 of 13 checks failed");
    home.run("system backup --offline --data log").done();
    home.run("system doctor --data log --backup-every none").done();
    drop(Server::start(&home.path("log")));
}
