//! `smb://DOMAIN;user@host:port/share?kerberos=controller`, and the ways to write a path in that share.

use crate::path::{ObjectPath, fold};
use percent_encoding::percent_decode_str;
use std::str::FromStr;

const PORT: u16 = 445;
const ADDRESS_BYTES_MAX: usize = 1024;

/// A share of a file server, and the user who signs in to it. It never holds a password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareAddress {
    pub(super) domain: String,
    pub(super) user: String,
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) share: String,
    pub(super) mechanism: Mechanism,
    text: String,
}

/// How the user signs in. It is a part of the address, so an apply can't use a weaker one than its plan did.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Mechanism {
    Ntlm,
    Kerberos {
        /// The `HOST[:PORT]` that issues tickets. Without it, the user needs one for the server already.
        kdc: Option<String>,
    },
}

impl Mechanism {
    /// Reads what follows the `?` of an address.
    fn parse(option: &str) -> Option<Self> {
        let is_in_host = |c: char| c.is_ascii_alphanumeric() || "-_.:[]".contains(c);
        match option.split_once('=') {
            None if option == "kerberos" => Some(Self::Kerberos { kdc: None }),
            Some(("kerberos", kdc)) if !kdc.is_empty() && kdc.chars().all(is_in_host) => {
                Some(Self::Kerberos { kdc: Some(kdc.to_owned()) })
            }
            _ => None,
        }
    }
}

impl FromStr for ShareAddress {
    type Err = &'static str;

    /// An error never repeats the text, which may hold a password by mistake.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const FORM: &str =
            "the address of a share is smb://[DOMAIN;]USER@HOST[:PORT]/SHARE[?kerberos[=HOST]]";
        let text = text.trim_end_matches('/');
        let rest = text.strip_prefix("smb://").filter(|_| text.len() <= ADDRESS_BYTES_MAX).ok_or(FORM)?;
        let (account, rest) = rest.rsplit_once('@').ok_or(FORM)?;
        if account.contains(':') {
            return Err("the address of a share can't hold a password");
        }
        let (server, share) = rest.split_once('/').ok_or(FORM)?;
        let (share, mechanism) = match share.split_once('?') {
            Some((share, option)) => (share.trim_end_matches('/'), Mechanism::parse(option).ok_or(FORM)?),
            None => (share, Mechanism::Ntlm),
        };
        let (host, port) = match server.rsplit_once(':').filter(|_| !server.ends_with(']')) {
            Some((host, port)) => (host, port.parse().map_err(|_| FORM)?),
            None => (server, PORT),
        };
        let decode = |part| percent_decode_str(part).decode_utf8().map(String::from).map_err(|_| FORM);
        let (domain, user) = account.split_once([';', '\\']).unwrap_or(("", account));
        let domain = decode(domain)?;
        let user = decode(user)?;
        let share = decode(share)?;
        if user.is_empty() || host.is_empty() || share.is_empty() || share.contains(['/', '\\']) {
            return Err(FORM);
        }
        if mechanism != Mechanism::Ntlm && domain.is_empty() {
            return Err("Kerberos needs the realm before the user, as in smb://CORP.EXAMPLE;USER@HOST/SHARE");
        }
        Ok(Self { domain, user, host: host.to_owned(), port, share, mechanism, text: text.to_owned() })
    }
}

impl ShareAddress {
    /// Returns the address as it was written.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub fn uses_kerberos(&self) -> bool {
        self.mechanism != Mechanism::Ntlm
    }

    /// Returns the user, as Windows writes them.
    pub fn account(&self) -> String {
        if self.domain.is_empty() { self.user.clone() } else { format!("{}\\{}", self.domain, self.user) }
    }

    /// Returns a text that is the same for all users of the share.
    pub(crate) fn location(&self) -> String {
        fold(&format!("smb://{}:{}/{}", self.host, self.port, self.share))
    }

    /// Reads `/folder`, `\\host\share\folder`, or `c:\folder` if the share is `c$`.
    pub(crate) fn path(&self, text: &str) -> Result<ObjectPath, String> {
        let path = ObjectPath::parse(text)?;
        if text.starts_with("//") || text.starts_with(r"\\") {
            let is_here = path.names().take(2).map(fold).eq([fold(&self.host), fold(&self.share)]);
            let elsewhere = || format!("`{text}` is not in the share //{}/{}", self.host, self.share);
            return is_here.then(|| path.skip(2)).ok_or_else(elsewhere);
        }
        match path.drive() {
            Some(drive) if self.share.eq_ignore_ascii_case(&format!("{drive}$")) => Ok(path.skip(1)),
            Some(drive) => Err(format!(
                "`{text}` is a path on a drive: write it from the top of the share `{}`, or use the share `{drive}$`",
                self.share
            )),
            None => Ok(path),
        }
    }
}
