//! Measures the feed of the changes of access: its delays, one very large change, and what consumers cost checks.

use super::{
    checks::{CONNECTIONS, QUESTIONS, single},
    client::{Client, request, request_by},
    load::Requests,
    server::{RAISED_RATE_LIMITS, Server},
};
use crate::{
    facts::Facts,
    measure::{Spread, count, ratio, shown, time},
    report::Report,
    world::World,
};
use anyhow::{Context, Result, anyhow, ensure};
use charter_control::{Clock, SystemClock, access_feed::CONSUMERS_MAX};
use charter_testkit::workload::RbacW;
use serde_json::{Value, json};
use std::{
    io::{Read, Write},
    net::{Ipv4Addr, TcpStream},
    sync::atomic::{AtomicBool, Ordering},
    thread::{self, ScopedJoinHandle},
    time::{Duration, Instant},
};

/// The large grant gives so many users access to as many objects.
const USERS: usize = 1_000;
const CONSUMERS: usize = 50;
const COMMAND_EVERY: Duration = Duration::from_millis(20);
const REVOCATIONS: usize = 200;
const EXPIRIES: usize = 5;
const LOAD_SECONDS: f64 = 2.0;

struct Site {
    server: Server,
    permission: String,
    /// The ids of some of the workload's lowest folders.
    folders: Vec<String>,
}

struct Consumer<'a> {
    site: &'a Site,
    client: Client,
    path: String,
    cursor: String,
}

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> Result<()> {
    report.section(&format!("The feed of the changes of access at {}", world.name));
    let rbac = RbacW::new(world.size, world.options.seed);
    let lowest = (0..rbac.folder_count()).rev().take(CONSUMERS);
    let site = Site {
        server: Server::start(world, &RAISED_RATE_LIMITS)?,
        permission: rbac.keys()[0].to_string(),
        folders: lowest.map(|number| RbacW::object_id(number).to_string()).collect(),
    };
    site.create_crowd()?;
    site.server.wait_for_tables()?;
    site.server.wait_until_idle()?;
    report.head(&["what", "measured"]);
    revocations(report, &site)?;
    expiries(report, &site)?;
    checks_beside_consumers(report, world, &rbac, &site)?;
    large_grant(report, &site)?;
    refusal(report, &site)?;
    report.paragraph("");
    Ok(())
}

fn revocations(report: &mut Report, site: &Site) -> Result<()> {
    let folder = &site.folders[0];
    let mut consumer = site.follow(folder)?;
    let mut delays = Vec::new();
    for _ in 0..REVOCATIONS {
        let grant = site.issue(&site.grant("user:reader-0", folder))?;
        let rows = consumer.whole_change()?;
        let delay = thread::scope(|scope| {
            let revoking = scope.spawn(|| {
                thread::sleep(COMMAND_EVERY);
                let sent = Instant::now();
                site.revoke(&grant).map(|()| sent)
            });
            ensure!(consumer.whole_change()? == rows, "a revocation has other rows than its grant");
            let arrived = Instant::now();
            Ok(arrived - joined(revoking)?)
        })?;
        delays.push(delay.as_nanos() as f64);
    }
    delays.sort_by(f64::total_cmp);
    let p99 = delays[REVOCATIONS * 99 / 100];
    let what = "a revocation reaches a waiting consumer";
    report.row(&[what.to_owned(), shown(Spread::of(delays))]);
    report.goal(what, "p99 ≤ 250 ms", &time(p99), p99 <= 250e6);
    Ok(())
}

fn expiries(report: &mut Report, site: &Site) -> Result<()> {
    let mut consumer = site.follow(&site.folders[0])?;
    let mut delays = Vec::new();
    for _ in 0..EXPIRIES {
        let end = SystemClock.now().saturating_add_micros(700_000);
        let mut grant = site.grant("user:reader-1", &site.folders[0]);
        grant["expires_at"] = json!(end);
        site.issue(&grant)?;
        let gained = consumer.whole_change()?;
        ensure!(consumer.whole_change()? == gained, "an expiry has other rows than its grant");
        delays.push((SystemClock.now().as_micros() - end.as_micros()) as f64 * 1e3);
    }
    let delays = Spread::of(delays);
    let what = "an expiry reaches a waiting consumer";
    report.row(&[what.to_owned(), shown(delays)]);
    report.goal(what, "≤ 2 s", &time(delays.max), delays.max <= 2e9);
    Ok(())
}

