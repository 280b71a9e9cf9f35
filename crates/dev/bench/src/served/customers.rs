//! Measures an application whose customers each have a home with 5 users, 3 groups and 2 roles, and a ceiling that
//! shuts all others out. The servers have the default limits.

use super::{
    application::{FOLDER, READ, start_server},
    checks::CONNECTIONS,
    client::{Client, request},
    load::Requests,
    server::Server,
};
use crate::{
    measure::{Spread, count, ratio, shown},
    report::Report,
    world::World,
};
use anyhow::ensure;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const MANY: usize = 10_000;
const FEW: usize = 100;
const PAIRS: usize = 9;
const SECONDS: f64 = 1.5;
const SINGLE_REQUESTS: usize = 200;
/// A customer takes six requests, and a token may send 1,000 requests a second.
const PACE_OF_RATE_LIMIT: Duration = Duration::from_millis(6);

/// A server with some customers.
struct Application {
    server: Server,
    customers: usize,
    seconds_to_create: f64,
}

impl Application {
    fn start(world: &World<'_>, customers: usize, has_ceilings: bool) -> anyhow::Result<Self> {
        let server = start_server(world)?;
        let mut client = Client::connect(server.port())?;
        let started = Instant::now();
        for number in 0..customers {
            for step in steps_of_customer(&server.service_token, number, has_ceilings) {
                client.ask(&step)?;
            }
            std::thread::sleep(
                (PACE_OF_RATE_LIMIT * u32::try_from(number)?).saturating_sub(started.elapsed()),
            );
        }
        let seconds_to_create = started.elapsed().as_secs_f64();
        server.wait_for_tables()?;
        server.wait_until_idle()?;
        let application = Self { server, customers, seconds_to_create };
        let mut client = Client::connect(application.server.port())?;
        let reason = if has_ceilings { "ceiling" } else { "not_set" };
        ensure!(
            client.ask(&application.check(0))?["because"] == reason,
            "an outsider is not refused by {reason}"
        );
        ensure!(client.ask(&application.check(1))?["allowed"] == true, "a member is refused");
        Ok(application)
    }

    /// Spreads consecutive numbers over all customers.
    const fn customer(&self, number: usize) -> usize {
        number * 7_919 % self.customers
    }

    /// Every fourth check is about the document of another customer.
    fn check(&self, number: usize) -> Vec<u8> {
        let own = self.customer(number);
        let asked = if number.is_multiple_of(4) { self.customer(number + 1) } else { own };
        let body =
            json!({"user": format!("u{own}-0"), "permission": READ, "object": format!("doc:d{asked}")});
        request("/api/v1/check", &self.server.service_token, Some(&body))
    }

    /// The customer's administrator adds a user to a group. Each number up to 400 gives a new membership.
    fn new_member(&self, number: usize) -> Vec<u8> {
        let customer = self.customer(number);
        let member = json!({"group": format!("c{customer}/sales"), "user": format!("u{customer}-{}", 1 + number / FEW)});
        let body = json!({"changes": [{"member": member}]});
        let as_application = request("/api/v1/changes", &self.server.service_token, Some(&body));
        let header = format!("\r\ncharter-acting-for: u{customer}-0\r\n");
        String::from_utf8_lossy(&as_application).replacen("\r\n", &header, 1).into_bytes()
    }

    fn filter(&self, number: usize) -> Vec<u8> {
        let body =
            json!({"user": format!("u{}-0", self.customer(number)), "permission": READ, "type": "doc"});
        request("/api/v1/filter", &self.server.service_token, Some(&body))
    }
}

