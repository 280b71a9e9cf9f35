//! Scrapes the servers as Prometheus would, and lets promtool judge the shipped rules on those samples.
//!
//! The rules wait for minutes, and a fault here lasts seconds. So each scrape stands for one minute.

use super::fixture::Fixture;
use crate::escalation::alert_rules::assert_rules_pass;
use charter_tests::Caller;
use futures_util::future::join_all;
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::time::{sleep, timeout};

const RULES: &str = include_str!("../../../../packaging/charter/monitoring/server-alerts.yaml");
/// More minutes than any rule waits for a fault of a server.
const SCRAPES: usize = 7;
const SCRAPE_PAUSE: Duration = Duration::from_millis(200);
const SCRAPE_TIMEOUT: Duration = Duration::from_secs(5);

/// The value of each series.
pub(super) type Scrape = BTreeMap<String, String>;

pub(super) async fn scrape(fixture: &Fixture) -> Scrape {
    let servers = fixture.api.admins.iter().enumerate().map(|(number, admin)| scrape_server(number, admin));
    join_all(servers).await.into_iter().flatten().collect()
}

async fn scrape_server(number: usize, admin: &Caller) -> Scrape {
    let text = timeout(SCRAPE_TIMEOUT, admin.get_text("/metrics")).await.ok().and_then(Result::ok);
    let text = text.map_or("up 0".to_owned(), |text| text + "\nup 1");
    let samples = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| {
        let (series, value) = line.rsplit_once(' ')?;
        let (name, labels) = series.split_once('{').unwrap_or((series, "}"));
        RULES
            .contains(name)
            .then(|| (format!(r#"{name}{{job="charter",instance="{number}",{labels}"#), value.to_owned()))
    });
    samples.collect()
}

async fn scrape_for_a_while(fixture: &Fixture) -> Vec<Scrape> {
    let mut scrapes = Vec::new();
    for _ in 0..SCRAPES {
        sleep(SCRAPE_PAUSE).await;
        scrapes.push(scrape(fixture).await);
    }
    scrapes
}

/// The fault that is going on has to fire a critical alert.
pub(super) async fn check_paged(fixture: &Fixture) {
    judge_fault(fixture, scrape_for_a_while(fixture).await);
}

/// The same for a fault that shows only while commands are tried.
pub(super) async fn check_paged_by_refusals(fixture: &mut Fixture) -> anyhow::Result<()> {
    let mut scrapes = Vec::new();
    for _ in 0..SCRAPES {
        fixture.refusal().await?;
        scrapes.push(scrape(fixture).await);
    }
    judge_fault(fixture, scrapes);
    Ok(())
}

fn judge_fault(fixture: &Fixture, mut scrapes: Vec<Scrape>) {
    scrapes.insert(0, fixture.healthy_scrape.clone());
    assert_has_result(&scrapes, "ALERTS{alertstate='firing', severity='critical'}");
}

/// Neither the load nor a restart after which nothing is changed may fire any alert.
pub(super) async fn restart_quietly(fixture: &mut Fixture, server: usize) -> anyhow::Result<()> {
    let mut scrapes = scrape_for_a_while(fixture).await;
    fixture.load.pause().await;
    charter_test_services::signal(fixture.server(server).pid(), "TERM")?;
    scrapes.push(scrape(fixture).await);
    fixture.wait_for_exit(server).await?;
    scrapes.push(scrape(fixture).await);
    fixture.start_all().await?;
    scrapes.extend(scrape_for_a_while(fixture).await);
    assert_has_result(&scrapes, "absent_over_time(ALERTS{alertstate='firing'}[1h])");
    Ok(())
}

/// Evaluates the rules on the scrapes, and the query at the time of the last scrape.
fn assert_has_result(scrapes: &[Scrape], query: &str) {
    let names: BTreeSet<&String> = scrapes.iter().flat_map(Scrape::keys).collect();
    let series = names.into_iter().map(|name| {
        let values: Vec<_> =
            scrapes.iter().map(|scrape| scrape.get(name).map_or("stale", String::as_str)).collect();
        json!({"series": name, "values": values.join(" ")})
    });
    // If the query has no result, promtool prints the alerts that there were instead.
    let test = json!({
        "expr": format!("group({query}) or on () max_over_time(ALERTS[1h])"),
        "eval_time": format!("{}m", scrapes.len() - 1),
        "exp_samples": [{"labels": "{}", "value": 1}],
    });
    let group =
        json!({"interval": "1m", "input_series": series.collect::<Vec<_>>(), "promql_expr_test": [test]});
    assert_rules_pass("server-alerts.yaml", "1m", &[group]);
}
