//! Compares two installations with the same live state, of which the old installation has ten times the events.

mod installation;

use super::client::{Client, request};
use crate::{
    measure::{Spread, count, ratio, time},
    report::Report,
    world::World,
};
use charter_testkit::workload::{ADMINISTRATORS, Aging, KEYS, OBJECT_TYPE, ROLES, RbacW};
use installation::{Cost, Installation, Restarted};
use serde_json::{Value, json};

const AGE_RATIO: u64 = 10;
const REQUESTS: usize = 300;
const REPLAYS: usize = 3;
const REQUEST_RATIO_MAX: f64 = 1.5;
const READING_RATIO_MAX: f64 = 12.0;
const SNAPSHOT_BYTES_PER_EVENT_MAX: f64 = 8.0;
const MEMORY_BYTES_PER_EVENT_MAX: f64 = 20.0;
const YOUNG: &str = "that with a tenth of the events";

/// The measurements of one installation. The server comes first, so that it ends before its folder is removed.
struct Age {
    server: Restarted,
    installation: Installation,
    replays: Vec<Cost>,
}

struct Ages {
    young: Age,
    old: Age,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let rbac = RbacW::new(world.size, world.options.seed);
    report.section(&format!("Aging at {}", world.name));
    if rbac.events().count() as u64 >= world.options.aging_events {
        report.paragraph("Not measured: the live state alone has more events than `--aging-events`.");
        return Ok(());
    }
    let ages = Ages::measure(world, &rbac)?;
    let Ages { young, old } = &ages;
    let young_title = format!("{} events", count(young.installation.events));
    let old_title = format!("{} events", count(old.installation.events));
    report.paragraph(
        "On SQLite. Both installations take turns at each request and replay. The rebuild ran once.",
    );
    report.head(&["time", &young_title, &old_title, "ratio"]);
    ages.compare_requests(report, &rbac)?;
    compare_reading(report, "a replay", &young.replays, &old.replays);
    compare_reading(report, "a rebuild", &[young.installation.rebuild], &[old.installation.rebuild]);
    let what = "a restart with its verification, in processor time";
    compare_times(report, what, vec![young.server.processor], vec![old.server.processor]);
    report.paragraph("");
    report.head(&["size", &young_title, &old_title, "bytes for each further event"]);
    ages.compare_sizes(report)?;
    report.paragraph("");
    Ok(())
}

impl Ages {
    fn measure(world: &World<'_>, rbac: &RbacW) -> anyhow::Result<Self> {
        let young = Installation::with_events(world, rbac, world.options.aging_events)?;
        let old = Installation::with_events(world, rbac, world.options.aging_events * AGE_RATIO)?;
        let mut young_replays = Vec::new();
        let mut old_replays = Vec::new();
        for _ in 0..REPLAYS {
            young_replays.push(young.replay()?);
            old_replays.push(old.replay()?);
        }
        Ok(Self {
            young: Age { server: young.restart()?, installation: young, replays: young_replays },
            old: Age { server: old.restart()?, installation: old, replays: old_replays },
        })
    }

    /// Checks and commands name the documents, because those lie among dead items.
    fn compare_requests(&self, report: &mut Report, rbac: &RbacW) -> anyhow::Result<()> {
        let user =
            |number: usize| RbacW::user_id(ADMINISTRATORS + number % (rbac.user_count() - ADMINISTRATORS));
        let key = |number: usize| rbac.keys()[number % KEYS].as_str();
        let document = |number: usize| format!("{OBJECT_TYPE}:{}", Aging::document_name(number));
        self.compare_request(report, "a check", "/api/v1/check", |number| {
            Some(json!({"user": user(number), "permission": key(number), "object": document(number)}))
        })?;
        self.compare_request(report, "a filter", "/api/v1/filter", |number| {
            Some(json!({"user": user(number), "permission": key(number), "type": OBJECT_TYPE}))
        })?;
        self.compare_request(report, "a page of the history", "/api/v1/audit?limit=50", |_| None)?;
        self.compare_request(report, "a command", "/api/v1/grants", |number| {
            let role = format!("role-{}", number % ROLES);
            Some(json!({"subject": "group:group-0", "role": role, "scope": document(number)}))
        })
    }

    fn compare_request(
        &self,
        report: &mut Report,
        what: &str,
        path: &str,
        body: impl Fn(usize) -> Option<Value>,
    ) -> anyhow::Result<()> {
        let mut young_client = Client::connect(self.young.server.process.port)?;
        let mut old_client = Client::connect(self.old.server.process.port)?;
        let mut young = Vec::new();
        let mut old = Vec::new();
        for body in (0..REQUESTS).map(body) {
            young.push(young_client.time(&request(path, &self.young.installation.token, body.as_ref()))?);
            old.push(old_client.time(&request(path, &self.old.installation.token, body.as_ref()))?);
        }
        let share = compare_times(report, what, young, old);
        report.at_most(&format!("{what} in an old installation"), REQUEST_RATIO_MAX, YOUNG, share);
        Ok(())
    }

    fn compare_sizes(&self, report: &mut Report) -> anyhow::Result<()> {
        let young = &self.young.installation;
        let old = &self.old.installation;
        let mut compare = |what: &str, young_bytes: f64, old_bytes: f64, max: Option<f64>| {
            let growth = (old_bytes - young_bytes) / (old.events - young.events);
            let megabytes = |bytes: f64| format!("{:.1} MB", bytes / 1e6);
            let measured = format!("{growth:.1}");
            report.row(&[what.to_owned(), megabytes(young_bytes), megabytes(old_bytes), measured.clone()]);
            if let Some(max) = max {
                report.goal(
                    &format!("{what}: bytes for each event"),
                    &format!("≤ {max}"),
                    &measured,
                    growth <= max,
                );
            }
        };
        let snapshot_max = Some(SNAPSHOT_BYTES_PER_EVENT_MAX);
        let memory_max = Some(MEMORY_BYTES_PER_EVENT_MAX);
        let replayed = |age: &Age| Spread::of(age.replays.iter().map(|cost| cost.memory).collect()).median;
        compare("the newest snapshot", young.snapshot_bytes()?, old.snapshot_bytes()?, snapshot_max);
        compare("memory after a replay", replayed(&self.young), replayed(&self.old), memory_max);
        compare("memory after a restart", self.young.server.memory, self.old.server.memory, memory_max);
        // A rebuild holds a second policy, and the allocator keeps a varying part of that memory.
        compare("memory after a rebuild", young.rebuild.memory, old.rebuild.memory, None);
        compare("the log", young.log_bytes, old.log_bytes, None);
        compare("the tables", young.tables_bytes, old.tables_bytes, None);
        Ok(())
    }
}

fn compare_reading(report: &mut Report, what: &str, young: &[Cost], old: &[Cost]) {
    let elapsed = |costs: &[Cost]| costs.iter().map(|cost| cost.elapsed).collect();
    let processor = |costs: &[Cost]| costs.iter().map(|cost| cost.processor).collect();
    let share = compare_times(report, what, elapsed(young), elapsed(old));
    compare_times(report, &format!("{what}, in processor time"), processor(young), processor(old));
    report.at_most(&format!("{what} of an old installation"), READING_RATIO_MAX, YOUNG, share);
}

/// Adds a row with the medians of pairs of times, and returns the ratios.
fn compare_times(report: &mut Report, what: &str, young: Vec<f64>, old: Vec<f64>) -> Spread {
    let share = Spread::of_ratios(&old, &young);
    let median = |times| time(Spread::of(times).median);
    report.row(&[what.to_owned(), median(young), median(old), share.text(ratio)]);
    share
}
