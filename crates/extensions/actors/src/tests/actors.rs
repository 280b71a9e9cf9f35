//! What one actor can do, and where it is stopped.

use super::world::{Answer, World, until};

pub(super) async fn large_database_survives_with_one_snapshot(world: &World) {
    world.deploy("actor:room=1").await;
    let node = world.start(&[]).await;
    assert_eq!(node.send("room/a/sql", "CREATE TABLE t (n INTEGER PRIMARY KEY, b BLOB)").await.status, 200);
    for size in [1_000_000, 10, 2_000_000, 20] {
        let insert = format!("INSERT INTO t (b) VALUES (randomblob({size}))");
        assert_eq!(node.send("room/a/sql", &insert).await.status, 200);
    }
    let query = "SELECT n, length(b), hex(substr(b, -8)) FROM t";
    let rows = node.send("room/a/sql", query).await.text;
    assert_eq!(rows.lines().count(), 4);
    until("the older snapshot is deleted", async || world.keys("actors").await.len() == 2).await;
    let record = world.keys("actors").await.into_iter().find(|key| key.ends_with("record")).unwrap();
    assert!(
        world.app.bucket().get(&format!("actors/{record}"), 64 * 1024).await.is_ok(),
        "a small write is small"
    );

    node.stop().await;

    assert_eq!(world.start(&[]).await.send("room/a/sql", query).await.text, rows);
}

pub(super) async fn alarm_rings_while_the_actor_sleeps_and_again_after_a_failure(world: &World) {
    world.deploy("actor:room=1 config:room=FAIL_ALARM=1").await;
    let first = world.start(&[]).await;
    first.ask("room/a/alarm/0").await;
    let set = world.keys("alarms").await;
    until("the alarm is set again", async || world.keys("alarms").await.iter().any(|key| !set.contains(key)))
        .await;
    assert_eq!(first.state("room/a/state").await["alarms"], 0);
    first.stop().await;

    world.deploy("access:room=internal config:room=").await;
    let second = world.start(&[]).await;

    until("no alarm is left", async || world.keys("alarms").await.is_empty()).await;
    world.deploy_to(&[&second], "access:room=open").await;
    assert_eq!(second.state("room/a/state").await["alarms"], 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_event_changes_nothing() {
    let world = World::on_folder();
    world.deploy("actor:room=1 actor:unborn=1 config:unborn=FAIL_INIT=1").await;
    let node = world.start(&["--event-timeout=3s"]).await;
    node.state("room/a/add").await;

    for path in ["fail", "trap", "loop", "grow"] {
        assert_eq!(node.ask(&format!("room/a/{path}")).await.problem(), "500 actor_failed", "{path}");
        let state = node.state("room/a/state").await;
        assert_eq!(
            (&state["count"], &state["events"], &state["inits"]),
            (&1.into(), &1.into(), &1.into()),
            "{path}"
        );
    }
    let endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n";
    for sql in [endless, "SAVEPOINT open"] {
        assert_eq!(node.send("room/a/sql", sql).await.problem(), "500 actor_failed", "{sql}");
    }
    assert_eq!(node.ask("unborn/a/state").await.problem(), "500 actor_failed");
    world.deploy_to(&[&node], "access:unborn=existing config:unborn=").await;
    assert_eq!(node.ask("unborn/a/state").await.problem(), "404 no_such_actor");
}

#[tokio::test(flavor = "multi_thread")]
async fn sql_stays_inside_its_database_and_its_limits() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&["--event-timeout=50s"]).await;
    let file = world.file("").with_extension("db");
    for sql in [
        "CREATE TABLE t (b)",
        "ALTER TABLE t RENAME TO blobs",
        "PRAGMA user_version = 7",
        "CREATE VIRTUAL TABLE words USING fts5(text)",
        "INSERT INTO words VALUES ('hello world')",
        "SELECT * FROM words WHERE words MATCH 'hello'",
    ] {
        let answer = node.send("room/a/sql", sql).await;
        assert_eq!(answer.status, 200, "{sql}: {answer:?}");
    }
    let many = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 9)";

    for (sql, message) in [
        (format!("ATTACH '{}' AS other", file.display()), "not authorized"),
        (format!("VACUUM INTO '{}'", file.display()), "authoriz"),
        ("PRAGMA max_page_count = 1000000".into(), "not authorized"),
        ("BEGIN".into(), "not authorized"),
        ("CREATE TEMP TABLE lost (a)".into(), "not authorized"),
        ("CREATE TABLE temp.lost (a)".into(), "not authorized"),
        ("SELECT 1; SELECT 2".into(), "ultiple statements"),
        (format!("{many} INSERT INTO blobs SELECT zeroblob(4000000) FROM n"), "full"),
        (format!("{many} SELECT zeroblob(4000000) FROM n"), "more than 32 MiB"),
    ] {
        let answer = node.send("room/a/sql", &sql).await;
        assert!(answer.status == 400 && answer.text.contains(message), "{sql}: {answer:?}");
    }
    assert!(!file.exists());
    node.ask("room/a/trap").await;
    assert_eq!(node.send("room/a/sql", "PRAGMA user_version").await.text.trim(), "7");
}

