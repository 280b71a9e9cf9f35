//! A cluster and a Charter server, installed as the manual says. alice may escalate, and bob may not.

use super::site::Site;
pub(super) use super::site::{AS_CLUSTER_ADMIN, TIMEOUT_SECONDS};
use charter_test_services::free_port;
use charter_tests::{Caller, DatabaseKind, Installation, PASSWORD, Server};
use serde_json::json;
use std::{
    ops::{Deref, DerefMut},
    time::{Duration, Instant},
};

pub(super) const LEASE: Duration = Duration::from_secs(10);
pub(super) const SETTINGS: &str = "cluster: prod\nduring_outages: end_access\nlease: 10s\n\
    cluster_roles: [cluster-admin]\nnamespaces: {payments: [edit, admin]}\n";
/// The role and the scope of both escalations.
pub(super) const TARGETS: [(&str, &str); 2] =
    [("kubernetes-edit", "namespace:prod/payments"), ("kubernetes-cluster-admin", "cluster:prod")];

pub(super) struct Fixture {
    site: Site,
    pub(super) server: Option<Server>,
    pub(super) admin: Caller,
    pub(super) alice: Caller,
    installation: Installation,
    port: u16,
}

impl Fixture {
    pub(super) async fn start() -> Self {
        Self::start_with(SETTINGS).await
    }

    pub(super) async fn start_with(settings: &str) -> Self {
        let mut fixture = Self::install(settings, Installation::new(DatabaseKind::Sqlite).unwrap()).await;
        fixture.start_connector(&[]);
        fixture
    }

    pub(super) async fn install(settings: &str, installation: Installation) -> Self {
        let mut site = Site::start();
        let port = free_port().unwrap();
        let server = Server::start_nth(&installation, 0, port).await.unwrap();
        let admin = server.set_up().await.unwrap();
        let user = async |name: &str| {
            let body = json!({"username": name, "password": PASSWORD});
            admin.post("/api/v1/users", &body).await.unwrap().expect(201).unwrap();
            server.sign_in(name, PASSWORD).await.unwrap()
        };
        let alice = user("alice").await;
        let bob = user("bob").await;
        site.charter_url = Some(admin.url().to_owned());
        for (name, caller) in [("admin", &admin), ("alice", &alice), ("bob", &bob)] {
            site.write(&format!("{name}.token"), caller.secret().unwrap());
        }
        let fixture = Self { site, server: Some(server), admin, alice, installation, port };
        fixture.apply(settings);
        fixture.ok(
            "admin",
            "charter-kubernetes register; charter-kubernetes kubeconfig > connector.kubeconfig
             charter account token create connector --for kubernetes-prod -q > connector.token",
        );
        for (role, scope) in TARGETS {
            fixture.ok(
                "admin",
                &format!(
                    "charter request eligibility give user:alice --self-service --role {role} --on {scope} --extensions 3"
                ),
            );
        }
        fixture
    }

    pub(super) async fn start_server(&mut self) {
        self.server = Some(Server::start_nth(&self.installation, 0, self.port).await.unwrap());
    }

    /// Escalates alice in the namespace and cluster-wide. Returns the ids, and when the first one ends.
    pub(super) async fn request(&self, seconds: u64) -> (Vec<String>, Instant) {
        let mut ids = Vec::new();
        let end = Instant::now() + Duration::from_secs(seconds);
        for (role, scope) in TARGETS {
            let body = json!({"role": role, "scope": scope, "seconds": seconds, "reason": "INC-42"});
            let response = self.alice.post("/api/v1/escalations", &body).await.unwrap().expect(201).unwrap();
            ids.push(response.text("id").unwrap().to_owned());
        }
        (ids, end)
    }

    /// Does the same, and waits until alice has access.
    pub(super) async fn escalate(&self, seconds: u64) -> (Vec<String>, Instant) {
        let requested = self.request(seconds).await;
        self.wait_for_access().await;
        requested
    }

    pub(super) async fn extend(&self, ids: &[String], seconds: u64) -> Vec<String> {
        let mut extensions = Vec::new();
        for id in ids {
            let body = json!({"extends": id, "seconds": seconds, "reason": "not done"});
            let response = self.alice.post("/api/v1/escalations", &body).await.unwrap().expect(201).unwrap();
            extensions.push(response.text("id").unwrap().to_owned());
        }
        extensions
    }

    pub(super) async fn revoke(&self, ids: &[String]) -> Instant {
        for id in ids {
            let path = format!("/api/v1/escalations/{id}/revoke");
            self.admin.post(&path, &json!({"reason": "enough"})).await.unwrap().expect(200).unwrap();
        }
        Instant::now()
    }
}

impl Deref for Fixture {
    type Target = Site;

    fn deref(&self) -> &Site {
        &self.site
    }
}

impl DerefMut for Fixture {
    fn deref_mut(&mut self) -> &mut Site {
        &mut self.site
    }
}
