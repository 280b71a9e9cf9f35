//! Access is taken away after a backup, the database is lost, and the backup is restored.

use super::site::*;
use charter_bus_nats::{NatsConfig, connect};
use charter_control::{Clock, SystemClock};
use charter_test_services::{Database, Nats};
use charter_tests::{
    ADMIN, Caller, DatabaseKind, Installation, Log, PASSWORD, Server, Stream, on_both_databases,
};
use serde_json::{Value, json};
use std::path::Path;

const LOSERS: [&str; 4] = ["revoked", "suspended", "member", "denied"];
const TAKE_OVER: &str = "system restore --take-over --admin ada";

fn configured(installation: Installation, backups: &Path, nats: &str) -> Installation {
    installation
        .with_nats(nats)
        .with_env("CHARTER_BACKUPS", backups.to_str().unwrap())
        .with_env("CHARTER_PASSWORD", PASSWORD)
}

/// New machines, with a database that has no schema yet.
fn empty(kind: DatabaseKind) -> Installation {
    let database = (kind == DatabaseKind::Postgres).then(|| Database::fresh("drill").unwrap());
    let owner_url = database.as_ref().map(|database| database.owner_url.clone());
    Installation::unmigrated(database)
        .unwrap()
        .with_env("CHARTER_MIGRATION_URL", owner_url.unwrap_or_default())
}

async fn back_up_and_take_access_away(installation: &Installation, admin: &Caller) {
    let run = |arguments: &str| charter(installation, admin, arguments);
    for user in LOSERS.into_iter().chain(["keeps", "late"]) {
        post(admin, "users", json!({"username": user})).await;
    }
    post(admin, "groups", json!({"slug": "readers"})).await;
    run("group add readers member");
    let allow = async |subject: &str| {
        post(admin, "grants", json!({"subject": subject, "permissions": [PERMISSION], "scope": "global"}))
            .await
    };
    let grant = allow("user:revoked").await;
    for subject in ["user:suspended", "group:readers", "user:denied", "user:keeps"] {
        allow(subject).await;
    }
    run("user create robot --kind service");
    run("account token create needed --user robot --only core.folder.read");
    let leaked = run("account token create leaked --user robot");
    run("system backup");

    run(&format!("grant revoke {}", grant["id"].as_str().unwrap()));
    run("user suspend suspended");
    run("group remove readers member");
    run(&format!("grant deny denied -p {PERMISSION}"));
    run(&format!("account token revoke {} --user robot", leaked["token"]["id"].as_str().unwrap()));
    allow("user:late").await;
}

fn with_outcome<'a>(report: &'a Value, outcome: &str) -> Vec<&'a str> {
    let events = report["later_events"].as_array().unwrap().iter();
    events.filter(|event| event["outcome"] == outcome).map(|event| event["text"].as_str().unwrap()).collect()
}

async fn assert_no_access_is_back(admin: &Caller) {
    for user in LOSERS {
        assert!(!may_read(admin, user).await, "{user}");
    }
    assert!(may_read(admin, "keeps").await);
}

/// Makes changes after a backup, and kills the server once the stream has them.
async fn lose_after_changes(lost: &Installation, nats: &Nats) -> (Log, Stream) {
    let server = Server::start(lost).await.unwrap();
    let admin = server.set_up().await.unwrap();
    back_up_and_take_access_away(lost, &admin).await;
    let log = Log::read(&admin, 0).await.unwrap();
    let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
    stream.wait_for_sequence(log.head(), 60).await.unwrap();
    let bus = connect(&NatsConfig::new(nats.url().parse().unwrap(), "drill")).await.unwrap();
    let hash = log.events.last().unwrap().0.hash.to_string();
    until("the head is signed", async || {
        bus.unverified_heads(log.id).await.unwrap().concat().contains(&hash)
    })
    .await;
    server.kill().unwrap();
    (log, stream)
}

