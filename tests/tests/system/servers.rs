//! Several servers on one PostgreSQL database stay consistent, also when they are used at the same time.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_bus_nats::NatsConfig;
use charter_follower::{Follower, FollowerConfig, Token};
use charter_test_services::Nats;
use charter_testkit::short_or_full;
use charter_tests::{Caller, DatabaseKind, Fleet, Installation, Load, Log, PASSWORD};
use serde_json::json;
use std::time::Duration;

async fn follower(admin: &Caller, nats: &Nats) -> Follower {
    let body = json!({"name": "follower"});
    let issued = admin.post("/api/v1/user/me/tokens", &body).await.unwrap().expect(201).unwrap();
    let mut config = FollowerConfig::new(admin.url(), Token::new(issued.text("secret").unwrap()));
    config.nats = Some(NatsConfig::new(nats.url().parse().unwrap(), "end-to-end"));
    Follower::start(config).await.unwrap()
}

/// Waits until the follower has the whole log, and checks that its policy is the one that results from the log.
async fn check_follower(follower: &Follower, log: &Log) {
    let head = log.events.last().unwrap().0.offset;
    let policy = follower.wait_for_version(head, Duration::from_secs(60)).await.unwrap();
    assert_eq!(policy.version(), head);
    assert_eq!(hex(policy.digest()), log.state_digest().unwrap());
}

