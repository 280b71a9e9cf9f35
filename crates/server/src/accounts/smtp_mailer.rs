//! The mail server, as configured on the command line.

use crate::{
    error::{Result, ServerError},
    input::SecretArg,
};
use async_trait::async_trait;
use charter_control::{Email, MailError, Mailer};
use charter_http::PublicUrl;
use lettre::{
    AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor,
    message::{Mailbox, header::ContentType},
    transport::smtp::{Error, extension::ClientId},
};
use std::{net::IpAddr, sync::Arc};
use uuid::Uuid;

#[derive(Debug, clap::Args)]
pub(crate) struct MailArgs {
    /// Mail server: smtps://USER:PASSWORD@HOST, or smtp://USER:PASSWORD@HOST?tls=required for STARTTLS. `none` turns
    /// e-mail off. Set a URL with a password as a variable: other users of this machine can see arguments
    #[arg(long, env = "CHARTER_SMTP_URL", hide_env_values = true, value_name = "URL")]
    smtp_url: Option<SecretArg>,
    /// Sender of e-mails, such as `Charter <charter@example.org>`
    #[arg(long, env = "CHARTER_MAIL_FROM", value_name = "ADDRESS")]
    mail_from: Option<String>,
    /// URL of this installation for its users, such as https://charter.example.org. It is in links and in AuthZEN's
    /// discovery, which otherwise uses the URL of the request
    #[arg(long, env = "CHARTER_PUBLIC_URL", value_name = "URL")]
    public_url: Option<String>,
}

impl MailArgs {
    /// The public URL of this installation, if it is set.
    pub(crate) fn public_url(&self) -> Result<Option<PublicUrl>> {
        let Some(text) = self.public_url.as_deref().map(str::trim).filter(|text| !text.is_empty()) else {
            return Ok(None);
        };
        text.parse().map(Some).map_err(|why| {
            ServerError::usage(format!("`{text}` is not a valid public URL: {why}"))
                .hint("set `--public-url` to a URL such as https://charter.example.org")
        })
    }

    /// Refuses an incomplete mail configuration before anything is opened.
    pub(crate) fn check(&self) -> Result<()> {
        self.public_url()?;
        self.mailer().map(drop)
    }

    /// Creates the mailer, if there is a mail server.
    pub(crate) fn mailer(&self) -> Result<Option<Arc<dyn Mailer>>> {
        let Some(url) = self.smtp_url.as_ref().and_then(SecretArg::given) else { return Ok(None) };
        let from = self.mail_from.as_deref().filter(|from| !from.trim().is_empty()).ok_or_else(|| {
            ServerError::usage("e-mail needs a sender: `--mail-from` is missing")
                .hint("use an address such as 'Charter <charter@example.org>'")
        })?;
        let from: Mailbox = from.parse().map_err(|_| {
            ServerError::usage(format!("`{from}` is not a valid sender"))
                .hint("set `--mail-from` to an address such as `Charter <charter@example.org>`")
        })?;
        let Some(public_url) = self.public_url()? else {
            return Err(ServerError::usage("the links in e-mails need a URL: `--public-url` is missing")
                .hint("use the URL of this installation, such as https://charter.example.org"));
        };
        let transport = transport(url, &public_url)?;
        Ok(Some(Arc::new(Smtp { from, transport })))
    }
}

fn transport(url: &str, public_url: &PublicUrl) -> Result<AsyncSmtpTransport<Tokio1Executor>> {
    // No part of the address is repeated, because it may hold a password.
    let hint = "set `CHARTER_SMTP_URL` to smtps://USER:PASSWORD@HOST, or smtp://…?tls=required";
    let wrong = || {
        ServerError::usage("the URL of the mail server is not valid")
            .hint(hint)
            .hint("in the password, write `/` as %2F, `?` as %3F, `#` as %23 and `%` as %25")
    };
    let parsed = reqwest::Url::parse(url).map_err(|_| wrong())?;
    // A password such as `12/ab` makes the user look like a host, and leaves the real host behind it.
    if [Some(parsed.path()), parsed.query(), parsed.fragment()]
        .iter()
        .flatten()
        .any(|part| part.contains('@'))
    {
        return Err(wrong());
    }
    let is_encrypted = match parsed.scheme() {
        "smtps" => true,
        "smtp" => parsed.query_pairs().any(|(name, value)| name == "tls" && value == "required"),
        _ => return Err(wrong()),
    };
    if !is_encrypted && !is_local(parsed.host_str().unwrap_or_default()) {
        return Err(ServerError::usage("e-mails contain secrets: the mail server must use TLS").hint(hint));
    }
    let builder = AsyncSmtpTransport::<Tokio1Executor>::from_url(url).map_err(|_| wrong())?;
    // A path in the URL is the name for `EHLO`.
    let has_name = !parsed.path().trim_matches('/').is_empty();
    Ok(if has_name { builder } else { builder.hello_name(hello_name(public_url)) }.build())
}

