//! Sends secrets to every route, where they belong and where they don't, with logging at its most detailed level. They
//! must not appear in a response, in the output of the server or in its files, in any encoding.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use base64::Engine;
use charter_test_services::{Nats, NatsSettings, free_port};
use charter_tests::{
    Browser, CLIENT_SECRET, Caller, DatabaseKind, Installation, PASSWORD, eventually, on_both_databases,
    server_and_provider,
};
use serde_json::json;
use std::{
    fmt::Write,
    io::{BufRead, BufReader, Read},
    path::Path,
    process::Stdio,
    sync::{Arc, Mutex},
};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt};

const NATS_PASSWORD: &str = "stream-canary.5Q7x9Zr2";
const MAIL_PASSWORD: &str = "mail-canary.8Lw3Vt6Y";

/// A mail server. It refuses the first sign-in with an error that repeats the client's credentials, and then accepts
/// every message.
pub(crate) struct MailServer {
    pub(crate) port: u16,
    pub(crate) messages: Arc<Mutex<String>>,
}

impl MailServer {
    pub(crate) async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let messages = Arc::new(Mutex::new(String::new()));
        let received = Arc::clone(&messages);
        tokio::spawn(async move {
            let mut refused = false;
            while let Ok((stream, _)) = listener.accept().await {
                Self::serve(stream, &received, &mut refused).await;
            }
        });
        Self { port, messages }
    }

    async fn serve(stream: tokio::net::TcpStream, received: &Mutex<String>, refused: &mut bool) {
        let (read, mut write) = stream.into_split();
        let mut lines = tokio::io::BufReader::new(read).lines();
        let mut in_message = false;
        let mut reply = "220 ready".to_owned();
        loop {
            if write.write_all(format!("{reply}\r\n").as_bytes()).await.is_err() {
                return;
            }
            // The lines of a message get a single reply, after the last one.
            loop {
                let Ok(Some(line)) = lines.next_line().await else { return };
                if !in_message || line == "." {
                    reply = match line.as_str() {
                        "." => "250 accepted".to_owned(),
                        "DATA" => "354 send the message".to_owned(),
                        line if line.starts_with("EHLO") => "250-hello\r\n250 AUTH PLAIN".to_owned(),
                        line if line.starts_with("AUTH") && !*refused => {
                            *refused = true;
                            format!("454 not now: {line} {MAIL_PASSWORD}")
                        }
                        line if line.starts_with("AUTH") => "235 signed in".to_owned(),
                        _ => "250 ok".to_owned(),
                    };
                    in_message = line == "DATA";
                    break;
                }
                let mut received = received.lock().unwrap();
                received.push_str(line.strip_suffix('=').map_or(&format!("{line}\n"), |line| line));
            }
        }
    }

    /// Waits for the first message, and returns the secret of the link in it.
    async fn link(&self) -> String {
        let secret = || {
            let messages = self.messages.lock().unwrap().clone();
            let rest = messages.split_once("chi_")?.1;
            Some(format!("chi_{}", rest.split_whitespace().next()?)).filter(|secret| secret.len() == 47)
        };
        eventually("an e-mail arrives", 60, async || secret().is_some()).await.unwrap();
        secret().unwrap()
    }
}

/// A secret, with the encodings in which it could leak.
struct Canary {
    name: &'static str,
    encodings: Vec<String>,
}

impl Canary {
    fn new(name: &'static str, secret: &str) -> Self {
        let mut canary = Self::from_bytes(name, secret.as_bytes());
        let percent_encoded = percent_encoded(secret);
        canary.encodings.extend([secret.to_owned(), percent_encoded.replace("%20", "+"), percent_encoded]);
        canary
    }

    /// Creates a canary from a binary secret.
    fn from_bytes(name: &'static str, bytes: &[u8]) -> Self {
        let hex = |upper: bool| {
            bytes.iter().fold(String::new(), |mut text, byte| {
                let written = if upper { write!(text, "{byte:02X}") } else { write!(text, "{byte:02x}") };
                written.map(|()| text).unwrap()
            })
        };
        let mut encodings = vec![hex(false), hex(true)];
        // Base64 depends on the position of the secret: for each of three positions, this is the part that does not
        // depend on the surrounding text.
        for before in 0..3 {
            let text = [&vec![b'x'; before], bytes].concat();
            for engine in [
                &base64::engine::general_purpose::STANDARD_NO_PAD,
                &base64::engine::general_purpose::URL_SAFE_NO_PAD,
            ] {
                let coded = engine.encode(&text);
                encodings.push(coded[4..coded.len() - 4].to_owned());
            }
        }
        encodings.sort();
        encodings.dedup();
        Self { name, encodings }
    }

