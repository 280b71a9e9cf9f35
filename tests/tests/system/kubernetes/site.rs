//! A cluster with the namespace `payments`, its users' terminals, and a connector.

use charter_control::{Clock, SystemClock};
use charter_test_services::{Kubernetes, free_port, path_with_tools};
use charter_tests::{Background, Caller, binary, eventually};
use serde_json::{Value, json};
use std::{
    fs,
    process::Command,
    time::{Duration, Instant},
};

/// How long a test waits for what has to happen by itself.
pub(super) const TIMEOUT_SECONDS: u64 = 45;
pub(super) const AS_CLUSTER_ADMIN: &str = "system:serviceaccount:kube-escalate-roles:cluster-admin";

pub(super) struct Site {
    pub(super) connector: Option<Background>,
    pub(super) cluster: Kubernetes,
    /// With it, each user signs in to Charter by the file `USER.token`.
    pub(super) charter_url: Option<String>,
    /// A connector on another port is another one to the Lease, as a new pod is.
    pub(super) metrics_port: u16,
    api: String,
    as_alice: reqwest::Client,
}

impl Site {
    pub(super) fn start() -> Self {
        let cluster = Kubernetes::start().unwrap();
        let read = |name: &str| fs::read_to_string(cluster.folder().join(name)).unwrap();
        let api = read("admin.kubeconfig").split('"').nth(1).unwrap().to_owned();
        // It fails if it is installed already.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let identity = reqwest::Identity::from_pem((read("alice.crt") + &read("alice.key")).as_bytes());
        let as_alice = reqwest::Client::builder()
            .tls_certs_only([reqwest::Certificate::from_pem(read("ca.crt").as_bytes()).unwrap()])
            .identity(identity.unwrap());
        let as_alice = as_alice.no_proxy().build().unwrap();
        let metrics_port = free_port().unwrap();
        let site = Self { connector: None, cluster, charter_url: None, metrics_port, api, as_alice };
        site.ok("admin", "kubectl create namespace payments");
        site
    }

    pub(super) fn apply(&self, settings: &str) {
        self.write("prod.yaml", settings);
        self.ok("admin", "charter-kubernetes manifests prod.yaml | kubectl apply -f -");
    }

    /// Adds an admission webhook for Jobs, like that of a policy engine that is down.
    pub(super) async fn break_admission(&self, port: u16) {
        let rule = json!({"apiGroups": ["batch"], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"], "resources": ["jobs"]});
        let configuration = json!({
            "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
            "metadata": {"name": "dead"},
            "webhooks": [{
                "name": "dead.policy.example", "clientConfig": {"url": format!("https://127.0.0.1:{port}")},
                "rules": [rule], "failurePolicy": "Fail", "sideEffects": "None", "admissionReviewVersions": ["v1"],
                "timeoutSeconds": 5,
            }],
        });
        self.ok("admin", &create(&configuration));
        self.prints(
            "admin",
            "kubectl create job probe --image none --dry-run=server",
            "failed calling webhook",
        )
        .await;
    }

    /// Runs a script until it prints a text, and returns all that it printed then.
    pub(super) async fn prints(&self, user: &str, script: &str, text: &str) -> String {
        let deadline = Instant::now() + Duration::from_secs(TIMEOUT_SECONDS);
        loop {
            let (_, output) = self.run(user, script);
            if output.contains(text) {
                return output;
            }
            assert!(Instant::now() < deadline, "{script}\nlacks: {text}\n{output}");
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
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
            // kubectl ends before collecting its memory would pay.
            .env("GOGC", "off")
            .env("HOME", self.cluster.folder())
            .env("KUBECONFIG", self.cluster.kubeconfig(user));
        if let Some(url) = &self.charter_url {
            command.env("CHARTER_SERVER", url).env("CHARTER_TOKEN_FILE", format!("{user}.token"));
        }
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
        let by_impersonation = self.may_get("/api/v1/nodes", Some(AS_CLUSTER_ADMIN)).await;
        [in_namespace, by_impersonation || self.may_get("/api/v1/nodes", None).await]
    }

    pub(super) async fn wait_for_access(&self) {
        self.wait_until("alice has access", [true; 2]).await;
    }

    pub(super) async fn wait_until(&self, case: &str, access: [bool; 2]) {
        let is_reached = async || {
            tokio::time::sleep(Duration::from_millis(100)).await;
            self.access().await == access
        };
        eventually(case, TIMEOUT_SECONDS, is_reached).await.unwrap();
    }

    /// Waits until alice has no access, and prints by how much it outlived `end`.
    pub(super) async fn wait_for_end(&self, case: &str, end: Instant) {
        self.wait_until(case, [false; 2]).await;
        let seconds = end.elapsed().as_secs_f64() - end.duration_since(Instant::now()).as_secs_f64();
        println!("access outlived its end by {seconds:+.2} s: {case}");
    }

    /// Requires that the access is the same at every moment for a while.
    pub(super) async fn stays(&self, access: [bool; 2], time: Duration) {
        let began = Instant::now();
        while began.elapsed() < time {
            assert_eq!(self.access().await, access, "after {:?}", began.elapsed());
            tokio::time::sleep(Duration::from_millis(150)).await;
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

/// Returns the command that creates an object.
pub(super) fn create(object: &Value) -> String {
    format!("kubectl create -f - <<<'{object}'")
}

/// Returns the end that the plug-in has printed.
pub(super) fn printed_end(output: &str) -> Instant {
    let text = output.split_whitespace().find_map(|word| word.strip_prefix("expires=")).unwrap();
    let left = text.parse::<charter_events::Timestamp>().unwrap().as_micros() - SystemClock.now().as_micros();
    Instant::now() + Duration::from_micros(left.try_into().unwrap_or(0))
}
