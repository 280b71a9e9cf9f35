//! The port through which e-mail leaves the server.

use crate::secret::SecretText;
use async_trait::async_trait;
use std::fmt;

/// An e-mail. It may contain a secret, so `Debug` shows nothing of it.
#[derive(Clone)]
pub struct Email {
    pub to: String,
    pub subject: String,
    /// The body, as plain text.
    pub text: SecretText,
}

impl fmt::Debug for Email {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Email(…)")
    }
}

/// Why an e-mail was not sent. Contains no address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MailError {
    /// The address is invalid, or the mail server refuses the e-mail permanently. It is not attempted again.
    #[error("the mail server rejected it{}", reply(*.0))]
    Refused(Option<u16>),
    /// The mail server is unreachable or busy. Another attempt may succeed.
    #[error("the mail server can't be reached or is busy{}", reply(*.0))]
    Failed(Option<u16>),
}

fn reply(code: Option<u16>) -> String {
    code.map(|code| format!(" (reply {code})")).unwrap_or_default()
}

/// Sends e-mails through a mail server.
#[async_trait]
pub trait Mailer: Send + Sync {
    async fn send(&self, email: &Email) -> Result<(), MailError>;
}
