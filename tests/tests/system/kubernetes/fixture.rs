//! A cluster and a Charter server, installed as the manual says. alice may escalate, and bob may not.

use charter_test_services::{Kubernetes, free_port, path_with_tools};
use charter_tests::{Background, Caller, DatabaseKind, Installation, PASSWORD, Server, binary, eventually};
use serde_json::{Value, json};
use std::{
    fs,
    process::Command,
    time::{Duration, Instant},
};

pub(super) const LEASE: Duration = Duration::from_secs(10);
/// How long a test waits for what has to happen by itself.
pub(super) const TIMEOUT_SECONDS: u64 = 45;
pub(super) const AS_CLUSTER_ADMIN: &str = "system:serviceaccount:kube-escalate-roles:cluster-admin";
pub(super) const SETTINGS: &str =
    "cluster: prod\nlease: 10s\ncluster_roles: [cluster-admin]\nnamespaces: {payments: [edit, admin]}\n";
/// The role and the scope of both escalations.
pub(super) const TARGETS: [(&str, &str); 2] =
    [("kubernetes-edit", "namespace:prod/payments"), ("kubernetes-cluster-admin", "cluster:prod")];

pub(super) struct Fixture {
    pub(super) connector: Option<Background>,
    pub(super) server: Option<Server>,
    pub(super) admin: Caller,
    pub(super) alice: Caller,
    pub(super) bob: Caller,
    pub(super) cluster: Kubernetes,
    installation: Installation,
    port: u16,
    metrics_port: u16,
    api: String,
    as_alice: reqwest::Client,
}

impl Fixture {
    pub(super) async fn start() -> Self {
        let mut fixture = Self::install(SETTINGS, Installation::new(DatabaseKind::Sqlite).unwrap()).await;
        fixture.start_connector(&[]);
        fixture
    }

