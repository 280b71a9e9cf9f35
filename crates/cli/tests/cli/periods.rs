//! Periods of access from a server, an export and a backup, and the times about which those say nothing.

use crate::support::{Home, PASSWORD, Server};
use charter_api_types::{AccessPeriod, PeriodCause, ScopeRef};
use charter_events::{Actor, CommandId, CommandMeta, Event, Scope, SeededRole, Timestamp, Via};
use charter_store::{Batch, Chain, LogStore};
use charter_store_sqlite::{Access, SqliteStore};
use charter_testkit::{
    History, Rng, SequentialIds, ids, random, short_or_full,
    timeline::{Moment, Period, Question, Timeline},
    to_group, to_user,
};
use std::collections::{BTreeMap, BTreeSet};

struct Recorded {
    at: Timestamp,
    actor: Actor,
    events: Vec<Event>,
}

/// Starts a server on a history in which each event is a command.
pub(crate) fn serve_history(history: History) -> (Server, Home) {
    let events = history.into_events().into_iter();
    serve(events.map(|(meta, event)| Recorded {
        at: meta.recorded_at,
        actor: meta.actor,
        events: vec![event],
    }))
}

/// Starts a server on a log, and signs in as a new administrator. The home has the log's export in `log.jsonl`.
fn serve(commands: impl Iterator<Item = Recorded>) -> (Server, Home) {
    let mut home = Home::new();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let store = SqliteStore::open(&home.path("data"), Access::Server).await.unwrap();
        let mut append = store.append().await.unwrap();
        let mut chain = Chain::new(append.head());
        let mut ids = SequentialIds::new();
        for Recorded { at, actor, events } in commands {
            let command_id = CommandId::new(ids.next());
            let reason = Some(format!("on {:.10}", at.to_string()));
            let meta = CommandMeta { command_id, actor, via: Via::Api, request_id: None, reason };
            let events = chain.extend(&meta, &events, at, &mut || ids.next()).unwrap();
            append.write(&Batch { events, ..Batch::default() }).await.unwrap();
        }
        append.commit().await.unwrap();
        store.close().await;
    });
    home.run_with(
        &["system", "recover-admin", "--username", "ada", "--password-stdin", "--data", "data"],
        PASSWORD,
    )
    .done();
    home.run("system replay export --data data --out log.jsonl").done();
    let server = Server::start(&home.path("data"));
    home.server = Some(server.url.clone());
    home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
    (server, home)
}

fn items(home: &Home, command: &str) -> Vec<AccessPeriod> {
    serde_json::from_value(home.run(&format!("{command} -o json")).done().json()["items"].take()).unwrap()
}

pub(crate) fn csv_rows(home: &Home, command: &str) -> Vec<BTreeMap<String, String>> {
    let text = home.run(&format!("{command} -o csv")).done().stdout;
    csv::Reader::from_reader(text.as_bytes()).deserialize().map(Result::unwrap).collect()
}

fn from_json(items: &[AccessPeriod]) -> Vec<Period> {
    let moment = |it: &PeriodCause| Moment {
        version: it.policy_version.get(),
        at: it.at,
        is_command: it.command.is_some(),
    };
    let mut periods = Vec::new();
    for item in items {
        periods.extend(item.permissions.iter().map(|permission| Period {
            user: item.user.id,
            scope: if let ScopeRef::Object { object } = &item.scope {
                Scope::Object(object.id)
            } else {
                Scope::Global
            },
            permission: permission.clone(),
            began: moment(item.began.as_ref().unwrap()),
            ended: item.ended.as_ref().map(moment),
            partial: item.partial,
            clock_corrected: item.clock_corrected,
            through: item.through.iter().map(|grant| grant.id).collect(),
        }));
    }
    periods.sort();
    periods
}

/// The file names grants in words, so the periods have none.
fn from_csv(rows: &[BTreeMap<String, String>]) -> Vec<Period> {
    let mut periods = Vec::new();
    for row in rows {
        let moment = |end: &str| {
            let version = row[&format!("{end}_version")].parse().ok()?;
            Some(Moment {
                version,
                at: row[end].parse().unwrap(),
                is_command: row[&format!("{end}_cause")].contains('.'),
            })
        };
        periods.extend(row["permissions"].split(", ").map(|permission| {
            Period {
                user: row["user_id"].parse().unwrap(),
                scope: row["object"]
                    .split_once(':')
                    .map_or(Scope::Global, |(_, id)| Scope::Object(id.parse().unwrap())),
                permission: permission.parse().unwrap(),
                began: moment("began").unwrap(),
                ended: moment("ended"),
                partial: row["partial"] == "yes",
                clock_corrected: row["clock_corrected"] == "yes",
                through: BTreeSet::new(),
            }
        }));
    }
    periods.sort();
    periods
}