async fn events_without_consent_only_take_access_away(lost: Installation) {
    let nats = Nats::start().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let new = configured(empty(lost.kind()), backups.path(), &nats.url());
    let second = configured(empty(DatabaseKind::Sqlite), backups.path(), &nats.url());
    let (_, stream) = lose_after_changes(&configured(lost, backups.path(), &nats.url()), &nats).await;
    stream.publish_foreign("grant.issued", "{}").await.unwrap();

    nats.stop().unwrap();
    assert!(
        stderr(&on_host(&new, TAKE_OVER)).contains("nothing was changed, because the stream can't be read")
    );
    nats.restart().unwrap();

    let preview = printed(&on_host(&new, "system restore --preview --trust-head none"));
    assert!(!new.data_folder(0).join("lost").exists());
    let without_answer = on_host(&new, TAKE_OVER);
    assert_eq!(without_answer.status.code(), Some(2), "a script stops for consent: {without_answer:?}");
    assert!(!new.data_folder(0).join("lost").exists() && !new.data_folder(0).join("charter.db").exists());
    let signed_head = printed(&on_host(&new, "system restore --preview"))["signed_head"].clone();
    let report = incomplete(&on_host(&new, &format!("{TAKE_OVER} --trust-head none")));
    // The stream is deleted now, but a restore on another machine finds its events beside the backups.
    let unproven = printed(&on_host(&second, "system restore --preview --trust-head none"));
    assert_eq!(unproven["unproven"]["commands"], report["unproven"]["commands"]);
    let consent = format!("system restore --preview --trust-head {}", signed_head["hash"].as_str().unwrap());
    assert_eq!(printed(&on_host(&second, &consent))["restored"], signed_head["offset"]);
    let server = Server::start(&new).await.unwrap();

    let repeated = [
        "Revoked the allow of core.folder.read for revoked everywhere",
        "Suspended suspended",
        "Removed member from the group readers",
        "Issued the deny of core.folder.read for denied everywhere",
        "Revoked a token of robot",
    ];
    assert_eq!(with_outcome(&preview, "to_repeat"), repeated);
    assert_eq!(with_outcome(&report, "repeated"), repeated);
    // The foreign message may have been an event.
    assert!(report["missing_events"] == 1 && report["unproven"]["gap_at"].is_number(), "{report}");
    assert_eq!(report["unproven"]["remaining"]["items"], json!([]));
    assert!(signed_head["gains"].to_string().contains("late can use core.folder.read"), "{signed_head}");
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_no_access_is_back(&admin).await;
    assert!(!may_read(&admin, "late").await);
    let restored = Log::read(&admin, 0).await.unwrap();
    stream.wait_for_sequence(restored.head(), 60).await.unwrap();
    stream.check_equals(&restored).await.unwrap();
    server.stop().unwrap();

    // A further run has only the evidence, repeats nothing twice, and leaves the new stream alone.
    let again = incomplete(&on_host(&new, "system restore --take-over"));
    assert_eq!(again["unproven"]["commands"], json!([]), "{again}");
    // The new installation has continued without the signed events, so their head is followed or refused.
    let named = on_host(&second, &consent);
    assert!(!named.status.success() || printed(&named)["restored"] == signed_head["offset"], "{named:?}");
    stream.check_equals(&restored).await.unwrap();
}

async fn proven_events_are_restored_and_the_stream_goes_on(lost: Installation) {
    let nats = Nats::start().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let [agreed, on_same_machine] =
        [(); 2].map(|()| configured(empty(lost.kind()), backups.path(), &nats.url()));
    let lost = configured(lost, backups.path(), &nats.url());
    let (log, stream) = lose_after_changes(&lost, &nats).await;
    let head = &log.events.last().unwrap().0;

    let seen =
        json!({"log_id": log.id, "offset": head.offset, "hash": head.hash, "recorded_at": head.recorded_at});
    std::fs::create_dir_all(on_same_machine.data_folder(0)).unwrap();
    std::fs::write(on_same_machine.data_folder(0).join("head.json"), seen.to_string()).unwrap();
    let preview = printed(&on_host(&on_same_machine, "system restore --preview"));
    assert!(preview["restored"] == log.head() && preview["signed_head"].is_null(), "{preview}");

    assert_eq!(printed(&on_host(&agreed, "system restore --preview"))["signed_head"]["needs_consent"], true);
    let restore = on_host(&agreed, &format!("{TAKE_OVER} --trust-head {}", head.hash));
    assert_eq!(printed(&restore)["restored"], log.head());
    assert!(!stderr(&restore).contains("stream is deleted") && !agreed.data_folder(0).join("lost").exists());

    let server = Server::start(&agreed).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_no_access_is_back(&admin).await;
    assert!(may_read(&admin, "late").await);
    let restored = Log::read(&admin, 0).await.unwrap();
    assert!(restored.events.starts_with(&log.events));
    stream.wait_for_sequence(restored.head(), 60).await.unwrap();
    stream.check_equals(&restored).await.unwrap();
}

fn address_of(store: &Installation) -> String {
    store.database().map_or(store.data_folder(0).display().to_string(), |it| it.server_url.clone())
}