/// The name for `EHLO`. Relays such as Google's close the connection of a client that calls itself `[127.0.0.1]`.
fn hello_name(public_url: &PublicUrl) -> ClientId {
    let url = reqwest::Url::parse(public_url.as_str()).ok();
    let Some(host) = url.as_ref().and_then(reqwest::Url::host_str) else { return ClientId::default() };
    match host.trim_matches(['[', ']']).parse() {
        Ok(IpAddr::V4(address)) => ClientId::Ipv4(address),
        Ok(IpAddr::V6(address)) => ClientId::Ipv6(address),
        Err(_) => ClientId::Domain(host.to_owned()),
    }
}

/// Whether a host is this machine.
fn is_local(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost") || address.is_ok_and(|address| address.is_loopback())
}

struct Smtp {
    from: Mailbox,
    transport: AsyncSmtpTransport<Tokio1Executor>,
}

#[async_trait]
impl Mailer for Smtp {
    async fn send(&self, email: &Email) -> Result<(), MailError> {
        let to: Mailbox = email.to.parse().map_err(|_| MailError::Refused(None))?;
        let message = Message::builder()
            .message_id(Some(format!("<{}@{}>", Uuid::new_v4(), self.from.email.domain())))
            .from(self.from.clone())
            .to(to)
            .subject(email.subject.clone())
            .header(ContentType::TEXT_PLAIN)
            .body(email.text.expose().to_owned())
            .map_err(|_| MailError::Refused(None))?;
        self.transport.send(message).await.map(drop).map_err(|error| mail_error(&error))
    }
}