    #[track_caller]
    fn assert_not_in(&self, what: &str, text: &[u8]) {
        let text = String::from_utf8_lossy(text);
        for encoding in &self.encodings {
            let leak = text.split_once(encoding.as_str()).map(|(before, after)| {
                let before: Vec<char> = before.chars().rev().take(200).collect();
                let before: String = before.into_iter().rev().collect();
                format!("{before}{encoding}{}", after.chars().take(50).collect::<String>())
            });
            assert_eq!(leak, None, "the {} is found in {what}", self.name);
        }
    }
}

fn percent_encoded(text: &str) -> String {
    text.bytes().fold(String::new(), |mut percent_encoded, byte| {
        match byte {
            byte if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) => {
                percent_encoded.push(char::from(byte));
            }
            byte => write!(percent_encoded, "%{byte:02X}").unwrap(),
        }
        percent_encoded
    })
}

/// Every route of the OpenAPI document, with its path parameters.
async fn routes(admin: &Caller) -> Vec<(reqwest::Method, String)> {
    let document = admin.get("/api/openapi.json").await.unwrap().expect(200).unwrap().body;
    let mut routes = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for method in item.as_object().unwrap().keys() {
            if let Ok(method) = method.to_uppercase().parse() {
                routes.push((method, path.clone()));
            }
        }
    }
    assert!(routes.len() > 70, "{}", routes.len());
    // It would invalidate the token that all requests are sent with.
    routes.retain(|(_, path)| path != "/api/v1/user/me/tokens/renew");
    routes
}

fn fill_path(path: &str, with: &str) -> String {
    let segments = path.split('/').map(|segment| if segment.starts_with('{') { with } else { segment });
    segments.collect::<Vec<_>>().join("/").replace(' ', "%20")
}

/// Sends a secret to a route, in every part that a request has, also where it does not belong.
async fn send_to_every_part(
    caller: &Caller,
    method: &reqwest::Method,
    path: &str,
    secret: &str,
) -> Vec<(u16, String)> {
    let mut requests = Vec::new();
    let start = |path: &str| caller.request(method.clone(), path);
    let ids = fill_path(path, "00000000-0000-4000-8000-000000000000");
    requests.push(start(&fill_path(path, secret)));
    for query in ["token", "limit", "q", "cursor", "as_of"] {
        requests.push(start(&format!("{ids}?{query}={}", percent_encoded(secret))));
    }
    for header in ["if-match", "policy-version-min", "last-event-id", "x-forwarded-for", "cookie"] {
        requests.push(start(&ids).header(header, secret));
    }
    // An accepted request keeps its key, as it keeps its reason. This reason is too long, so the request is refused.
    requests.push(start(&ids).header("idempotency-key", secret).header("x-reason", "x".repeat(2000)));
    let anonymous = Caller::new(caller.url(), None);
    for authorization in [format!("Bearer {secret}x"), format!("Basic {secret}"), secret.to_owned()] {
        requests.push(anonymous.request(method.clone(), &ids).header("authorization", authorization));
    }
    if *method != reqwest::Method::GET {
        let broken = format!("{{\"password\": \"{secret}");
        for body in [
            json!({"username": "ada", "password": secret, "code": secret, "current": secret, "new": secret})
                .to_string(),
            json!({"password": {"nested": secret}}).to_string(),
            json!({secret: secret}).to_string(),
            json!([secret]).to_string(),
            broken,
        ] {
            let request = start(&ids).header("if-match", "*").header("content-type", "application/json");
            requests.push(request.body(body));
        }
    }
    let mut responses = Vec::new();
    for request in requests {
        // Event streams don't end by themselves, and are not requested here.
        let Ok(response) = request.send().await else { continue };
        responses.push((response.status().as_u16(), response.text().await.unwrap_or_default()));
    }
    responses
}