fn checks_beside_consumers(report: &mut Report, world: &World<'_>, rbac: &RbacW, site: &Site) -> Result<()> {
    let workload = world.workload();
    let questions = workload.questions(&Facts::of(workload.events())?, world.options.seed, QUESTIONS)?;
    let checks: Vec<_> = questions.iter().map(|it| single(rbac, &site.server.service_token, it)).collect();
    let checks = Requests::repeatable(&world.folder, &checks)?;
    let mut alone = Vec::new();
    let mut beside = Vec::new();
    for _ in 0..world.options.repeats {
        alone.push(rate_of_checks(site, &checks, &[])?);
        beside.push(rate_of_checks(site, &checks, &site.folders)?);
    }
    let share = Spread::of_ratios(&beside, &alone);
    let what = format!("checks beside {} consumers, at 50 commands a second", site.folders.len());
    let rates =
        format!("{} a second, {} × without consumers", Spread::of(beside).text(count), share.text(ratio));
    report.row(&[what.clone(), rates]);
    report.at_least(&what, 0.75, "without consumers", share);
    Ok(())
}

/// Returns the checks a second while commands change one folder after the other, with a consumer of each given folder.
fn rate_of_checks(site: &Site, checks: &Requests, followed: &[String]) -> Result<f64> {
    let is_over = &AtomicBool::new(false);
    let consumers = followed.iter().map(|folder| site.follow(folder)).collect::<Result<Vec<_>>>()?;
    thread::scope(|scope| {
        let consuming: Vec<_> =
            consumers.into_iter().map(|consumer| scope.spawn(move || consumer.count_rows(is_over))).collect();
        let changing = scope.spawn(|| site.change_folders(is_over));
        let measured = checks.load(site.server.port(), CONNECTIONS, LOAD_SECONDS);
        is_over.store(true, Ordering::Relaxed);
        joined(changing)?;
        let rows = consuming.into_iter().map(joined).sum::<Result<usize>>()?;
        ensure!(followed.is_empty() || rows > 0, "the consumers got no rows");
        Ok(measured?.per_second)
    })
}

fn large_grant(report: &mut Report, site: &Site) -> Result<()> {
    let mut consumer = site.follow("crowded")?;
    let bytes_before = site.server.resident_bytes()?;
    let mut bytes_most = bytes_before;
    let started = Instant::now();
    site.issue(&site.grant("group:crowd", "crowded"))?;
    let rows = thread::scope(|scope| {
        let reading = scope.spawn(|| consumer.whole_change());
        while !reading.is_finished() {
            bytes_most = bytes_most.max(site.server.resident_bytes()?);
            thread::sleep(Duration::from_millis(5));
        }
        joined(reading)
    })?;
    ensure!(rows == USERS * USERS, "the large grant has {rows} rows");
    let megabytes = (bytes_most - bytes_before) / 1e6;
    let what = "one grant that changes a million pairs is delivered whole";
    let measured = format!("{megabytes:.0} MB more, in {}", time(started.elapsed().as_nanos() as f64));
    report.goal(what, "≤ 100 MB more memory", &measured, megabytes <= 100.0);
    report.row(&[what.to_owned(), measured]);
    Ok(())
}

fn refusal(report: &mut Report, site: &Site) -> Result<()> {
    let waiting_request = site.follow("crowded")?.request(5);
    let send = || {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, site.server.port()))?;
        stream.write_all(&waiting_request).map(|()| stream)
    };
    let _waiting = (0..=CONSUMERS_MAX / 2).map(|_| send()).collect::<std::io::Result<Vec<_>>>()?;
    thread::sleep(Duration::from_secs(1));
    let started = Instant::now();
    let mut status = [0; 12];
    send()?.read_exact(&mut status)?;
    let nanos = started.elapsed().as_nanos() as f64;
    ensure!(&status == b"HTTP/1.1 503", "a consumer beyond the limit was not refused");
    let what = "a consumer beyond the limit is refused";
    report.row(&[what.to_owned(), time(nanos)]);
    report.goal(what, "≤ 50 ms", &time(nanos), nanos <= 50e6);
    Ok(())
}

fn joined<T>(thread: ScopedJoinHandle<'_, Result<T>>) -> Result<T> {
    thread.join().map_err(|_| anyhow!("a thread panicked"))?
}

