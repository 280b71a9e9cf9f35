//! Measures `POST /comparisons` where Charter already has all that the application states.

use super::{
    application::{FOLDER, ITEMS_PER_REQUEST, send_items, start_server},
    client::{Client, request},
    mirror,
};
use crate::{
    measure::{Spread, once, ratio, shown},
    report::Report,
    world::World,
};
use anyhow::ensure;
use serde_json::{Value, json};

/// Everything that a container should hold.
pub(super) struct Statement<'a> {
    pub(super) container: &'a str,
    pub(super) kinds: &'a [&'a str],
    pub(super) items: &'a [Value],
    pub(super) is_dry_run: bool,
}

impl Statement<'_> {
    /// Returns the nanoseconds of the whole comparison, from its begin to its end. Fails at any difference.
    pub(super) fn time(&self, client: &mut Client, token: &str) -> anyhow::Result<f64> {
        let (compared, nanos) = once(|| self.compare(client, token));
        compared.map(|()| nanos)
    }

    fn compare(&self, client: &mut Client, token: &str) -> anyhow::Result<()> {
        let mut ask = |body: Value| -> anyhow::Result<Value> {
            let response = client.ask(&request("/api/v1/comparisons", token, Some(&body)))?;
            ensure!(response["differences"] == json!([]), "{} differs: {response}", self.container);
            Ok(response)
        };
        let types = ["doc", "folder"];
        let mut response = ask(
            json!({"container": self.container, "types": types, "kinds": self.kinds, "dry_run": self.is_dry_run}),
        )?;
        let mut receipts = Vec::new();
        for page in self.items.chunks(ITEMS_PER_REQUEST) {
            response = ask(json!({"cursor": response["cursor"], "changes": page}))?;
            receipts.push(response["receipt"].take());
        }
        while !response["cursor"].is_null() {
            response = ask(json!({"cursor": response["cursor"], "receipts": receipts}))?;
        }
        Ok(())
    }
}

/// Compares the items of the part `mirror`, in turns with sending them to `POST /changes` again.
pub(super) fn run_beside_mirroring(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = start_server(world)?;
    let items = mirror::items();
    send_items(&server, &items, "created")?;
    server.wait_for_tables()?;
    server.wait_until_idle()?;
    report.head(&["100,000 unchanged objects", "time", "mirroring them again", "ratio"]);
    for (what, is_dry_run) in [("a comparison as a dry run", true), ("a comparison that would repair", false)]
    {
        let statement = Statement { container: FOLDER, kinds: &["user"], items: &items, is_dry_run };
        let mut times = Vec::new();
        let mut limits = Vec::new();
        for _ in 0..world.options.repeats {
            let (mirrored, nanos) = once(|| send_items(&server, &items, "unchanged"));
            mirrored?;
            limits.push(nanos);
            times.push(statement.time(&mut Client::connect(server.port())?, &server.service_token)?);
        }
        let share = Spread::of_ratios(&times, &limits);
        report.row(&[
            what.to_owned(),
            shown(Spread::of(times)),
            shown(Spread::of(limits)),
            share.text(ratio),
        ]);
        report.at_most(&format!("100,000 unchanged objects: {what}"), 1.0, "mirroring them again", share);
    }
    report.paragraph("");
    Ok(())
}