#[tokio::test(flavor = "multi_thread")]
async fn sql_reaches_only_the_promised_extensions_of_a_mended_sqlite() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&[]).await;

    let version = node.send("room/a/sql", "SELECT sqlite_version()").await.text;
    let numbers: Vec<u32> = version.trim().split('.').map(|number| number.parse().unwrap()).collect();
    assert!(numbers >= vec![3, 53, 2], "CVE-2026-11822 and CVE-2026-11824 are in FTS5 of {version}");
    for sql in [
        "CREATE VIRTUAL TABLE words USING FTS5(text)",
        "CREATE VIRTUAL TABLE terms USING fts5vocab(words, row)",
        "SELECT value FROM json_each('[1]')",
        "SELECT value FROM json_tree('[1]')",
    ] {
        let answer = node.send("room/a/sql", sql).await;
        assert_eq!(answer.status, 200, "{sql}: {answer:?}");
    }
    for sql in [
        "CREATE VIRTUAL TABLE other USING fts3(text)",
        "CREATE VIRTUAL TABLE other USING FTS4(text)",
        "CREATE VIRTUAL TABLE other USING rtree(id, low, high)",
        "CREATE VIRTUAL TABLE other USING dbstat",
        "SELECT count(*) FROM DBSTAT",
        "SELECT token FROM fts3tokenize WHERE input = 'a b'",
        "SELECT rtreenode(1, x'00000000')",
        "SELECT fts3_tokenizer('simple')",
    ] {
        let answer = node.send("room/a/sql", sql).await;
        let is_refused = answer.text.contains("not authorized") || answer.text.contains("prohibited");
        assert!(answer.status == 400 && is_refused, "{sql}: {answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn handles_meet_a_limit() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&["--event-timeout=50s"]).await;

    assert_eq!(node.ask("room/a/handles/100000").await.status, 200);
    assert_eq!(node.ask("room/a/handles/1").await.problem(), "500 actor_failed");
    assert_eq!(node.ask("room/a/handles/1").await.status, 200, "the next instance has none");
}

/// Every twelfth release gets fixes for two years, and the others for two months.
#[test]
fn wasmtime_is_a_long_term_release() {
    let lock: toml::Table = toml::from_str(include_str!("../../../../../Cargo.lock")).unwrap();
    let packages = lock["package"].as_array().unwrap();
    let wasmtime = packages.iter().find(|package| package["name"].as_str() == Some("wasmtime")).unwrap();
    let (major, _) = wasmtime["version"].as_str().unwrap().split_once('.').unwrap();
    let major: u32 = major.parse().unwrap();
    assert!(major >= 48 && major.is_multiple_of(12), "{major}");
}

#[tokio::test(flavor = "multi_thread")]
async fn calls_that_could_never_end_are_refused() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&[]).await;
    let chain = |depth: usize| (1..=depth).map(|number| format!("call/room/{number}/")).collect::<String>();

    assert_eq!(node.state(&format!("room/a/{}state", chain(8))).await["caller"], "actor:room/7");
    for (path, message) in [
        (format!("{}state", chain(9)), "at most 8 deep"),
        ("call/room/b/call/room/a/state".into(), "room/a is waiting for this call"),
        ("call/gone/b/state".into(), "no_such_class"),
    ] {
        let answer = node.ask(&format!("room/a/{path}")).await;
        assert!(answer.status == 502 && answer.text.contains(message), "{answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_and_responses_pass_without_what_is_the_nodes() {
    let world = World::on_folder();
    let current = world.deploy("actor:room=1 actor:vault=1 access:vault=permission:bank.vault.open").await;
    let node = world.start(&[]).await;

    let request = node.request("room/a/headers").bearer_auth("cht_secret").header("charter-user", "ada");
    let seen = Answer::of(request.header("x-own", "1")).await.text;
    assert!(seen.contains("x-own: 1") && !seen.contains("secret") && !seen.contains("ada"), "{seen}");
    let cookies =
        node.request("room/a/headers").header("cookie", "a=1; charter=chs_secret;__Host-charter=chs_2; b=2");
    assert!(Answer::of(cookies).await.text.lines().any(|line| line == "cookie: a=1; b=2"));
    for (cookie, passes) in [("own=1", true), ("charter=planted; Path=/", false), ("=charter=planted", false)]
    {
        let answer = Answer::of(node.request("room/a/echo").header("x-reply-set-cookie", cookie)).await;
        assert_eq!(answer.headers.contains_key("set-cookie"), passes, "{cookie}");
    }
    assert!(Answer::of(node.request("room/a/headers").bearer_auth("own")).await.text.contains("Bearer own"));
    let request =
        node.request("room/a/echo").header("x-reply-charter-version", "forged").header("x-reply-etag", "1");
    let answer = Answer::of(request.header("x-reply-content-length", "1").body("x".repeat(4 << 20))).await;
    assert_eq!((answer.text.len(), &answer.headers["etag"]), (4 << 20, &1.into()));
    assert_eq!(
        answer.headers.get_all("charter-version").iter().collect::<Vec<_>>(),
        [current.version.as_str()]
    );

    for (written, name) in [("..%2F..%2Fx", "../../x"), ("%252F", "%2F"), ("A", "A"), ("%C3%A9", "é")] {
        let state = node.state(&format!("room/{written}/add")).await;
        assert_eq!((&state["name"], &state["count"]), (&name.into(), &1.into()));
    }
    for name in ["%00", "%FF", "", &"n".repeat(257)] {
        assert_eq!(node.ask(&format!("room/{name}/state")).await.problem(), "400 invalid_request", "{name}");
    }
    assert_eq!(node.ask("Room/a/state").await.problem(), "404 no_such_class");
    assert_eq!(node.ask("vault/a/state").await.problem(), "401 unauthenticated");
    let without_server = Answer::of(node.request("vault/a/state").bearer_auth("cht_secret")).await;
    assert_eq!(without_server.problem(), "503 unavailable");
    assert_eq!(world.keys("actors/acme/chat/vault").await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn actors_beyond_the_limit_sleep_and_wake_with_their_state() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&["--resident-actors=3"]).await;

    for round in 1..=2 {
        for name in 0..10 {
            let state = node.state(&format!("room/{name}/add")).await;
            assert_eq!((&state["count"], &state["events"]), (&round.into(), &1.into()));
            until("one sleeps", async || node.router.mailboxes.len() <= 3).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_that_wait_leave_room_for_those_they_call() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&["--event-timeout=50s"]).await;
    let paths: Vec<_> = (0..200).map(|n| format!("room/a{n}/call/room/b{n}/call/room/c{n}/state")).collect();

    let answers = futures_util::future::join_all(paths.iter().map(|path| node.ask(path))).await;

    assert_eq!(answers.iter().filter(|answer| answer.status == 200).count(), paths.len());
}