/// Returns the requests that an application sends for a new customer. The second and third are `create_customer`.
fn steps_of_customer(token: &str, number: usize, has_ceiling: bool) -> Vec<Vec<u8>> {
    let key = format!("c{number}");
    let folder = format!("folder:{key}");
    let members = format!("{key}/members");
    let users = [0, 1, 2, 3, 4].map(|user| format!("u{number}-{user}"));
    let changes = |items: &[Value], dry_run: bool| {
        request("/api/v1/changes", token, Some(&json!({"changes": items, "dry_run": dry_run})))
    };
    let role = |slug: &str| {
        let body = json!({"slug": format!("{key}/{slug}"), "scope": "object", "permissions": [READ]});
        request("/api/v1/roles", token, Some(&body))
    };
    let mut structure = vec![
        json!({"object": {"type": "folder", "external_id": key, "parent": FOLDER, "home": true}}),
        json!({"group": {"slug": members}}),
    ];
    structure.extend(
        has_ceiling.then(|| json!({"ceiling": {"slug": "only", "scope": folder, "excepts": [members]}})),
    );
    let manages = [READ, "core.group.read", "core.group.manage", "core.grant.manage"];
    let administrator = [
        json!({"member": {"group": members, "user": users[0]}}),
        json!({"grant": {"subject": format!("user:{}", users[0]), "permissions": manages, "scope": folder}}),
    ];
    let content = [
        json!({"group": {"slug": members, "members": users}}),
        json!({"group": {"slug": format!("{key}/design"), "members": [users[1], users[2]]}}),
        json!({"group": {"slug": format!("{key}/sales")}}),
        json!({"grant": {"subject": format!("group:{key}/sales"), "role": format!("{key}/reader"), "scope": folder}}),
        json!({"object": {"type": "doc", "external_id": format!("d{number}"), "parent": folder}}),
    ];
    vec![
        changes(&users.map(|user| json!({"user": {"external_id": user}})), false),
        changes(&structure, true),
        changes(&[structure.as_slice(), &administrator].concat(), false),
        role("reader"),
        role("reviewer"),
        changes(&content, false),
    ]
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let many = Application::start(world, MANY, true)?;
    report.section("Many customers");
    let seconds = many.seconds_to_create;
    report.goal(
        "creating 10,000 customers, one by one",
        "at most 300 s",
        &format!("{seconds:.0} s"),
        seconds <= 300.0,
    );
    compare_checks(report, world, &many, &Application::start(world, MANY, false)?)?;
    let few = Application::start(world, FEW, true)?;
    report.head(&["one request", "10,000 customers", "100 customers", "ratio"]);
    compare_single(report, "a filter", [&many, &few], Application::filter)?;
    compare_single(report, "a check", [&many, &few], Application::check)?;
    compare_single(report, "adding a member", [&many, &few], Application::new_member)?;
    report.paragraph("");
    Ok(())
}

fn compare_checks(
    report: &mut Report,
    world: &World<'_>,
    capped: &Application,
    plain: &Application,
) -> anyhow::Result<()> {
    let checks_of = |it: &Application| {
        Requests::repeatable(&world.folder, &(0..MANY).map(|number| it.check(number)).collect::<Vec<_>>())
    };
    let capped_checks = checks_of(capped)?;
    let plain_checks = checks_of(plain)?;
    let mut rates = Vec::new();
    let mut limits = Vec::new();
    for _ in 0..PAIRS {
        limits.push(plain_checks.load(plain.server.port(), CONNECTIONS, SECONDS)?.per_second);
        rates.push(capped_checks.load(capped.server.port(), CONNECTIONS, SECONDS)?.per_second);
    }
    let share = Spread::of_ratios(&rates, &limits);
    report.head(&["checks/s with 10,000 ceilings", "with the same folders and no ceiling", "ratio"]);
    report.row(&[Spread::of(rates).text(count), Spread::of(limits).text(count), share.text(ratio)]);
    report.paragraph("");
    report.at_least("`POST /check` with 10,000 ceilings", 0.85, "without ceilings", share);
    Ok(())
}

fn compare_single(
    report: &mut Report,
    what: &str,
    [many, few]: [&Application; 2],
    request_of: fn(&Application, usize) -> Vec<u8>,
) -> anyhow::Result<()> {
    let mut to_many = Client::connect(many.server.port())?;
    let mut to_few = Client::connect(few.server.port())?;
    let mut times = Vec::new();
    let mut limits = Vec::new();
    for number in 0..SINGLE_REQUESTS {
        limits.push(to_few.time(&request_of(few, number))?);
        times.push(to_many.time(&request_of(many, number))?);
    }
    let share = Spread::of_ratios(&times, &limits);
    report.row(&[what.to_owned(), shown(Spread::of(times)), shown(Spread::of(limits)), share.text(ratio)]);
    report.at_most(&format!("{what} with 10,000 customers"), 2.0, "with 100 customers", share);
    Ok(())
}