    pub(super) async fn install(settings: &str, installation: Installation) -> Self {
        let cluster = Kubernetes::start().unwrap();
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
        let read = |name: &str| fs::read_to_string(cluster.folder().join(name)).unwrap();
        let api = read("admin.kubeconfig").split('"').nth(1).unwrap().to_owned();
        let identity = reqwest::Identity::from_pem((read("alice.crt") + &read("alice.key")).as_bytes());
        let as_alice = reqwest::Client::builder()
            .tls_certs_only([reqwest::Certificate::from_pem(read("ca.crt").as_bytes()).unwrap()])
            .identity(identity.unwrap());
        let as_alice = as_alice.no_proxy().build().unwrap();
        let metrics_port = free_port().unwrap();
        let server = Some(server);
        let fixture = Self {
            connector: None,
            server,
            admin,
            alice,
            bob,
            cluster,
            installation,
            port,
            metrics_port,
            api,
            as_alice,
        };
        fixture.write("prod.yaml", settings);
        fixture.ok(
            "admin",
            "kubectl create namespace payments; charter-kubernetes manifests prod.yaml | kubectl apply -f -
             charter-kubernetes register; charter-kubernetes kubeconfig > connector.kubeconfig
             charter token create connector --for kubernetes-prod -q > connector.token",
        );
        for (role, scope) in TARGETS {
            fixture.ok(
                "admin",
                &format!("charter eligibility give user:alice --role {role} --on {scope} --extensions 3"),
            );
        }
        fixture
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.cluster.folder().join(name), text).unwrap();
    }

    /// Prepares a script, with the kubeconfig and the Charter sign-in of a user.
    pub(super) fn shell(&self, user: &str, script: &str) -> Command {
        let mut path = binary().unwrap().parent().unwrap().as_os_str().to_owned();
        path.extend([":".as_ref(), path_with_tools().as_os_str()]);
        let mut command = Command::new("bash");
        command.args(["-euo", "pipefail", "-c", script]).current_dir(self.cluster.folder()).env_clear();
        command
            .env("PATH", path)
            .env("HOME", self.cluster.folder())
            .env("KUBECONFIG", self.cluster.kubeconfig(user));
        command.env("CHARTER_SERVER", self.admin.url());
        match user {
            "admin" => command.env("CHARTER_TOKEN", self.admin.secret().unwrap()),
            "alice" => command.env("CHARTER_TOKEN", self.alice.secret().unwrap()),
            "bob" => command.env("CHARTER_TOKEN", self.bob.secret().unwrap()),
            _ => command.env("CHARTER_TOKEN_FILE", "connector.token"),
        };
        command
    }

    /// Runs a script, and returns whether it succeeded, and all that it printed.
    pub(super) fn run(&self, user: &str, script: &str) -> (bool, String) {
        let output = self.shell(user, &format!("exec 2>&1\n{script}")).output().unwrap();
        (output.status.success(), String::from_utf8(output.stdout).unwrap())
    }

    #[track_caller]
    pub(super) fn ok(&self, user: &str, script: &str) -> String {
        let (is_ok, output) = self.run(user, script);
        assert!(is_ok, "{script}\n{output}");
        output
    }

    #[track_caller]
    pub(super) fn refused(&self, user: &str, script: &str, cause: &str) {
        let (is_ok, output) = self.run(user, script);
        assert!(!is_ok && output.contains(cause), "{script}\n{output}");
    }

    /// The log of the connector becomes part of the test's output.
    pub(super) fn start_connector(&mut self, variables: &[(&str, String)]) {
        let script = format!("exec charter-kubernetes run --metrics-listen 127.0.0.1:{}", self.metrics_port);
        let mut command = self.shell("connector", &script);
        self.connector = Some(Background(command.envs(variables.iter().cloned()).spawn().unwrap()));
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

    pub(super) async fn revoke(&self, ids: &[String]) -> Instant {
        for id in ids {
            let path = format!("/api/v1/escalations/{id}/revoke");
            self.admin.post(&path, &json!({"reason": "enough"})).await.unwrap().expect(200).unwrap();
        }
        Instant::now()
    }

    /// Whether the API server answers a request of alice.
    pub(super) async fn may_get(&self, path: &str, impersonated: Option<&str>) -> bool {
        let mut request = self.as_alice.get(format!("{}{path}", self.api));
        if let Some(user) = impersonated {
            request = request.header("Impersonate-User", user);
        }
        let status = request.send().await.unwrap().status().as_u16();
        assert!([200, 403, 500].contains(&status), "{path}: {status}");
        status == 200
    }

    /// Whether alice has access in the namespace, and cluster-wide.
    pub(super) async fn access(&self) -> [bool; 2] {
        let in_namespace = self.may_get("/api/v1/namespaces/payments/secrets", None).await;
        [in_namespace, self.may_get("/api/v1/nodes", Some(AS_CLUSTER_ADMIN)).await]
    }

    pub(super) async fn wait_for_access(&self) {
        eventually("alice has access", TIMEOUT_SECONDS, async || self.access().await == [true; 2])
            .await
            .unwrap();
    }

    /// Waits until alice has no access, and prints by how much it outlived `end`.
    pub(super) async fn wait_for_end(&self, case: &str, end: Instant) {
        eventually(case, TIMEOUT_SECONDS, async || self.access().await == [false; 2]).await.unwrap();
        let seconds = end.elapsed().as_secs_f64() - end.duration_since(Instant::now()).as_secs_f64();
        println!("access outlived its end by {seconds:+.2} s: {case}");
    }

    /// Requires that the access is the same at every moment for a while.
    pub(super) async fn stays(&self, access: [bool; 2], time: Duration) {
        let began = Instant::now();
        while began.elapsed() < time {
            assert_eq!(self.access().await, access, "after {:?}", began.elapsed());
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Lists the managed objects of a kind.
    pub(super) fn managed(&self, kind: &str) -> Vec<Value> {
        let text = self.ok("admin", &format!("kubectl get {kind} -A -l kube-escalate/managed=true -o json"));
        serde_json::from_str::<Value>(&text).unwrap()["items"].as_array().unwrap().clone()
    }

    /// Waits for this many events with a reason. Returns the type and the message of each.
    pub(super) async fn events(&self, reason: &str, count: usize) -> String {
        let columns = "-o custom-columns=TYPE:type,MESSAGE:message --no-headers";
        let mut text = String::new();
        let listed = eventually(reason, TIMEOUT_SECONDS, async || {
            tokio::time::sleep(Duration::from_millis(200)).await;
            text = self
                .ok("admin", &format!("kubectl get events -A --field-selector reason={reason} {columns}"));
            text.lines().count() >= count
        });
        listed.await.unwrap();
        assert_eq!(text.lines().count(), count, "{text}");
        text
    }

    /// Waits until the connector's metrics have a line.
    pub(super) async fn metric(&self, line: &str) {
        let metrics = Caller::new(&format!("http://127.0.0.1:{}", self.metrics_port), None);
        let mut text = String::new();
        let found = eventually(line, TIMEOUT_SECONDS, async || {
            text = metrics.get_text("/metrics").await.unwrap_or_default();
            text.lines().any(|known| known == line)
        });
        assert!(found.await.is_ok(), "{line}\n{text}");
    }
}