/// Returns only the reply's code: its text may repeat an address.
fn mail_error(error: &Error) -> MailError {
    let code = error.status().and_then(|code| code.to_string().parse().ok());
    if error.is_permanent() { MailError::Refused(code) } else { MailError::Failed(code) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_control::SecretText;
    use tokio::{
        io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
        net::TcpListener,
    };

    fn args(url: &str, from: Option<&str>, public: Option<&str>) -> MailArgs {
        MailArgs {
            smtp_url: url.parse().ok(),
            mail_from: from.map(str::to_owned),
            public_url: public.map(str::to_owned),
        }
    }

    /// Starts a mail server for one e-mail, and returns the lines it receives. `end` is its reply to the e-mail itself.
    async fn server(end: &'static str) -> (u16, tokio::task::JoinHandle<Vec<String>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let received = tokio::spawn(async move {
            let (stream, _) = listener.accept().await.unwrap();
            let (read, mut write) = stream.into_split();
            let mut lines = BufReader::new(read).lines();
            let mut received = Vec::new();
            let mut in_message = false;
            write.write_all(b"220 here\r\n").await.unwrap();
            while let Ok(Some(line)) = lines.next_line().await {
                received.push(line.clone());
                let answer = match (in_message, line.as_str()) {
                    (true, ".") => {
                        in_message = false;
                        end
                    }
                    (true, _) => continue,
                    (false, "DATA") => {
                        in_message = true;
                        "354 go on"
                    }
                    (false, "QUIT") => break,
                    (false, _) => "250 fine",
                };
                write.write_all(format!("{answer}\r\n").as_bytes()).await.unwrap();
            }
            received
        });
        (port, received)
    }

    fn email() -> Email {
        Email {
            to: "grace@example.org".to_owned(),
            subject: "Einladung für Grace".to_owned(),
            text: SecretText::new("Hello,\n\nhttps://charter.example/invitation#chi_secret\n.\nend\n"),
        }
    }

    async fn sent(end: &'static str) -> (Result<(), MailError>, Vec<String>) {
        let (port, received) = server(end).await;
        let args = args(
            &format!("smtp://127.0.0.1:{port}"),
            Some("Charter <charter@example.org>"),
            Some("https://charter.example"),
        );
        let mailer = args.mailer().unwrap().unwrap();
        let result = mailer.send(&email()).await;
        drop(mailer);
        (result, received.await.unwrap())
    }

    #[tokio::test]
    async fn email_reaches_mail_server_unchanged() {
        let (result, received) = sent("250 taken").await;
        assert_eq!(result, Ok(()));
        assert!(
            received.iter().any(|line| line.starts_with("MAIL FROM:<charter@example.org>")),
            "{received:?}"
        );
        assert!(received.iter().any(|line| line == "RCPT TO:<grace@example.org>"), "{received:?}");
        assert!(received.iter().any(|line| line.starts_with("Content-Type: text/plain")), "{received:?}");
        assert!(
            received.iter().any(|line| line == "https://charter.example/invitation#chi_secret"),
            "{received:?}"
        );
        assert!(
            received.iter().any(|line| line == "end"),
            "a lone dot does not end the e-mail: {received:?}"
        );
    }

    #[tokio::test]
    async fn refused_email_returns_only_reply_code_and_permanence() {
        assert_eq!(sent("550 no such user grace@example.org").await.0, Err(MailError::Refused(Some(550))));
        assert_eq!(sent("451 later").await.0, Err(MailError::Failed(Some(451))));
        let closed = args("smtp://127.0.0.1:1", Some("c@example.org"), Some("https://charter.example"));
        assert_eq!(closed.mailer().unwrap().unwrap().send(&email()).await, Err(MailError::Failed(None)));
    }

    #[test]
    fn mail_requires_tls_sender_and_public_url() {
        let from = Some("c@example.org");
        let public = Some("https://charter.example");
        let refused = |url: &str, from, public| {
            let failure = args(url, from, public).mailer().err().unwrap_or_else(|| panic!("{url} is taken"));
            assert!(!failure.message.contains("hunter2"), "{}", failure.message);
            failure.message
        };
        for url in [
            "smtps://u:hunter2@mail.example",
            "smtp://u:hunter2@mail.example?tls=required",
            "smtp://[::1]:25",
        ] {
            // Creating the transport opens no connection.
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            let _inside = runtime.enter();
            assert!(args(url, from, public).mailer().unwrap().is_some(), "{url}");
        }
        for url in ["smtp://u:hunter2@mail.example", "smtp://u:hunter2@mail.example?tls=opportunistic"] {
            assert!(refused(url, from, public).contains("TLS"), "{url}");
        }
        refused("http://u:hunter2@mail.example", from, public);
        refused("hunter2", from, public);
        assert!(refused("smtps://mail.example", None, public).contains("sender"));
        refused("smtps://mail.example", Some("nobody"), public);
        assert!(refused("smtps://mail.example", from, None).contains("links"));
        for public in ["charter.example", "ftp://charter.example", "https://x/?a=b", "https://x/#a"] {
            refused("smtps://mail.example", from, Some(public));
        }
        assert!(args("none", None, None).mailer().unwrap().is_none());
    }

    #[tokio::test]
    async fn google_gets_a_message_id_and_the_public_host_in_ehlo() {
        let (_, received) = sent("250 taken").await;
        assert_eq!(received[0], "EHLO charter.example");
        let id = received.iter().find_map(|line| line.strip_prefix("Message-ID: <")).unwrap();
        assert!(Uuid::parse_str(id.strip_suffix("@example.org>").unwrap()).is_ok(), "{id}");
    }

    #[test]
    fn password_that_is_not_percent_encoded_is_named_as_the_cause() {
        for password in ["ab/cd", "12/cd", "12?cd", "12#cd"] {
            let url = format!("smtps://u:{password}@mail.example");
            let failure =
                args(&url, Some("c@example.org"), Some("https://charter.example")).check().unwrap_err();
            assert!(failure.hints.iter().any(|hint| hint.contains("%2F")), "{password}");
        }
    }
}