/// Signs in with the identity provider, in a browser and with a device code, and collects the secrets that are used.
async fn sign_in_at_provider(server: &str, canaries: &mut Vec<Canary>) {
    let mut browser = Browser::new("unlinked").unwrap();
    let begin = format!("{server}/api/v1/session/oidc");
    let back = browser.follow(&begin, "/oidc/callback").await.unwrap().location.unwrap();
    let flow_cookie = browser.cookie("charter-oidc").unwrap().to_owned();
    assert_eq!(browser.open(&back).await.unwrap().status, 403, "the identity is linked to no user");
    let url = reqwest::Url::parse(&back).unwrap();
    let code = url.query_pairs().find(|(name, _)| name == "code").map(|(_, code)| code.into_owned()).unwrap();
    let anonymous = Caller::new(server, None);
    let started = anonymous.post("/api/v1/session/device", &json!({})).await.unwrap().expect(200).unwrap();
    let handle = started.text("device_handle").unwrap().to_owned();
    let pending =
        anonymous.post("/api/v1/session/device/token", &json!({ "device_handle": handle })).await.unwrap();
    assert_eq!(pending.code(), "authorization_pending");
    canaries.extend([
        Canary::new("code of the identity provider", &code),
        Canary::new("cookie of a started sign-in", &flow_cookie),
        Canary::new("handle of a device", &handle),
    ]);
}

fn visit_files(folder: &Path, visitor: &mut dyn FnMut(&Path, &[u8])) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            visit_files(&path, visitor);
        } else if let Ok(bytes) = std::fs::read(&path) {
            // A secret in a compressed file must be found too.
            let mut expanded = Vec::new();
            let is_compressed =
                std::io::copy(&mut flate2::read::GzDecoder::new(&bytes[..]), &mut expanded).is_ok();
            visitor(&path, if is_compressed { &expanded } else { &bytes });
        }
    }
}

/// The services that a server has a password for.
struct Services {
    _nats: Nats,
    mail: MailServer,
}

impl Services {
    async fn start(installation: Installation) -> (Installation, Self) {
        let config = format!("authorization {{ user: charter, password: \"{NATS_PASSWORD}\" }}");
        let nats =
            Nats::start_with(NatsSettings { config: Some(config), ..NatsSettings::default() }).unwrap();
        let mail = MailServer::start().await;
        let smtp = format!("smtp://charter:{MAIL_PASSWORD}@127.0.0.1:{}", mail.port);
        let backups = installation.data_folder(0).join("backups").display().to_string();
        let installation = installation
            .with_nats(nats.url_as("charter", NATS_PASSWORD))
            .with_env("CHARTER_SMTP_URL", smtp)
            .with_env("CHARTER_MAIL_FROM", "Charter <charter@example.org>")
            .with_env("CHARTER_PUBLIC_URL", "https://charter.example")
            .with_env("CHARTER_BACKUPS", backups)
            .with_env("CHARTER_LOG", "trace")
            .with_env("CHARTER_ADDRESS_RATE", "0");
        (installation, Self { _nats: nats, mail })
    }
}

/// Encryption and signing keys. They are stored in separate files and shown nowhere.
struct Keys {
    /// The keys of users, which a backup must not contain.
    user_keys: Vec<Canary>,
    installation_keys: Vec<Canary>,
}

/// Takes a backup, and reads the keys in it and in the file of users' keys.
async fn read_keys(admin: &Caller, folder: &Path) -> Keys {
    let started = admin.request(reqwest::Method::POST, "/api/v1/backups");
    let started = admin.send(started).await.unwrap().expect(202).unwrap();
    let operation = format!("/api/v1/operations/{}", started.text("id").unwrap());
    eventually("the backup is taken", 60, async || {
        admin.get(&operation).await.unwrap().text("state") == Some("done")
    })
    .await
    .unwrap();
    let mut keys = Keys { user_keys: Vec::new(), installation_keys: Vec::new() };
    visit_files(folder, &mut |path, bytes| {
        if !path.extension().is_some_and(|extension| extension == "keys" || extension == "backup") {
            return;
        }
        for line in std::str::from_utf8(bytes).unwrap().lines() {
            let line: serde_json::Value = serde_json::from_str(line).unwrap();
            let key = |name, member: &str| {
                line[name][member].as_str().map(|hex| Canary::from_bytes("key", &bytes_of(hex)))
            };
            keys.user_keys.extend(key("user_key", "key"));
            keys.installation_keys.extend(key("installation", "tag_key"));
            keys.installation_keys.extend(key("installation", "signing_key"));
        }
    });
    assert!(keys.user_keys.len() >= 2 && keys.installation_keys.len() >= 2, "keys are missing");
    keys
}

