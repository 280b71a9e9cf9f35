//! Starts the files of `examples/production` on loopback, in the order of their README.

use super::site::{printed, stderr, until};
use crate::escalation::alert_rules::query_of_panel;
use charter_test_services::{Nats, NatsSettings, Postgres, Tool, free_port};
use charter_tests::{Background, Caller, Installation, PASSWORD};
use serde_json::Value;
use std::{
    fs,
    path::PathBuf,
    process::{Command, Output},
};

const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const NGINX_MAIN: &str = "daemon off; master_process off; pid nginx.pid; events {} http { access_log off; \
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp; \
    include nginx.conf; }";

struct Machine {
    installation: Installation,
    postgres: Postgres,
    server_ports: [u16; 2],
    proxy_port: u16,
    nats_port: u16,
}

impl Machine {
    fn new() -> Self {
        let installation = Installation::unmigrated(None).unwrap().with_default_backups();
        let names = ["charter.example.org".to_owned(), "127.0.0.1".to_owned()];
        let certified = rcgen::generate_simple_self_signed(names).unwrap();
        for name in ["tls.pem", "authority.pem"] {
            installation.secret_file(name, &certified.cert.pem()).unwrap();
        }
        installation.secret_file("tls.key", &certified.signing_key.serialize_pem()).unwrap();
        let port = || free_port().unwrap();
        Self {
            installation,
            postgres: Postgres::start().unwrap(),
            server_ports: [port(), port()],
            proxy_port: port(),
            nats_port: port(),
        }
    }

    fn folder(&self) -> PathBuf {
        self.installation.data_folder(0).join("secrets")
    }

    /// Returns a file of the example with the addresses and paths of this machine.
    fn adapted(&self, name: &str) -> String {
        let folder = self.folder().display().to_string();
        let local = |port: u16| format!("127.0.0.1:{port}");
        let mut text = fs::read_to_string(format!("{CHECKOUT}/examples/production/{name}")).unwrap();
        for path in ["/etc/charter", "/etc/nginx", "/etc/nats", "/etc/prometheus", "/var/lib", "/srv"] {
            text = text.replace(path, &folder);
        }
        text.replace("charter-1.internal:7400", &local(self.server_ports[0]))
            .replace("charter-2.internal:7400", &local(self.server_ports[1]))
            .replace("db.internal:5432", &local(self.postgres.port()))
            .replace("nats.internal:4222", &local(self.nats_port))
            .replace("listen 443", &format!("listen {}", local(self.proxy_port)))
            .replace("0.0.0.0", "127.0.0.1")
            .replace("10.0.0.10", "127.0.0.1")
            .replace("verify-full", "disable")
            .replace("/usr/share/charter", &format!("{CHECKOUT}/packaging/charter"))
            .replace("interval: 15s", "interval: 2s")
    }

    fn install(&self, name: &str) -> PathBuf {
        self.installation.secret_file(name, &self.adapted(name)).unwrap()
    }

    fn charter(&self, arguments: &str) -> Command {
        let mut command = self.installation.command().unwrap();
        command
            .current_dir(self.folder())
            .env_remove("CHARTER_DATA")
            .env("SSL_CERT_FILE", self.folder().join("authority.pem"));
        command
            .env("CHARTER_SERVER_CONFIG", self.folder().join("charter.toml"))
            .env("CHARTER_PASSWORD", PASSWORD);
        command.env("CHARTER_SERVER", format!("https://127.0.0.1:{}", self.proxy_port));
        command.args(arguments.split(' '));
        command
    }

    fn output(&self, arguments: &str) -> Output {
        self.charter(arguments).args(["-o", "json"]).output().unwrap()
    }

    fn banner(&self, server: usize) -> String {
        fs::read_to_string(self.folder().join(format!("banner-{server}"))).unwrap()
    }

    async fn start_server(&self, server: usize) -> Background {
        let banner = fs::File::create(self.folder().join(format!("banner-{server}"))).unwrap();
        let mut command = self
            .charter(&format!("serve --data data-{server} --listen 127.0.0.1:{}", self.server_ports[server]));
        let process = Background(command.stdout(banner).spawn().unwrap());
        until("the server listens", async || self.banner(server).contains("listening on")).await;
        process
    }