/// Returns the command that asks a server, and the command that asks the export.
fn commands_for(timeline: &Timeline, asked: &Question) -> [String; 2] {
    let mut objects = timeline.states.iter().flat_map(|state| &state.world.objects);
    let object = objects.find(|object| asked.scope == Scope::Object(object.id));
    let object = object.map_or_else(|| "global".to_owned(), |it| format!("{}:{}", it.object_type, it.id));
    let contents = if asked.contents { "--contents" } else { "" };
    let every_place = if asked.every_place { "--every-place" } else { "" };
    let rest =
        format!("{object} --from {} --to {} {contents} {every_place}", asked.span.start, asked.span.end);
    let permission = asked.permission.as_ref().map(|key| format!("--permission {key}")).unwrap_or_default();
    let offline = format!("system replay periods --file log.jsonl {permission} --object {rest}");
    match asked.user {
        Some(user) => [format!("what {user} {rest} {permission}"), format!("{offline} --user {user}")],
        None => [format!("who {} {rest}", asked.permission.as_ref().unwrap()), offline],
    }
}

#[test]
fn server_export_and_csv_give_the_periods_of_the_naive_model() {
    let mut compared = 0;
    for seed in 0..short_or_full(2, 20) {
        let history = random::History::over_time(seed);
        let timeline = Timeline::of(&history);
        let mut administrator: Vec<Event> =
            History::new().into_events().into_iter().map(|(_, event)| event).collect();
        administrator
            .retain(|it| matches!(it, Event::RoleCreated(e) if e.seeded == Some(SeededRole::Administrator)));
        let steps = history
            .steps
            .into_iter()
            .map(|step| (step.at, step.events))
            .chain([(history.now, administrator)]);
        let (_server, home) = serve(steps.map(|(at, events)| Recorded { at, actor: Actor::System, events }));
        for asked in timeline.questions(&mut Rng::new(seed)) {
            let mut expected = timeline.periods(&asked);
            let [online, offline] = commands_for(&timeline, &asked);
            assert_eq!(from_json(&items(&home, &online)), expected, "seed {seed}: {online}");
            assert_eq!(from_json(&items(&home, &offline)), expected, "seed {seed}: {offline}");
            expected.iter_mut().for_each(|period| period.through.clear());
            assert_eq!(from_csv(&csv_rows(&home, &online)), expected, "seed {seed}: {online}");
            compared += expected.len();
        }
    }
    assert!(compared > 0);
}

const READ: &str = "docs.doc.read";
const PEOPLE: [&str; 12] = [
    "ann",
    "ben",
    "member",
    "moved",
    "edited",
    "returned",
    "scheduled",
    "denied",
    "april",
    "issuer",
    "opener",
    "closer",
];

/// Two users can read a document throughout March, and six for a part of it. One more can from April on.
fn march() -> History {
    let reads = |user: &str| to_user(user).keys([READ]).on("doc", "x");
    let catalog = History::new().object_type("docs", "doc").keys(&[READ], &["doc"]);
    PEOPLE
        .into_iter()
        .fold(catalog, History::user)
        .at("2026-02-01T00:00:00Z")
        .by("issuer")
        .folder("open", None)
        .object("doc", "x", None, None)
        .group("readers", ["ann", "ben"])
        .role("helper", "object", [])
        .suspended("returned")
        .grant("group", to_group("readers").keys([READ]).on("doc", "x"))
        .grant("folder", to_user("moved").keys([READ]).on("folder", "open"))
        .grant("role", to_user("edited").role("helper").on("doc", "x"))
        .grant("returned", reads("returned"))
        .grant("scheduled", reads("scheduled").from("2026-03-05T00:00:00Z").until("2026-03-06T00:00:00Z"))
        .grant("first deny", reads("denied").deny().until("2026-03-07T00:00:00Z"))
        .grant("second deny", reads("denied").deny().from("2026-03-08T00:00:00Z"))
        .grant("denied", reads("denied"))
        .grant("april", reads("april").from("2026-04-01T00:00:00Z"))
        .at("2026-03-10T00:00:00Z")
        .by("opener")
        .joined("readers", "member")
        .moved("doc", "x", Some("open"))
        .role_changed("helper", &[READ], &[])
        .reactivated("returned")
        .at("2026-03-20T00:00:00Z")
        .by("closer")
        .left("readers", "member")
        .moved("doc", "x", None)
        .role_changed("helper", &[], &[READ])
        .suspended("returned")
}

