//! The gateways, each with the configuration of the manual, in front of an application that returns its headers.

use axum::{
    Json, Router,
    extract::WebSocketUpgrade,
    http::{HeaderMap, HeaderValue},
    routing::get,
};
use charter_test_services::{Tool, free_port, path_with_tools};
use charter_tests::{Background, documented_file, eventually};
use serde_json::Value;
use std::{collections::BTreeMap, net::Ipv4Addr, process::Command};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpSocket, TcpStream},
};

/// Where nginx writes by default, only root may.
const NGINX: &str = "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
http {
    access_log off; client_body_temp_path .; proxy_temp_path .;
    fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
    include site;
}";

/// A running gateway.
pub(super) struct Front {
    pub(super) port: u16,
    /// The address on loopback from which requests are sent.
    pub(super) client_address: Ipv4Addr,
    _process: Background,
    _folder: tempfile::TempDir,
}

/// What a request results in.
#[derive(Debug)]
pub(super) struct Reply {
    pub(super) status: u16,
    /// The headers that the application got, or the body of a refusal.
    pub(super) to_application: Value,
    /// The headers that the client got, by their names in lower case.
    pub(super) to_client: Value,
}

/// Escapes the bytes of a value that is not UTF-8.
fn as_text(value: &HeaderValue) -> String {
    let bytes = value.as_bytes();
    str::from_utf8(bytes).map_or_else(|_| bytes.escape_ascii().to_string(), str::to_owned)
}

async fn application() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let echo = get(async |upgrade: WebSocketUpgrade| {
        upgrade.on_upgrade(async |mut socket| {
            let message = socket.recv().await.unwrap().unwrap();
            socket.send(message).await.unwrap();
        })
    });
    let router = Router::new().route("/servers/{name}/console", echo).fallback(async |headers: HeaderMap| {
        let text = |name| headers.get_all(name).iter().map(as_text).collect::<Vec<_>>().join(",");
        Json(headers.keys().map(|name| (name.to_string(), text(name))).collect::<BTreeMap<_, _>>())
    });
    tokio::spawn(axum::serve(listener, router).into_future());
    address
}

fn site_of_ingress(annotations: &str) -> String {
    let annotation =
        |name| annotations.lines().find_map(|line| line.split_once(&format!("/{name}: "))).unwrap().1;
    let copy_header = |name: &str| {
        let variable = name.to_lowercase().replace('-', "_");
        format!(
            "auth_request_set $got_{variable} $upstream_http_{variable}; proxy_set_header {name} $got_{variable};"
        )
    };
    let headers: String = annotation("auth-response-headers").split(',').map(copy_header).collect();
    include_str!("ingress_nginx.conf")
        .replace("AUTH_URL", annotation("auth-url"))
        .replace("AUTH_SIGNIN", annotation("auth-signin"))
        .replace("RESPONSE_HEADERS", &headers)
}

/// Returns Envoy's configuration for two addresses on loopback. `FILTER` and `ROUTE_SETTINGS` are still to be replaced.
pub(super) fn envoy_configuration(port: u16, charter: &str, application: &str) -> String {
    include_str!("envoy.yaml")
        .replace("LISTENER_PORT", &port.to_string())
        .replace("CHARTER_PORT", charter.rsplit_once(':').unwrap().1)
        .replace("APPLICATION_PORT", application.rsplit_once(':').unwrap().1)
}

