//! The gateways, each with the configuration of the manual, in front of an application that returns its headers.

use axum::{Json, Router, extract::WebSocketUpgrade, http::HeaderMap, routing::get};
use charter_test_services::{Tool, free_port, path_with_tools};
use charter_tests::{Background, documented_file, eventually, python};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    io::{BufRead, BufReader, Write},
    process::{ChildStdout, Command, Stdio},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

/// Where nginx writes by default, only root may.
const NGINX: &str = "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
http {
    access_log off; client_body_temp_path .; proxy_temp_path .;
    fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
    include site;
}";

pub(super) enum Front {
    Proxy { port: u16, _process: Background, _folder: tempfile::TempDir },
    Envoy { client: Background, answers: BufReader<ChildStdout>, requests: usize, source: &'static str },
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
        let text = |name| {
            headers
                .get_all(name)
                .iter()
                .map(|it| str::from_utf8(it.as_bytes()).unwrap())
                .collect::<Vec<_>>()
                .join(",")
        };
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

impl Front {
    pub(super) async fn proxy(program: &str, charter: &str) -> Self {
        let tool = match program {
            "nginx" | "ingress-nginx" => Tool::NGINX,
            "caddy" => Tool::CADDY,
            _ => Tool::TRAEFIK,
        };
        tool.require().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let port = free_port().unwrap();
        let application = application().await;
        let documented = |name| {
            let text =
                documented_file("integrate/gateways.md", name).unwrap().replace(":8000", &format!(":{port}"));
            text.replace("127.0.0.1:7403", charter).replace("127.0.0.1:8080", &application)
        };
        let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
        let arguments = match program {
            "nginx" | "ingress-nginx" => {
                let site = if program == "nginx" {
                    documented("nginx.conf")
                } else {
                    let site =
                        site_of_ingress(&documented("ingress.yaml")).replace("PORT", &port.to_string());
                    site.replace("CHARTER", charter).replace("APPLICATION", &application)
                };
                write("site", &site);
                write("nginx.conf", NGINX);
                format!("-e stderr -p {0} -c {0}/nginx.conf", folder.path().display())
            }
            "caddy" => {
                write("Caddyfile", &format!("{{\n admin off\n}}\n{}", documented("Caddyfile")));
                "run --config Caddyfile".to_owned()
            }
            _ => {
                write("routes.yaml", &documented("traefik.yaml"));
                let quiet = "--global.checkNewVersion=false --global.sendAnonymousUsage=false";
                format!(
                    "{quiet} --providers.file.filename=routes.yaml --entryPoints.web.address=127.0.0.1:{port}"
                )
            }
        };
        let mut command = Command::new(program.trim_start_matches("ingress-"));
        command.args(arguments.split(' ')).current_dir(folder.path()).env_clear();
        let process =
            Background(command.env("PATH", path_with_tools()).env("HOME", folder.path()).spawn().unwrap());
        eventually("it listens", 60, async || TcpStream::connect(("127.0.0.1", port)).await.is_ok())
            .await
            .unwrap();
        let mut front = Self::Proxy { port, _process: process, _folder: folder };
        eventually("it has routes", 60, async || front.send("GET /static/a", &[]).await.0 != 404)
            .await
            .unwrap();
        front
    }

    pub(super) fn envoy(charter: &str) -> Self {
        let mut command = Command::new(python().unwrap());
        command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tools/ext_authz_client.py")).arg(charter);
        command.arg(documented_file("integrate/gateways.md", "envoy.yaml").unwrap());
        let mut client = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let answers = BufReader::new(client.stdout.take().unwrap());
        Self::Envoy { client: Background(client), answers, requests: 0, source: "192.0.2.1" }
    }

    /// Sends a request exactly as it is written. Returns the status, and the headers that the application got.
    pub(super) async fn send(&mut self, request: &str, headers: &[(&str, &str)]) -> (u16, Value) {
        let reply = self.exchange(request, headers).await;
        (reply.status, reply.to_application)
    }

    pub(super) async fn exchange(&mut self, request: &str, headers: &[(&str, &str)]) -> Reply {
        match self {
            Self::Proxy { port, .. } => {
                let lines: String =
                    headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
                let has_host = headers.iter().any(|(name, _)| *name == "Host");
                let host = if has_host { String::new() } else { format!("Host: app.example.org:{port}\r\n") };
                let lines = lines.replace(":8000", &format!(":{port}"));
                let head = format!("{request} HTTP/1.1\r\n{host}{lines}Connection: close\r\n\r\n");
                let mut stream = TcpStream::connect(("127.0.0.1", *port)).await.unwrap();
                let mut text = String::new();
                stream.write_all(head.as_bytes()).await.unwrap();
                stream.read_to_string(&mut text).await.unwrap();
                // A long body may come as a chunk.
                let body =
                    text.find('{').zip(text.rfind('}')).map_or("", |(first, last)| &text[first..=last]);
                let lines =
                    text.lines().take_while(|line| !line.is_empty()).filter_map(|line| line.split_once(": "));
                Reply {
                    status: text[9..12].parse().unwrap(),
                    to_application: serde_json::from_str(body).unwrap_or_default(),
                    to_client: lines.map(|(name, value)| (name.to_lowercase(), value)).collect(),
                }
            }
            Self::Envoy { client, answers, requests, source } => {
                let (method, path) = request.split_once(' ').unwrap();
                // Envoy has two ways to send headers.
                *requests += 1;
                let raw = *requests % 2 == 0;
                let request =
                    json!({"method": method, "path": path, "headers": headers, "raw": raw, "source": source});
                writeln!(client.0.stdin.as_mut().unwrap(), "{request}").unwrap();
                let mut line = String::new();
                answers.read_line(&mut line).unwrap();
                let answer: Value = serde_json::from_str(&line).unwrap();
                Reply {
                    status: answer["status"].as_u64().unwrap().try_into().unwrap(),
                    to_application: answer["headers"].clone(),
                    to_client: answer["to_client"].clone(),
                }
            }
        }
    }
}