#[test]
fn all_eight_readers_of_march_are_listed_with_who_began_and_ended_their_access() {
    let (_server, home) = serve_history(march());
    let name = |id: &str| PEOPLE.into_iter().find(|name| ids::user(name).to_string() == id).unwrap_or("-");
    let object = format!("doc:{}", ids::object("doc", "x"));
    for command in [
        format!("who {READ} {object} --from 2026-03-01 --to 2026-03-31"),
        format!(
            "system replay periods --file log.jsonl --permission {READ} --object {object} --from 2026-03-01 \
                 --to 2026-04-01T00:00:00Z"
        ),
    ] {
        let rows = csv_rows(&home, &command);
        let line = |row: &BTreeMap<String, String>| {
            let end = |end: &str| {
                format!(
                    "{:.10} {} {}",
                    row[end],
                    row[&format!("{end}_cause")],
                    name(&row[&format!("{end}_by")])
                )
            };
            format!("{}: {}, {}", name(&row["name"]), end("began"), end("ended").trim())
        };
        let expected = [
            "ann: 2026-02-01 grant.issued issuer, -",
            "ben: 2026-02-01 grant.issued issuer, -",
            "member: 2026-03-10 group.member_added opener, 2026-03-20 group.member_removed closer",
            "moved: 2026-03-10 object.moved opener, 2026-03-20 object.moved closer",
            "edited: 2026-03-10 role.permissions_changed opener, 2026-03-20 role.permissions_changed closer",
            "returned: 2026-03-10 user.reactivated opener, 2026-03-20 user.suspended closer",
            "scheduled: 2026-03-05 start of a grant issuer, 2026-03-06 expiry of a grant issuer",
            "denied: 2026-03-07 expiry of a deny issuer, 2026-03-08 start of a deny issuer",
        ];
        assert_eq!(rows.iter().map(line).collect::<Vec<_>>(), expected);
        assert_eq!(rows[2]["ended_reason"], "on 2026-03-20");
        assert_eq!(rows[6]["began_reason"], "on 2026-02-01", "the reason for which the grant was scheduled");
        let cut = home.run(&format!("{command} --limit 7")).done().stdout;
        assert!(cut.contains("Only the first 7"), "{cut}");
    }
}

#[test]
#[ignore = "writes 100,000 events: make test SUITE=slow"]
fn open_period_has_its_cause_after_many_unrelated_events() {
    let busy = (0..51_000).fold(march().at("2026-05-01T00:00:00Z").group("other", []), |history, _| {
        history.joined("other", "april").left("other", "april")
    });
    let (_server, home) = serve_history(busy);

    let rows = csv_rows(&home, &format!("who {READ} doc:{} --from 2026-06-01", ids::object("doc", "x")));

    assert_eq!([&rows[0]["began_cause"], &rows[0]["began_reason"]], ["grant.issued", "on 2026-02-01"]);
}

#[test]
#[ignore = "writes 10,000 objects: make test SUITE=slow"]
fn folder_with_many_objects_continues_on_further_pages() {
    let shared = march().grant("all", to_user("ann").keys([READ]).on("folder", "open"));
    let tasks = (0..10_500)
        .fold(shared, |history, task| history.object("doc", &format!("t{task}"), Some("open"), None));
    let (_server, home) = serve_history(tasks);
    let question =
        format!("who {READ} folder:{} --from 2026-04-01 --contents --every-place", ids::folder("open"));

    let rows = csv_rows(&home, &question);

    let of_ann = rows.iter().filter(|row| row["user_id"] == ids::user("ann").to_string());
    assert_eq!(of_ann.map(|row| &row["object_id"]).collect::<BTreeSet<_>>().len(), 10_501);
    assert_eq!(rows.iter().collect::<BTreeSet<_>>().len(), rows.len());
    assert!(home.run(&format!("{question} --limit 10")).done().stdout.contains("Only the first 10"));
}

/// Returns a home with a stopped installation in `data`, and its files `backup`, `keys` and `checkpoint`.
fn backed_up() -> Home {
    let home = Home::new();
    let server = Server::start(&home.path("data"));
    home.file("checkpoint", &server.set_up().run("audit log checkpoint").done().stdout);
    assert_eq!(server.stop("-TERM"), 0);
    home.run("system backup --offline --data data").done();
    for path in std::fs::read_dir(home.path("data/backups")).unwrap().map(|entry| entry.unwrap().path()) {
        if let Some(ending) = path.extension() {
            std::fs::copy(&path, home.folder.path().join(ending)).unwrap();
        }
    }
    home
}