async fn old_store_makes_a_restore_complete(old: Installation) {
    let backups = tempfile::tempdir().unwrap();
    let new = configured(empty(old.kind()), backups.path(), "none");
    let old = configured(old, backups.path(), "none");
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    back_up_and_take_access_away(&old, &admin).await;
    let token = charter(&old, &admin, "account token create later --user robot");
    let cursor = get(&admin, "users?limit=1").await["next"].clone();
    let idle_at = SystemClock.now();
    server.stop().unwrap();

    let arguments = format!("system restore --take-over --keep-credentials --old-store {}", address_of(&old));
    let preview = printed(&on_host(&new, &format!("{arguments} --preview")));
    let report = printed(&on_host(&new, &arguments));

    assert!(preview["old_store"]["gains"].to_string().contains("late can use core.folder.read"), "{preview}");
    assert!(report["complete"] == true && report["missing_secrets"] == json!([]), "{report}");
    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_no_access_is_back(&admin).await;
    let robot = Caller::new(&server.url, token["secret"].as_str().map(str::to_owned));
    assert_eq!(get(&robot, "user/me").await["user"]["username"], "robot");
    get(&admin, &format!("users?limit=1&cursor={}", cursor.as_str().unwrap())).await;
    let past = json!({"user": "late", "permission": PERMISSION});
    assert_eq!(post(&admin, &format!("check?as_of={idle_at}"), past).await["allowed"], true);
}

