//! Measures an application whose customers each have a home with 5 users, 3 groups and 2 roles, and a ceiling that
//! shuts all others out. The servers have the default limits.

use super::{
    application::{READ, send_items, start_server},
    checks::CONNECTIONS,
    client::{Client, request},
    comparisons::{self, Statement},
    customer_items::{ADMINISTRATOR_ROLE, Customer},
    load::Requests,
    server::Server,
};
use crate::{
    measure::{Spread, count, ratio, shown},
    report::Report,
    world::World,
};
use anyhow::ensure;
use serde_json::json;
use std::{collections::BTreeSet, time::Instant};

const MANY: usize = 10_000;
const FEW: usize = 100;
const PAIRS: usize = 9;
const SECONDS: f64 = 1.5;
const SINGLE_REQUESTS: usize = 200;
const SHARES_WITH_ALL_USERS: usize = 20_000;

/// Sends what one row measures for a number, and returns its nanoseconds.
type Measurement = fn(&Application, &mut Client, usize) -> anyhow::Result<f64>;

/// A server with some customers.
struct Application {
    server: Server,
    customers: usize,
    seconds_to_create: f64,
}

impl Application {
    fn start(world: &World<'_>, customers: usize, has_ceilings: bool) -> anyhow::Result<Self> {
        let server = start_server(world)?;
        let manages = [READ, "core.group.read", "core.group.manage", "core.grant.manage"];
        send_items(
            &server,
            &[json!({"role": {"slug": ADMINISTRATOR_ROLE, "permissions": manages}})],
            "created",
        )?;
        let mut client = Client::connect(server.port())?;
        let started = Instant::now();
        for number in 0..customers {
            for items in Customer::new(number).steps(has_ceilings) {
                client.ask(&request(
                    "/api/v1/changes",
                    &server.service_token,
                    Some(&json!({"changes": items})),
                ))?;
            }
        }
        let seconds_to_create = started.elapsed().as_secs_f64();
        server.wait_for_tables()?;
        server.wait_until_idle()?;
        let application = Self { server, customers, seconds_to_create };
        let mut client = Client::connect(application.server.port())?;
        let reason = if has_ceilings { "ceiling" } else { "not_set" };
        ensure!(
            client.ask(&application.check(0))?["reason_code"] == reason,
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

    /// Takes back what [`Self::new_member`] has added, so that each customer is as their statement says.
    fn remove_new_members(&self) -> anyhow::Result<()> {
        let customers: BTreeSet<usize> = (0..SINGLE_REQUESTS).map(|number| self.customer(number)).collect();
        let emptied = |customer| json!({"group": {"slug": format!("c{customer}/sales"), "members": []}});
        send_items(&self.server, &customers.into_iter().map(emptied).collect::<Vec<_>>(), "changed")?;
        self.server.wait_for_tables()?;
        self.server.wait_until_idle()
    }

    /// Adds a further customer, who shares many documents with all users of the application.
    fn add_sharing_customer(&self) -> anyhow::Result<()> {
        let customer = Customer::new(self.customers);
        let mut items = [customer.accounts(), vec![customer.creation()]].concat();
        for number in 0..SHARES_WITH_ALL_USERS {
            let key = format!("shared-{number}");
            items.push(json!({"object": {"type": "doc", "external_id": key, "parent": customer.folder}}));
            items.push(json!({"grant": {"subject": "group:@users", "permissions": [READ], "scope": format!("doc:{key}")}}));
        }
        send_items(&self.server, &items, "created")?;
        self.server.wait_for_tables()?;
        self.server.wait_until_idle()
    }

    fn filter(&self, number: usize, is_within_customer: bool) -> Vec<u8> {
        let customer = Customer::new(self.customer(number));
        let within = is_within_customer.then_some(&customer.folder);
        let body = json!({"user": customer.users[0], "permission": READ, "type": "doc", "within": within});
        request("/api/v1/filter", &self.server.service_token, Some(&body))
    }

    fn time_comparison(&self, client: &mut Client, number: usize) -> anyhow::Result<f64> {
        let customer = Customer::new(self.customer(number));
        let statement = Statement {
            container: &customer.folder,
            kinds: &["group", "member", "role", "grant", "ceiling"],
            items: &customer.statement(),
            is_dry_run: false,
        };
        statement.time(client, &self.server.service_token)
    }
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section("Many customers");
    comparisons::run_beside_mirroring(report, world)?;
    let many = Application::start(world, MANY, true)?;
    let seconds = many.seconds_to_create;
    report.goal(
        "creating 10,000 customers, one by one",
        "at most 300 s",
        &format!("{seconds:.0} s"),
        seconds <= 300.0,
    );
    compare_checks(report, world, &many, &Application::start(world, MANY, false)?)?;
    let few = Application::start(world, FEW, true)?;

    let sides = Sides { many: &many, few: &few, name: "10,000 customers" };
    sides.head(report);
    sides.require(report, "a check", |it, client, number| client.time(&it.check(number)))?;
    sides.require(report, "adding a member", |it, client, number| client.time(&it.new_member(number)))?;
    many.remove_new_members()?;
    few.remove_new_members()?;
    sides.require(report, "a filter without `within`", filter_everywhere)?;
    sides.require(report, "a filter within the customer", filter_within)?;
    sides.require(report, "comparing the customer", Application::time_comparison)?;
    report.paragraph("");

    many.add_sharing_customer()?;
    let sides = Sides { name: "10,000 customers and another's 20,000 shares with all users", ..sides };
    sides.head(report);
    sides.require(report, "a filter without `within`", filter_everywhere)?;
    sides.require(report, "a filter within the customer", filter_within)?;
    sides.require(report, "comparing the customer", Application::time_comparison)?;
    report.paragraph("");
    Ok(())
}

fn filter_everywhere(application: &Application, client: &mut Client, number: usize) -> anyhow::Result<f64> {
    client.time(&application.filter(number, false))
}

fn filter_within(application: &Application, client: &mut Client, number: usize) -> anyhow::Result<f64> {
    client.time(&application.filter(number, true))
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

/// The two servers that get a customer's requests in turns.
struct Sides<'a> {
    many: &'a Application,
    few: &'a Application,
    /// What the server with many customers has.
    name: &'a str,
}

impl Sides<'_> {
    fn head(&self, report: &mut Report) {
        report.head(&["for one customer", self.name, "100 customers", "ratio"]);
    }

    /// Adds a row, and the goal that many customers at most double the time.
    fn require(&self, report: &mut Report, what: &str, measurement: Measurement) -> anyhow::Result<()> {
        let share = self.measure(report, what, measurement)?;
        report.at_most(&format!("{what} with {}", self.name), 2.0, "with 100 customers", share);
        Ok(())
    }

    /// Adds a row with both times and their ratio, and returns the ratio.
    fn measure(&self, report: &mut Report, what: &str, measurement: Measurement) -> anyhow::Result<Spread> {
        let mut to_many = Client::connect(self.many.server.port())?;
        let mut to_few = Client::connect(self.few.server.port())?;
        let mut times = Vec::new();
        let mut limits = Vec::new();
        for number in 0..SINGLE_REQUESTS {
            limits.push(measurement(self.few, &mut to_few, number)?);
            times.push(measurement(self.many, &mut to_many, number)?);
        }
        let share = Spread::of_ratios(&times, &limits);
        report.row(&[
            what.to_owned(),
            shown(Spread::of(times)),
            shown(Spread::of(limits)),
            share.text(ratio),
        ]);
        Ok(share)
    }
}