#[test]
fn time_between_a_backup_and_its_restore_is_unknown() {
    let mut home = backed_up();
    let lost = home.run("system replay as-of 0s --data data -o json").done().json()["at"].take();
    let lost = lost.as_str().unwrap();
    home.run("system restore backup --keys keys --keep-passwords --data restored").done();
    home.run(&format!("system replay as-of {lost} --data restored")).fails(1, "is unknown");
    let server = Server::start(&home.path("restored"));
    home.server = Some(server.url.clone());
    home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();

    home.run(&format!("check ada core.user.read --as-of {lost}")).fails(1, "is unknown");
    let answer = home.run(&format!("who core.user.read --from {lost} --to {lost} -o json")).done().json();

    assert_eq!(answer["complete"], false);
    let gap = &answer["unknown"][0];
    assert_eq!(gap["restore"], answer["to"]["policy_version"].as_u64().unwrap() + 1);
    for known in ["from", "to"].map(|end| gap[end].as_str().unwrap()) {
        home.run(&format!("check ada core.user.read --as-of {known}")).done();
        let answer =
            home.run(&format!("who core.user.read --from {known} --to {known} -o json")).done().json();
        assert_eq!(answer["complete"], true, "{answer}");
    }
    assert!(home.run("what me --from 0").done().stdout.contains("is unknown, because a backup was restored"));
    assert_eq!(csv_rows(&home, "who core.user.read --from 0")[0]["incomplete"], "yes");
}

#[test]
fn time_of_an_accepted_loss_is_unknown() {
    let mut home = backed_up();
    let restart = || assert_eq!(Server::start(&home.path("data")).stop("-TERM"), 0);
    restart();
    std::fs::copy(home.path("data/charter.db"), home.path("older.db")).unwrap();
    home.run("system backup --offline --data data").done();
    let lost = home.run("system replay as-of 0s --data data -o json").done().json()["at"].take();
    let lost = lost.as_str().unwrap();
    restart();
    std::fs::copy(home.path("older.db"), home.path("data/charter.db")).unwrap();
    let loss = home.run("system accept-loss --data data -o json").json();
    home.run(&format!("system accept-loss {}-{} --data data", loss["first"], loss["last"])).done();
    let server = Server::start(&home.path("data"));
    home.server = Some(server.url.clone());
    home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();

    home.run("system replay export --data data --out export").done();
    home.run("system replay verify --file export").done();
    home.run("audit log export --out fetched").done();
    home.run("system replay import export --data imported").done();
    home.run("system replay export --data data --out ocsf --format ocsf").fails(0, "is unknown");

    for instant in [
        "check ada core.user.read --as-of",
        "system replay as-of --data data",
        "system replay as-of --file export",
        "system replay as-of --file fetched",
        "system replay as-of --data imported",
    ] {
        home.run(&format!("{instant} {lost}")).fails(1, "is unknown");
    }
    for period in ["what ada", "system replay periods --user ada --data data"] {
        let answer = home.run(&format!("{period} --from {lost} -o json"));
        let answer = answer.fails(0, "is unknown, because events were lost").json();
        let end = answer["unknown"][0]["to"].as_str().unwrap();
        assert_eq!(home.run(&format!("{period} --from {end} -o json")).done().json()["complete"], true);
    }
}

#[test]
fn backup_is_verified_against_a_checkpoint_without_a_restore() {
    let home = backed_up();
    let verified = home.run("system replay verify --file backup --checkpoint checkpoint").done();
    assert!(verified.stdout.contains("match the checkpoint"), "{verified:?}");
    let compressed = std::fs::File::open(home.path("backup")).unwrap();
    let lines = std::io::read_to_string(flate2::read::GzDecoder::new(compressed)).unwrap();
    home.file("edited", &lines.replace("Viewer", "Vieweq"));
    let refused = home.run("system replay verify --file edited -o json");
    assert_eq!(refused.fails(1, "the backup can't be used").json()["sound"], false);
}

#[test]
fn offline_answers_have_names_where_the_keys_are_at_hand() {
    let home = backed_up();
    for (source, name) in
        [("--data data", Some("ada")), ("--file backup --keys keys", Some("ada")), ("--file backup", None)]
    {
        let allowed = home
            .run(&format!("system replay as-of 0s --permission core.user.read {source} -o json"))
            .done()
            .json();
        assert_eq!(allowed[0]["username"].as_str(), name, "{source}");
        let periods = items(&home, &format!("system replay periods --user ada --from 0 {source}"));
        assert_eq!(periods[0].user.username.as_deref(), name, "{source}");
    }
}

#[test]
fn time_after_the_end_of_a_file_is_unknown() {
    let home = backed_up();
    home.run("system replay export --data data --out log.jsonl").done();
    for file in ["backup", "log.jsonl"] {
        let question = format!("--permission core.user.read --file {file}");
        home.run(&format!("system replay as-of 0s {question} -q"))
            .fails(0, "is unknown, because the file ends");
        let later = home.run(&format!("system replay periods --from 0s {question} -o json"));
        let answer = later.fails(0, "is unknown, because the file ends").json();
        assert_eq!(answer["items"], serde_json::json!([]));
        assert_eq!(answer["complete"], false);
    }
}