async fn interrupted_restore_goes_on_and_credentials_are_replaced_in_bulk(old: Installation) {
    let backups = tempfile::tempdir().unwrap();
    let new = configured(empty(old.kind()), backups.path(), "none");
    let old = configured(old, backups.path(), "none");
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    back_up_and_take_access_away(&old, &admin).await;
    let name = printed(&on_host(&old, "system backup ls"))[0]["name"].as_str().unwrap().to_owned();
    // The key file is now ahead of the backup that gets restored.
    charter(&old, &admin, "system backup");
    server.stop().unwrap();

    // The first run ends after the backup is written, as an interrupted run does.
    let first = on_host(&new, &format!("system restore {name}"));
    let unknown =
        format!("The time from {} until now is unknown", printed(&first)["unknown_after"].as_str().unwrap());
    for warning in [unknown.as_str(), "Sign-ins and recorded decisions", "The newer backup"] {
        assert!(stderr(&first).contains(warning), "{first:?}");
    }
    let too_late =
        on_host(&new, &format!("{TAKE_OVER} {name} --keep-credentials --old-store {}", address_of(&old)));
    assert!(stderr(&too_late).contains("the earlier run has not kept the credentials"), "{too_late:?}");
    printed(&on_host(&new, &format!("{TAKE_OVER} {name} --old-store {}", address_of(&old))));

    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_no_access_is_back(&admin).await;
    assert!(!may_read(&admin, "late").await);
    charter(&new, &admin, "system backup");

    assert_eq!(charter(&new, &admin, "account token ls --everyone")[0]["token"]["secret_lost"], true);
    let replaced = charter(&new, &admin, "account token replace --everyone");
    assert_eq!(replaced.as_array().unwrap().len(), 1, "{replaced}");
    let robot = Caller::new(&server.url, replaced[0]["secret"].as_str().map(str::to_owned));
    assert_eq!(get(&robot, "user/me").await["user"]["username"], "robot");
    assert_eq!(
        charter(&new, &admin, "account token ls --everyone")[0]["token"]["permissions"],
        json!([PERMISSION])
    );
    assert_eq!(charter(&new, &admin, "account token replace --everyone"), json!([]));
    let links = charter(&new, &admin, "user reset-link --everyone");
    assert_eq!(links.as_array().unwrap().iter().filter(|row| row["link"].is_string()).count(), 5, "{links}");
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_names_the_user_of_an_application_by_their_key() {
    let backups = tempfile::tempdir().unwrap();
    let [old, new] = [(); 2].map(|()| {
        configured(empty(DatabaseKind::Sqlite), backups.path(), "none")
            .with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s")
    });
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let catalog = json!({"permissions": [{"key": "docs.page.read", "description": "Read", "object_types": ["folder"]}]});
    post(&admin, "integrations", json!({"name": "docs", "folder": "docs", "catalog": catalog})).await;
    let token = charter(&old, &admin, "account token create mirror --user docs")["secret"]
        .as_str()
        .map(str::to_owned);
    let application = Caller::new(&server.url, token);
    let share =
        json!({"subject": "user:customer-4711", "permissions": ["docs.page.read"], "scope": "folder:docs"});
    post(
        &application,
        "changes",
        json!({"changes": [{"user": {"external_id": "customer-4711"}}, {"grant": share}]}),
    )
    .await;
    let shared = Log::read(&admin, 0).await.unwrap().head();
    post(&application, "changes", json!({"changes": [{"grant": share, "remove": true}]})).await;
    server.stop().unwrap();

    let report = printed(&on_host(
        &new,
        &format!("system restore --take-over --keep-credentials --until {shared} --repeat none"),
    ));

    assert!(report["abandoned"]["additional"].to_string().contains("docs:customer-4711"), "{report}");
    assert!(!report.to_string().contains("user-0"), "{report}");
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_stops_before_a_faulty_script_and_no_later_restore_brings_the_script_back() {
    let backups = tempfile::tempdir().unwrap();
    let [old, first, second] = [(); 3].map(|()| {
        configured(empty(DatabaseKind::Sqlite), backups.path(), "none")
            .with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s")
    });
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    post(&admin, "users", json!({"username": "leaver"})).await;
    for name in ["one", "two"] {
        charter(&old, &admin, &format!("object folder create {name}"));
        charter(&old, &admin, &format!("grant allow leaver -p {PERMISSION} --on folder:{name}"));
    }
    charter(&old, &admin, "user suspend leaver");
    let last_good = Log::read(&admin, 0).await.unwrap().head();
    charter(&old, &admin, "object rm folder:one");
    charter(&old, &admin, "object rm folder:two");
    charter(&old, &admin, "system keys rotate --all");
    server.stop().unwrap();

    // The offset lies within the first deletion.
    let report = printed(&on_host(
        &first,
        &format!("system restore --take-over --keep-credentials --until {}", last_good + 1),
    ));
    assert_eq!(report["restored"], last_good);
    assert!(report["abandoned"]["additional"].to_string().contains("folder:one"), "{report}");
    assert_eq!(printed(&on_host(&first, "system restore --take-over"))["unproven"]["commands"], json!([]));
    let server = Server::start(&first).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    let log = Log::read(&admin, last_good).await.unwrap();
    assert_eq!(log.events.iter().filter(|(event, _)| event.type_name == "operations.key_rotated").count(), 4);
    post(&admin, "groups", json!({"slug": "afterwards"})).await;
    server.stop().unwrap();

    printed(&on_host(&second, "system restore --take-over --keep-credentials"));
    let server = Server::start(&second).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    charter(&second, &admin, "object show folder:one");
    get(&admin, "groups/afterwards").await;
    assert_eq!(get(&admin, "users/leaver").await["status"], "suspended");
}

on_both_databases!(
    ignore = "needs NATS: make test SUITE=databases",
    events_without_consent_only_take_access_away,
    proven_events_are_restored_and_the_stream_goes_on,
);
on_both_databases!(
    old_store_makes_a_restore_complete,
    interrupted_restore_goes_on_and_credentials_are_replaced_in_bulk
);

#[tokio::test(flavor = "multi_thread")]
async fn reopened_review_is_named_and_its_evidence_shows_the_restore() {
    let backups = tempfile::tempdir().unwrap();
    let [old, new] = [(); 2].map(|()| configured(empty(DatabaseKind::Sqlite), backups.path(), "none"));
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let due_at = SystemClock.now().plus_seconds(86_400);
    let review =
        post(&admin, "access-reviews", json!({"name": "Spring", "scope": "global", "due_at": due_at})).await;
    let path = format!("access-reviews/{}", review["id"].as_str().unwrap());
    let wrong = admin.post(&format!("/api/v1/{path}/answers"), &json!({"keep": [99]})).await.unwrap();
    assert!(wrong.text("detail").unwrap().contains("no such item"), "{wrong:?}");
    charter(&old, &admin, "system backup");
    post(&admin, &format!("{path}/close"), json!({})).await;
    server.stop().unwrap();

    assert!(stderr(&on_host(&new, TAKE_OVER)).contains("The review \"Spring\" is open again"));

    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    post(&admin, &format!("{path}/close"), json!({})).await;
    let evidence = get(&admin, &format!("{path}/evidence")).await;
    let file = new.secret_file("evidence.json", &evidence.to_string()).unwrap();
    let verified =
        new.run_ok(&["review", "verify", file.to_str().unwrap(), "--key", evidence["key"].as_str().unwrap()]);
    assert!(verified.unwrap().contains("Restored from a backup: "));
}

#[tokio::test(flavor = "multi_thread")]
async fn later_run_removes_a_password_that_was_changed_after_the_backup() {
    let backups = tempfile::tempdir().unwrap();
    let [old, new] = [(); 2].map(|()| configured(empty(DatabaseKind::Sqlite), backups.path(), "none"));
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    post(&admin, "users", json!({"username": "bob", "password": PASSWORD})).await;
    charter(&old, &admin, "system backup");
    post(&admin, "users/bob/credential-reset", json!({"password": "another long password"})).await;
    server.stop().unwrap();

    printed(&on_host(&new, "system restore --keep-passwords"));
    incomplete(&on_host(&new, &format!("system restore --take-over --old-store {}", address_of(&old))));

    let server = Server::start(&new).await.unwrap();
    server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert!(server.sign_in("bob", PASSWORD).await.is_err());
}
