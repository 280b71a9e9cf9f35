//! Measures an application whose customers each have a folder, a group, and a ceiling that shuts all others out.

use super::{
    application::{FOLDER, READ, send_items, start_server},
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

const MANY: usize = 10_000;
const FEW: usize = 100;
const PAIRS: usize = 9;
const SECONDS: f64 = 1.5;
const SINGLE_REQUESTS: usize = 200;

/// A server with some customers.
struct Application {
    server: Server,
    customers: usize,
}

impl Application {
    fn start(world: &World<'_>, customers: usize, has_ceilings: bool) -> anyhow::Result<Self> {
        let server = start_server(world)?;
        let all = (0..customers).flat_map(items_of_customer);
        let items: Vec<Value> = all.filter(|item| has_ceilings || item.get("ceiling").is_none()).collect();
        send_items(&server, &items, "created")?;
        server.wait_for_tables()?;
        server.wait_until_idle()?;
        let application = Self { server, customers };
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

    fn filter(&self, number: usize) -> Vec<u8> {
        let body =
            json!({"user": format!("u{}-0", self.customer(number)), "permission": READ, "type": "doc"});
        request("/api/v1/filter", &self.server.service_token, Some(&body))
    }
}

fn items_of_customer(number: usize) -> Vec<Value> {
    let key = format!("c{number}");
    let folder = format!("folder:{key}");
    let user = format!("u{number}-0");
    vec![
        json!({"user": {"external_id": user}}),
        json!({"object": {"type": "folder", "external_id": key, "parent": FOLDER}}),
        json!({"object": {"type": "doc", "external_id": format!("d{number}"), "parent": folder}}),
        json!({"group": {"slug": key, "members": [user]}}),
        json!({"grant": {"subject": format!("group:{key}"), "permissions": [READ], "scope": folder}}),
        json!({"ceiling": {"slug": "only", "scope": folder, "excepts": [key]}}),
    ]
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let many = Application::start(world, MANY, true)?;
    report.section("Many customers");
    compare_checks(report, world, &many, &Application::start(world, MANY, false)?)?;
    let few = Application::start(world, FEW, true)?;
    report.head(&["one request", "10,000 customers", "100 customers", "ratio"]);
    compare_single(report, "a filter", [&many, &few], Application::filter)?;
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