fn bytes_of(hex: &str) -> Vec<u8> {
    let pairs = hex.as_bytes().chunks(2).map(|pair| std::str::from_utf8(pair).unwrap());
    pairs.map(|pair| u8::from_str_radix(pair, 16).unwrap()).collect()
}

/// The output of commands that show the configuration and state of an installation.
fn outputs_of_commands(installation: &Installation) -> Vec<(String, Vec<u8>)> {
    let verbs: [&[&str]; 6] = [
        &["system", "config", "show"],
        &["system", "config", "show", "-o", "json"],
        &["system", "config", "check"],
        &["system", "doctor"],
        &["system", "doctor", "-o", "json"],
        &["serve", "--help"],
    ];
    let outputs = verbs.iter().map(|verb| {
        let output = installation.run(verb).unwrap();
        (format!("`charter {}`", verb.join(" ")), [output.stdout, output.stderr].concat())
    });
    outputs.collect()
}

/// The secrets that are sent to the server: their names, their values and what to search for.
fn sent_canaries(code: &str, session: &str, token: &str, link: &str) -> Vec<(&'static str, String, Canary)> {
    // Only the part after the prefix is secret. The prefix shows the kind of the credential.
    let bare = |secret: &str| secret[4..].to_owned();
    vec![
        ("setup code", code.to_owned(), Canary::new("setup code", code)),
        ("password", PASSWORD.to_owned(), Canary::new("password", PASSWORD)),
        ("session", session.to_owned(), Canary::new("session", &bare(session))),
        ("token", token.to_owned(), Canary::new("token", &bare(token))),
        ("link", link.to_owned(), Canary::new("link", &bare(link))),
    ]
}

/// The server's own secrets for other services, which are never sent to it.
fn unsent_canaries(installation: &Installation) -> Vec<Canary> {
    let mut canaries = vec![
        Canary::new("stream's password", NATS_PASSWORD),
        Canary::new("mail's password", MAIL_PASSWORD),
        Canary::new("secret at the identity provider", CLIENT_SECRET),
    ];
    if installation.kind() == DatabaseKind::Postgres {
        let url = &installation.database().unwrap().server_url;
        let password = url.split_once("://").and_then(|(_, rest)| rest.split_once('@'));
        let password = password.and_then(|(role, _)| role.split_once(':')).unwrap().1;
        canaries.push(Canary::new("database's password", password));
    }
    canaries
}