    fn start_nats(&self) -> Nats {
        // The launcher of the tests chooses the folder of JetStream.
        let adapted = self.adapted("nats.conf");
        let config =
            adapted.lines().filter(|line| !line.starts_with("jetstream")).collect::<Vec<_>>().join("\n");
        Nats::start_with(NatsSettings {
            port: Some(self.nats_port),
            config: Some(config),
            ..NatsSettings::default()
        })
        .unwrap()
    }

    async fn start_proxy(&self) -> Background {
        self.install("nginx.conf");
        let main = self.installation.secret_file("main.conf", NGINX_MAIN).unwrap();
        let process =
            Command::new("nginx").args(["-e", "stderr", "-p"]).arg(self.folder()).arg("-c").arg(main).spawn();
        let process = Background(process.unwrap());
        until("nginx listens", async || std::net::TcpStream::connect(("127.0.0.1", self.proxy_port)).is_ok())
            .await;
        process
    }

    fn start_prometheus(&self, address: &str) -> Background {
        printed(&self.output("user create prometheus --kind service"));
        printed(&self.output("grant allow prometheus -p core.projection.read"));
        let token = printed(&self.output("account token create scrape --user prometheus"));
        self.installation.secret_file("charter.token", token["secret"].as_str().unwrap()).unwrap();
        let mut command = Command::new("prometheus");
        command
            .arg("--config.file")
            .arg(self.install("prometheus.yml"))
            .args(["--web.listen-address", address]);
        Background(command.arg("--storage.tsdb.path").arg(self.folder().join("metrics")).spawn().unwrap())
    }
}

async fn until_result(prometheus: &Caller, query: &str) {
    let url = reqwest::Url::parse_with_params("http://127.0.0.1/", [("query", query)]).unwrap();
    let path = format!("/api/v1/query?{}", url.query().unwrap());
    until(query, async || {
        prometheus.get(&path).await.is_ok_and(|found| found.body["data"]["result"][0].is_object())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs nginx and Prometheus: make test SUITE=operations"]
async fn example_backs_up_is_watched_and_survives_a_server() {
    Tool::NGINX.require().unwrap();
    Tool::PROMTOOL.require().unwrap();
    let machine = Machine::new();
    machine.postgres.sql("DROP ROLE IF EXISTS charter_owner, charter_server").unwrap();
    machine.postgres.sql(&machine.adapted("postgresql.sql")).unwrap();
    let _nats = machine.start_nats();
    machine.install("charter.toml");
    printed(&machine.output("system keys create-wrapping-key wrapping.key"));
    let owner =
        format!("postgres://charter_owner:OWNER_PASSWORD@127.0.0.1:{}/charter", machine.postgres.port());
    printed(&machine.output(&format!("system migrate --migration-url {owner}")));
    let first = machine.start_server(0).await;
    let _proxy = machine.start_proxy().await;
    let banner = machine.banner(0);
    let code = banner.split_once("setup code:").unwrap().1.split_whitespace().next().unwrap();
    printed(&machine.output(&format!("setup --code {code} --username ada")));
    let _second = machine.start_server(1).await;
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    let _prometheus = machine.start_prometheus(&address);
    let prometheus = Caller::new(&format!("http://{address}"), None);
    printed(&machine.output("check ada core.user.read"));

    until_result(
        &prometheus,
        "count(charter_ready{code='ready'}) == 2 and sum(charter_publish_lag_events) == 0",
    )
    .await;
    let dashboard =
        fs::read(format!("{CHECKOUT}/packaging/charter/monitoring/server-dashboard.json")).unwrap();
    for panel in serde_json::from_slice::<Value>(&dashboard).unwrap()["panels"].as_array().unwrap() {
        until_result(&prometheus, &query_of_panel(panel, "charter")).await;
    }
    until_result(&prometheus, "absent(ALERTS) and on () sum(charter_backups_total) == 1").await;

    assert!(
        stderr(&machine.output("system restore --data trial"))
            .contains("would restore into the configured database")
    );
    printed(&machine.output("system restore --trial trial"));
    assert!(machine.folder().join("trial/charter.db").exists());

    drop(first);
    for _ in 0..4 {
        printed(&machine.output("check ada core.user.read"));
    }
    until_result(&prometheus, "ALERTS{alertname='CharterServerDown'}").await;
}