fn hex(bytes: [u8; 32]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn follower_stays_current_without_nats_and_afterwards() {
    let nats = Nats::start().unwrap();
    let installation = Installation::new(DatabaseKind::Postgres).unwrap().with_nats(nats.url());
    let fleet = Fleet::start(installation, 2).await.unwrap();
    let follower = follower(&fleet.admin(0).unwrap(), &nats).await;

    for (name, is_down) in [("a", false), ("b", true), ("c", false)] {
        if is_down {
            nats.kill().unwrap()
        } else if nats.pid().is_none() {
            nats.restart().unwrap()
        }
        let load = fleet.load(name);
        Load::join(load.start(8, 10)).await.unwrap();
        let log = fleet.check_consistency(&load).await.unwrap();
        check_follower(&follower, &log).await;
    }
    assert!(follower.status().stopped.is_none());
    follower.shutdown().await;
    fleet.stop_and_verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn command_repeated_on_another_server_runs_once() {
    let fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
    let a = fleet.admin(0).unwrap();
    let b = fleet.admin(1).unwrap();
    let post = |caller: &Caller, slug: &str| {
        let request =
            caller.request(reqwest::Method::POST, "/api/v1/groups").header("idempotency-key", "once");
        request.json(&json!({"slug": slug, "name": "Operations"}))
    };

    let first = a.send(post(&a, "ops")).await.unwrap().expect(201).unwrap();
    let again = b.send(post(&b, "ops")).await.unwrap().expect(201).unwrap();
    let other = b.send(post(&b, "others")).await.unwrap();

    assert_eq!((first.version, &first.body), (again.version, &again.body));
    assert_eq!((other.status, other.code()), (422, "idempotency_key_reused"));
    let log = Log::read(&b, first.version.unwrap()).await.unwrap();
    assert_eq!(Some(log.head()), first.version);
    fleet.stop_and_verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn administrators_suspending_each_other_leave_one_active() {
    let fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
    let mut ada = fleet.admin(0).unwrap();
    let body = json!({"username": "bob", "password": PASSWORD});
    ada.post("/api/v1/users", &body).await.unwrap().expect(201).unwrap();
    let body = json!({"subject": "user:bob", "role": "administrator", "scope": "global"});
    let granted = ada.post("/api/v1/grants", &body).await.unwrap().expect(201).unwrap();
    fleet
        .admin(1)
        .unwrap()
        .get_with_version_min("/api/v1/log", granted.version.unwrap())
        .await
        .unwrap()
        .expect(200)
        .unwrap();
    let mut bob = fleet.server(1).unwrap().sign_in("bob", PASSWORD).await.unwrap();

    for round in 0..short_or_full(8, 20) {
        let nothing = json!({});
        let (by_ada, by_bob) = tokio::join!(
            ada.post("/api/v1/users/bob/suspend", &nothing),
            bob.post("/api/v1/users/ada/suspend", &nothing),
        );
        let by_ada = by_ada.unwrap();
        let by_bob = by_bob.unwrap();
        let done = [by_ada.status, by_bob.status].into_iter().filter(|status| *status < 300).count();
        assert_eq!(done, 1, "round {round}: {by_ada:?} {by_bob:?}");

        let (winner, loser, number) = if by_ada.status < 300 { (&ada, "bob", 1) } else { (&bob, "ada", 0) };
        let path = format!("/api/v1/users/{loser}/reactivate");
        let back = winner.post(&path, &nothing).await.unwrap();
        assert!(back.status < 300, "{back:?}");
        // The suspended user has lost their session.
        let version = back.version.unwrap();
        let other = fleet.server(number).unwrap();
        winner
            .with_url(&other.url)
            .get_with_version_min("/api/v1/log", version)
            .await
            .unwrap()
            .expect(200)
            .unwrap();
        let again = other.sign_in(loser, PASSWORD).await.unwrap();
        if loser == "bob" { bob = again } else { ada = again }
    }
    fleet.stop_and_verify().unwrap();
}

/// Several clients accept an invitation at once. Only one succeeds, and the account has only that client's password.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn link_used_on_two_servers_at_once_works_once() {
    const CLIENTS: usize = 6;
    let mut fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
    let urls = [0, 1].map(|number| fleet.server(number).unwrap().url.clone());
    let mut used_links = Vec::new();
    for round in 0..short_or_full(4, 10) {
        let name = format!("guest{round}");
        let ada = fleet.admin(round % 2).unwrap();
        let invited = ada.post("/api/v1/invitations", &json!({"username": name})).await.unwrap();
        let link = invited.expect(201).unwrap().text("secret").unwrap().to_owned();
        let clients: Vec<_> = (0..CLIENTS)
            .map(|client| {
                let anonymous = Caller::new(&urls[client % 2], None);
                let link = link.clone();
                tokio::spawn(async move {
                    let body =
                        json!({"secret": link, "password": format!("the password of client {client}")});
                    anonymous.post("/api/v1/invitations/accept", &body).await.unwrap()
                })
            })
            .collect();
        let mut winners = Vec::new();
        for (client, response) in clients.into_iter().enumerate() {
            let response = response.await.unwrap();
            match response.status {
                201 => winners.push((client, response.version.unwrap())),
                _ => assert_eq!((response.status, response.code()), (401, "invalid_link"), "round {round}"),
            }
        }
        let [(winner, version)] = winners[..] else { panic!("round {round}: {winners:?} succeeded") };
        // Only the winner's password signs in, at either server.
        for number in 0..2 {
            let server = fleet.server(number).unwrap();
            let log =
                fleet.admin(number).unwrap().get_with_version_min("/api/v1/log", version).await.unwrap();
            log.expect(200).unwrap();
            for client in [winner, (winner + 1) % CLIENTS] {
                let signed = server.sign_in(&name, &format!("the password of client {client}")).await;
                assert_eq!(signed.is_ok(), client == winner, "round {round}");
            }
        }
        used_links.push(link);
    }
    // After a kill and a restart, the server still refuses the used links.
    fleet.kill(1).unwrap();
    fleet.restart(1).await.unwrap();
    for link in used_links {
        let anonymous = Caller::new(&fleet.server(1).unwrap().url, None);
        let body = json!({"secret": link, "password": PASSWORD});
        let response = anonymous.post("/api/v1/invitations/accept", &body).await.unwrap();
        assert_eq!((response.status, response.code()), (401, "invalid_link"));
    }
    fleet.stop_and_verify().unwrap();
}