impl Site {
    /// Creates the group `crowd` with its users, and as many folders: `crowded` and the folders in it.
    fn create_crowd(&self) -> Result<()> {
        let mut items = vec![
            json!({"group": {"slug": "crowd"}}),
            json!({"object": {"type": "folder", "external_id": "crowded"}}),
        ];
        for number in 0..USERS {
            let name = format!("reader-{number}");
            self.server.ask("/api/v1/users", Some(&json!({"username": name})))?;
            items.push(json!({"member": {"group": "crowd", "user": name}}));
        }
        for number in 1..USERS {
            let key = format!("inner-{number}");
            items.push(json!({"object": {"type": "folder", "external_id": key, "parent": "folder:crowded"}}));
        }
        for part in items.chunks(500) {
            self.server.ask("/api/v1/changes", Some(&json!({"changes": part})))?;
        }
        Ok(())
    }

    fn grant(&self, subject: &str, folder: &str) -> Value {
        json!({"subject": subject, "permissions": [self.permission], "scope": format!("folder:{folder}")})
    }

    /// Returns the id of the grant.
    fn issue(&self, grant: &Value) -> Result<String> {
        let issued = self.server.ask("/api/v1/grants", Some(grant))?;
        Ok(issued["id"].as_str().context("a grant has an id")?.to_owned())
    }

    fn revoke(&self, grant: &str) -> Result<()> {
        let path = format!("/api/v1/grants/{grant}");
        let revocation = request_by("DELETE", &path, &self.server.administrator_token, None);
        Client::connect(self.server.port())?.ask(&revocation).map(drop)
    }

    /// Issues and revokes a grant on each folder in turn, and fails if the commands fall behind their schedule.
    fn change_folders(&self, is_over: &AtomicBool) -> Result<()> {
        let mut due = Instant::now();
        let mut wait_for_turn = || {
            due += COMMAND_EVERY;
            thread::sleep(due.saturating_duration_since(Instant::now()));
        };
        for folder in self.folders.iter().cycle().take_while(|_| !is_over.load(Ordering::Relaxed)) {
            let grant = self.issue(&self.grant("user:reader-2", folder))?;
            wait_for_turn();
            self.revoke(&grant)?;
            wait_for_turn();
        }
        ensure!(due.elapsed() < Duration::from_millis(500), "the server did not take 50 commands a second");
        Ok(())
    }

    fn follow(&self, folder: &str) -> Result<Consumer<'_>> {
        let path = format!("/api/v1/access-changes?permission={}&folder={folder}", self.permission);
        let cursor = cursor_of(&self.server.ask(&format!("{path}&start=now"), None)?)?;
        Ok(Consumer { site: self, client: Client::connect(self.server.port())?, path, cursor })
    }
}

impl Consumer<'_> {
    fn request(&self, wait_seconds: u32) -> Vec<u8> {
        let path = format!("{}&wait={wait_seconds}&cursor={}", self.path, self.cursor);
        request(&path, &self.site.server.administrator_token, None)
    }

    fn next_changes(&mut self) -> Result<Vec<Value>> {
        let asked = self.request(3);
        let mut page = self.client.ask(&asked)?;
        self.cursor = cursor_of(&page)?;
        page["changes"].as_array_mut().map(std::mem::take).context("a page has changes")
    }

    /// Waits for the next change, and returns the number of its rows.
    fn whole_change(&mut self) -> Result<usize> {
        let mut rows = 0;
        loop {
            let changes = self.next_changes()?;
            let part = changes.first().context("no change arrived")?;
            self.cursor = cursor_of(part)?;
            rows += rows_of(part);
            if part["continues"] == false {
                return Ok(rows);
            }
        }
    }

    fn count_rows(mut self, is_over: &AtomicBool) -> Result<usize> {
        let mut rows = 0;
        while !is_over.load(Ordering::Relaxed) {
            rows += self.next_changes()?.iter().map(rows_of).sum::<usize>();
        }
        Ok(rows)
    }
}

fn cursor_of(page_or_change: &Value) -> Result<String> {
    Ok(page_or_change["cursor"].as_str().context("the cursor is missing")?.to_owned())
}

fn rows_of(change: &Value) -> usize {
    ["gained", "lost"].into_iter().filter_map(|side| change[side].as_array()).map(Vec::len).sum()
}