impl Front {
    /// Starts a gateway by the name of its program, or `ingress-nginx`, or `envoy-with-text-headers`, whose filter
    /// lacks `encode_raw_headers`.
    pub(super) async fn proxy(gateway: &str, charter: &str) -> Self {
        let port = free_port().unwrap();
        let application = application().await;
        let documented = |name| {
            let text =
                documented_file("integrate/gateways.md", name).unwrap().replace(":8000", &format!(":{port}"));
            text.replace("127.0.0.1:7403", charter).replace("127.0.0.1:8080", &application)
        };
        let front = match gateway {
            "nginx" => Self::nginx(port, &documented("nginx.conf")).await,
            "ingress-nginx" => {
                let site = site_of_ingress(&documented("ingress.yaml")).replace("PORT", &port.to_string());
                Self::nginx(port, &site.replace("CHARTER", charter).replace("APPLICATION", &application))
                    .await
            }
            "caddy" => {
                let file = format!("{{\n admin off\n}}\n{}", documented("Caddyfile"));
                Self::start(Tool::CADDY, "caddy run --config Caddyfile", &[("Caddyfile", &file)], port).await
            }
            "traefik" => {
                let command = format!(
                    "traefik --global.checkNewVersion=false --global.sendAnonymousUsage=false \
                     --providers.file.filename=routes.yaml --entryPoints.web.address=127.0.0.1:{port}"
                );
                Self::start(Tool::TRAEFIK, &command, &[("routes.yaml", &documented("traefik.yaml"))], port)
                    .await
            }
            _ => {
                let mut filter = documented("envoy.yaml");
                if gateway == "envoy-with-text-headers" {
                    filter = filter.replace("encode_raw_headers: true", "encode_raw_headers: false");
                }
                let indented = filter.replace('\n', &format!("\n{}", " ".repeat(20)));
                let configuration = envoy_configuration(port, charter, &application)
                    .replace("- FILTER", &format!("-\n{}{indented}", " ".repeat(20)))
                    .replace(", ROUTE_SETTINGS", "");
                Self::envoy(port, &configuration).await
            }
        };
        eventually("it has routes", 60, async || front.send("GET /static/a", &[]).await.0 != 404)
            .await
            .unwrap();
        front
    }

    async fn nginx(port: u16, site: &str) -> Self {
        let command = "nginx -e stderr -p FOLDER -c FOLDER/nginx.conf";
        Self::start(Tool::NGINX, command, &[("site", site), ("nginx.conf", NGINX)], port).await
    }

    pub(super) async fn envoy(port: u16, configuration: &str) -> Self {
        let command =
            "envoy --config-path envoy.yaml --disable-hot-restart --concurrency 1 --log-level error";
        Self::start(Tool::ENVOY, command, &[("envoy.yaml", configuration)], port).await
    }

    /// Runs a command in a new folder with these files, and waits until it listens. `FOLDER` stands for that folder.
    async fn start(tool: Tool, command_line: &str, files: &[(&str, &str)], port: u16) -> Self {
        tool.require().unwrap();
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        let command_line = command_line.replace("FOLDER", folder.path().to_str().unwrap());
        let (program, arguments) = command_line.split_once(' ').unwrap();
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).current_dir(folder.path()).env_clear();
        let process =
            Background(command.env("PATH", path_with_tools()).env("HOME", folder.path()).spawn().unwrap());
        eventually("it listens", 60, async || TcpStream::connect(("127.0.0.1", port)).await.is_ok())
            .await
            .unwrap();
        Self { port, client_address: Ipv4Addr::LOCALHOST, _process: process, _folder: folder }
    }

    /// Sends a request exactly as it is written. Returns the status, and the headers that the application got.
    pub(super) async fn send(&self, request: &str, headers: &[(&str, &str)]) -> (u16, Value) {
        let reply = self.exchange(request, headers).await;
        (reply.status, reply.to_application)
    }

    pub(super) async fn exchange(&self, request: &str, headers: &[(&str, &str)]) -> Reply {
        let lines: String = headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        self.exchange_bytes(request, lines.replace(":8000", &format!(":{}", self.port)).as_bytes()).await
    }

    /// Sends a request with these lines of headers, which need not be UTF-8.
    pub(super) async fn exchange_bytes(&self, request: &str, lines: &[u8]) -> Reply {
        let port = self.port;
        let has_host = lines.split(|byte| *byte == b'\n').any(|line| line.starts_with(b"Host:"));
        let host = if has_host { String::new() } else { format!("Host: app.example.org:{port}\r\n") };
        let beginning = format!("{request} HTTP/1.1\r\n{host}");
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind((self.client_address, 0).into()).unwrap();
        let mut stream = socket.connect((Ipv4Addr::LOCALHOST, port).into()).await.unwrap();
        stream
            .write_all(&[beginning.as_bytes(), lines, b"Connection: close\r\n\r\n"].concat())
            .await
            .unwrap();
        let mut text = String::new();
        stream.read_to_string(&mut text).await.unwrap();
        // A long body may come as a chunk.
        let body = text.find('{').zip(text.rfind('}')).map_or("", |(first, last)| &text[first..=last]);
        let lines = text.lines().take_while(|line| !line.is_empty()).filter_map(|line| line.split_once(": "));
        Reply {
            status: text[9..12].parse().unwrap(),
            to_application: serde_json::from_str(body).unwrap_or_default(),
            to_client: lines.map(|(name, value)| (name.to_lowercase(), value)).collect(),
        }
    }
}
