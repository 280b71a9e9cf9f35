//! Many requests that one caller begins and does not complete: other callers are served meanwhile, and can stop them.

use crate::{Server, http2, serve, set_up};
use charter_control::{RequestMeta, SecretText};
use charter_events::Via;
use charter_policy::Caller;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::{io::AsyncWriteExt, net::TcpStream};

/// How long a response may take while another caller holds as many requests as they can.
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(8);

fn password_of(name: &str) -> String {
    format!("the password of {name}")
}

/// An installation with its administrator, `gateway`, who may evaluate others, and `sender`, who has no permissions.
struct Installation {
    server: Server,
    admin: String,
    gateway: String,
    sender: String,
}

impl Installation {
    async fn new() -> Self {
        let installation = set_up().await;
        let admin = installation.admin.clone();
        let server = serve(&installation).await;
        let mut new = Self { server, admin, gateway: String::new(), sender: String::new() };
        let names = ["gateway", "sender"];
        for name in names {
            let made =
                new.request("POST", "/api/v1/users", &new.admin, &json!({"username": name})).await.unwrap();
            let user = made["id"].as_str().unwrap();
            let password = SecretText::new(password_of(name));
            // As if the user had chosen it, so that it is valid for any number of sign-ins.
            let meta = RequestMeta::new(Via::Cli);
            installation
                .control
                .accounts()
                .reset_password(Caller::System, user.parse().unwrap(), &password, meta)
                .await
                .unwrap();
        }
        let grant =
            json!({"subject": "user:gateway", "permissions": ["core.decision.read"], "scope": "global"});
        new.request("POST", "/api/v1/grants", &new.admin, &grant).await.unwrap();
        let [gateway, sender] = names.map(|name| new.sign_in(name));
        (new.gateway, new.sender) = (gateway.await.unwrap(), sender.await.unwrap());
        new
    }

    /// Returns the body of a successful response, or the whole response as an error.
    async fn request(&self, method: &str, path: &str, secret: &str, body: &Value) -> Result<Value, String> {
        let body = body.to_string();
        let request = format!(
            "{method} {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\nauthorization: Bearer {secret}\r\n\
             content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        let reply = tokio::time::timeout(RESPONSE_TIME_MAX, self.server.exchange(request.as_bytes())).await;
        let reply = reply.map_err(|_| "it took too long".to_owned())?;
        let body =
            reply.split_once("\r\n\r\n").map(|(_, body)| serde_json::from_str(body).unwrap_or_default());
        if reply.starts_with("HTTP/1.1 2") { Ok(body.unwrap_or_default()) } else { Err(reply) }
    }

    async fn sign_in(&self, name: &str) -> Result<String, String> {
        let body = json!({"username": name, "password": password_of(name)});
        let begun = self.request("POST", "/api/v1/session", "", &body).await?;
        Ok(begun["secret"].as_str().unwrap().to_owned())
    }

    async fn evaluate(&self) -> Result<Value, String> {
        let question = json!({
            "subject": {"type": "user", "id": "sender"},
            "action": {"name": "core.user.read"},
            "resource": {"type": "platform", "id": "global"},
        });
        self.request("POST", "/access/v1/evaluation", &self.gateway, &question).await
    }
}

/// Opens connections, and begins many requests on each with one byte of their bodies.
pub(crate) async fn begin_requests(
    server: &Server,
    connections: usize,
    path: &str,
    secret: Option<&str>,
) -> Vec<TcpStream> {
    const REQUESTS: u8 = 120;
    let mut begun = Vec::new();
    for _ in 0..connections {
        let mut connection = http2::connect(server).await;
        let mut sent = Vec::new();
        for stream in (1..=REQUESTS).map(|number| 2 * number - 1) {
            sent.extend([http2::post(stream, path, secret), http2::data(stream, b"{")].concat());
        }
        // The response to the last request shows that the server has read all before it.
        sent.extend(http2::post(2 * REQUESTS + 1, "/none", None));
        connection.write_all(&sent).await.unwrap();
        http2::wait_for_response(&mut connection, 2 * REQUESTS + 1).await;
        begun.push(connection);
    }
    begun
}

#[tokio::test]
async fn unfinished_checks_block_no_evaluations_and_can_be_stopped() {
    let installation = Installation::new().await;
    let before = installation.evaluate().await.unwrap();
    let pending = begin_requests(&installation.server, 9, "/api/v1/check", Some(&installation.sender)).await;
    for number in 0..8 {
        assert_eq!(installation.evaluate().await.as_ref(), Ok(&before), "{number}");
    }
    installation
        .request("POST", "/api/v1/users/sender/suspend", &installation.admin, &json!({}))
        .await
        .unwrap();
    let refused = installation
        .request("POST", "/api/v1/check", &installation.sender, &json!({"permission": "core.user.read"}))
        .await;
    assert!(refused.unwrap_err().starts_with("HTTP/1.1 401"));
    drop(pending);
}

#[tokio::test]
async fn unfinished_changes_block_no_changes_of_others() {
    let installation = Installation::new().await;
    let pending =
        begin_requests(&installation.server, 9, "/api/v1/user/me/tokens", Some(&installation.sender)).await;
    for number in 0..8 {
        let group = json!({"slug": format!("group-{number}")});
        installation.request("POST", "/api/v1/groups", &installation.admin, &group).await.unwrap();
    }
    installation
        .request("POST", "/api/v1/users/sender/suspend", &installation.admin, &json!({}))
        .await
        .unwrap();
    drop(pending);
}

#[tokio::test]
async fn unfinished_sign_ins_block_no_sign_ins_of_others() {
    let installation = Installation::new().await;
    let pending = begin_requests(&installation.server, 9, "/api/v1/session", None).await;
    for _ in 0..4 {
        installation.sign_in("gateway").await.unwrap();
    }
    drop(pending);
}