/// Whether a route gets a secret. With `CHARTER_TEST_FULL=1` it gets all. Otherwise it gets the password, which no
/// prefix marks as a secret, and one of the others in turn.
fn is_sent(route: usize, position: usize, sent: &[(&'static str, String, Canary)]) -> bool {
    let is_full = std::env::var_os("CHARTER_TEST_FULL").is_some();
    is_full || sent[position].1 == PASSWORD || position == route % sent.len()
}

/// Sends secrets to every route, searches each response for secrets, and returns all responses.
async fn responses_to_secrets(
    admin: &Caller,
    sent: &[(&'static str, String, Canary)],
    unsent: &[Canary],
) -> String {
    let mut statuses = std::collections::BTreeMap::<u16, usize>::new();
    let mut responses = String::new();
    for (route, (method, path)) in routes(admin).await.into_iter().enumerate() {
        for (position, (name, secret, _)) in sent.iter().enumerate() {
            if !is_sent(route, position, sent) {
                continue;
            }
            for (status, body) in send_to_every_part(admin, &method, &path, secret).await {
                *statuses.entry(status).or_default() += 1;
                // An error may repeat an unknown name to the caller that sent it.
                let echoes = [
                    "\"code\":\"unknown_member\"",
                    "\"code\":\"not_found\"",
                    "`, or you can't see it",
                    "unknown attribute `",
                    "unknown member",
                    "unknown parameter `",
                ];
                let is_echo = echoes.iter().any(|echo| body.contains(echo));
                let canaries = sent.iter().map(|(.., canary)| canary).chain(unsent);
                for canary in canaries.filter(|canary| !is_echo || canary.name != *name) {
                    canary.assert_not_in(&format!("a response of {method} {path}"), body.as_bytes());
                }
                responses.push_str(&body);
            }
        }
    }
    assert!(statuses.contains_key(&400) && statuses.contains_key(&401), "{statuses:?}");
    responses
}

async fn secrets_appear_in_no_response_output_or_file(installation: Installation) {
    let (installation, services) = Services::start(installation).await;
    let (installation, server, _provider) = server_and_provider(installation).await.unwrap();
    let code = server.setup_code.clone().unwrap();
    let session = server.set_up().await.unwrap();
    let issued = session.post("/api/v1/user/me/tokens", &json!({"name": "canary"})).await.unwrap();
    let token = issued.expect(201).unwrap().text("secret").unwrap().to_owned();
    let admin = Caller::new(&server.url, Some(token.clone()));
    let invited = json!({"username": "guest", "email": "guest@example.org"});
    let invited = session.post("/api/v1/invitations", &invited).await.unwrap().expect(201).unwrap();
    let link = services.mail.link().await;
    let sent = sent_canaries(&code, session.secret().unwrap(), &token, &link);
    let mut unsent = unsent_canaries(&installation);
    sign_in_at_provider(&server.url, &mut unsent).await;
    let canaries = || sent.iter().map(|(.., canary)| canary).chain(&unsent);
    canaries().for_each(|canary| canary.assert_not_in("an invitation", invited.body.to_string().as_bytes()));

    let responses = responses_to_secrets(&admin, &sent, &unsent).await;
    for (status, _) in send_to_every_part(&admin, &reqwest::Method::GET, "/api/v1/users", &token)
        .await
        .iter()
        .skip(1)
        .take(5)
    {
        assert_eq!(*status, 400, "a token in a query is refused");
    }

    let keys = read_keys(&admin, &installation.data_folder(0)).await;
    let mut texts = outputs_of_commands(&installation);
    for path in [
        "/metrics",
        "/readyz",
        "/api/openapi.json",
        "/api/v1/events?limit=500",
        "/api/v1/audit?limit=500",
        "/api/v1/operations",
        "/api/v1/servers",
        "/api/v1/user/me/tokens",
    ] {
        texts.push((path.to_owned(), admin.get_text(path).await.unwrap().into_bytes()));
    }
    texts.push(("a response".to_owned(), responses.into_bytes()));
    let printed = server.output();
    let (banner, logs) = printed.split_once("listening on").unwrap();
    assert!(banner.contains(&code) && logs.lines().count() > 1_000, "nothing was logged");
    texts.push(("the log".to_owned(), logs.as_bytes().to_vec()));
    for (what, text) in &texts {
        assert!(!text.is_empty(), "{what}");
        let all_keys = keys.user_keys.iter().chain(&keys.installation_keys);
        all_keys.for_each(|key| key.assert_not_in(what, text));
        canaries().filter(|_| what != "a response").for_each(|canary| canary.assert_not_in(what, text));
    }
    for canary in canaries().filter(|canary| canary.name != "setup code") {
        canary.assert_not_in("what is printed at the start", banner.as_bytes());
    }
    server.stop().unwrap();
    visit_files(&installation.data_folder(0), &mut |path, bytes| {
        // This file is the configuration of the secret.
        if path.ends_with("secrets/client-secret") {
            return;
        }
        canaries().for_each(|canary| canary.assert_not_in(&path.display().to_string(), bytes));
        if path.extension().is_some_and(|extension| extension == "backup") {
            keys.user_keys.iter().for_each(|key| key.assert_not_in("a backup", bytes));
        }
    });
}

on_both_databases!(
    ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases",
    secrets_appear_in_no_response_output_or_file,
);

/// The key is valid, truncated, or not that of the certificate. No message and no handshake may show it.
#[test]
fn private_key_is_never_printed() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let folder = installation.data_folder(0);
    let generate = || rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let one = generate();
    let other = generate();
    let pem = one.signing_key.serialize_pem();
    let lines: Vec<&str> = pem.lines().filter(|line| !line.starts_with("-----")).collect();
    let mut canaries: Vec<Canary> = lines.iter().map(|line| Canary::new("private key", line)).collect();
    canaries.push(Canary::from_bytes("private key", one.signing_key.serialized_der()));
    let key = folder.join("key.pem");
    let certificate = folder.join("certificate.pem");
    let cut = pem[..pem.len() / 2].to_owned();
    let broken = pem.replace(&lines[0][..8], "!!!!!!!!");
    for (certificate_pem, key_pem, starts) in [
        (other.cert.pem(), pem.clone(), false),
        (one.cert.pem(), cut, false),
        (one.cert.pem(), broken, false),
        (pem.clone(), one.cert.pem(), false),
        (one.cert.pem(), pem.clone(), true),
    ] {
        std::fs::write(&certificate, certificate_pem).unwrap();
        std::fs::write(&key, key_pem).unwrap();
        std::fs::set_permissions(&key, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
        let mut printed = Vec::new();
        let command = |verb: &[&str]| {
            let mut command = installation.command().unwrap();
            command.env("CHARTER_TLS_CERTIFICATE", &certificate).env("CHARTER_TLS_KEY", &key);
            command.env("CHARTER_LOG", "trace").args(verb);
            command
        };
        for verb in [&["system", "config", "show"] as &[&str], &["system", "config", "check"]] {
            let output = command(verb).output().unwrap();
            printed.extend([output.stdout, output.stderr].concat());
        }
        let port = free_port().unwrap();
        let listen = format!("127.0.0.1:{port}");
        let serve = ["serve", "--listen", &listen];
        if starts {
            printed.extend(run_with_invalid_handshakes(command(&serve), port, &folder.join("log")));
        } else {
            let output = command(&serve).output().unwrap();
            assert!(!output.status.success(), "it started");
            printed.extend([output.stdout, output.stderr].concat());
        }
        assert!(printed.len() > 100);
        canaries.iter().for_each(|canary| canary.assert_not_in("what is printed", &printed));
    }
}

/// Runs a TLS server, sends it invalid handshakes, and returns its output and everything it sent.
fn run_with_invalid_handshakes(mut command: std::process::Command, port: u16, log: &Path) -> Vec<u8> {
    let stderr = std::fs::File::create(log).unwrap();
    let mut child = command.stdout(Stdio::piped()).stderr(stderr).spawn().unwrap();
    let mut stdout = BufReader::new(child.stdout.take().unwrap());
    let mut printed = Vec::new();
    while !String::from_utf8_lossy(&printed).contains("listening on") {
        assert!(stdout.read_until(b'\n', &mut printed).unwrap() > 0, "{}", String::from_utf8_lossy(&printed));
    }
    for bytes in [&b"GET / HTTP/1.1\r\n\r\n"[..], &[22, 3, 1, 0, 5, 1, 0, 0, 1, 3], &[0; 64]] {
        let mut stream = std::net::TcpStream::connect(("127.0.0.1", port)).unwrap();
        std::io::Write::write_all(&mut stream, bytes).unwrap();
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        // The server may answer or close the connection.
        let _ = stream.read_to_end(&mut printed);
    }
    charter_test_services::signal(child.id(), "TERM").unwrap();
    stdout.read_to_end(&mut printed).unwrap();
    child.wait().unwrap();
    printed.extend(std::fs::read(log).unwrap());
    printed
}

#[test]
fn each_encoding_is_found_at_every_position() {
    use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE};
    let secret = "a secret~ with/signs?";
    let canary = Canary::new("canary", secret);
    for padding in ["", "x", "xy", "xyz"] {
        let text = format!("{padding}{secret}{padding}");
        let plain = text.clone();
        let hex = text.bytes().fold(String::new(), |text, byte| format!("{text}{byte:02x}"));
        for encoded in [plain, hex, BASE64_STANDARD.encode(&text), BASE64_URL_SAFE.encode(&text)] {
            let found = std::panic::catch_unwind(|| canary.assert_not_in("a test", encoded.as_bytes()));
            assert!(found.is_err(), "{encoded}");
        }
    }
    canary.assert_not_in("a test", b"nothing of it");
}
