//! Signs in with NTLM or with Kerberos, as the address says. It never tries the one because the other failed.

use super::address::{Mechanism, ShareAddress};
use crate::text::read_file;
use charter_acl::Error;
use smb2::{
    KerberosCredentials, Session,
    auth::kerberos::ccache::{CCache, parse_ccache},
    client::connection::Connection,
    types::status::NtStatus,
};
use std::path::Path;

const NTLM_BLOCKED: NtStatus = NtStatus(0xC000_0418);

/// What proves who the user of a share is.
#[derive(Clone, Copy)]
pub enum Credential<'a> {
    Password(&'a str),
    /// A file of Kerberos tickets, as `kinit` writes it.
    Tickets(&'a Path),
}

pub(super) async fn sign_in(
    connection: &mut Connection,
    address: &ShareAddress,
    credential: Credential<'_>,
) -> Result<Session, Error> {
    let ShareAddress { host, user, domain, mechanism, .. } = address;
    let principal = |username: String, password: &str, kdc: &str| KerberosCredentials {
        username,
        password: password.to_owned(),
        realm: domain.to_uppercase(),
        kdc_address: kdc.to_owned(),
    };
    let session = match (mechanism, credential) {
        (Mechanism::Ntlm, Credential::Password(password)) => {
            Session::setup(connection, user, password, domain).await
        }
        (Mechanism::Ntlm, Credential::Tickets(_)) => {
            return Err(Error::Failed("tickets need an address that ends with `?kerberos`".to_owned()));
        }
        (Mechanism::Kerberos { kdc: None }, Credential::Password(_)) => {
            let cause =
                "with a password, Kerberos needs a domain controller: end the address with `?kerberos=HOST`";
            return Err(Error::Failed(cause.to_owned()));
        }
        (Mechanism::Kerberos { kdc: Some(kdc) }, Credential::Password(password)) => {
            Session::setup_kerberos(connection, &principal(user.clone(), password, kdc), host).await
        }
        (Mechanism::Kerberos { kdc }, Credential::Tickets(file)) => {
            let tickets = usable_tickets(file, address, kdc.is_some());
            let tickets =
                tickets.map_err(|cause| Error::NotAuthenticated(format!("{}: {cause}", file.display())))?;
            let holder = principal(holder_of(&tickets), "", kdc.as_deref().unwrap_or_default());
            Session::setup_kerberos_from_ccache(connection, &holder, host, &tickets).await
        }
    };
    session.map_err(|error| refusal(address, &error))
}

fn holder_of(tickets: &CCache) -> String {
    tickets.default_principal.components.join("/")
}

/// Returns the tickets that have not expired, if they lead to the server.
fn usable_tickets(file: &Path, address: &ShareAddress, has_kdc: bool) -> Result<CCache, String> {
    let ShareAddress { host, user, domain, .. } = address;
    let bytes = read_file(file).map_err(|error| format!("{error}: run `kinit`"))?;
    let mut tickets =
        parse_ccache(&bytes).map_err(|error| format!("it is not a file of tickets: {error}"))?;
    let holder = format!("{}@{}", holder_of(&tickets), tickets.default_principal.realm);
    // Refuse another user's tickets, because the journal records the user in the `smb://` URL.
    if holder.to_lowercase() != format!("{user}@{domain}").to_lowercase() {
        return Err(format!("these are the tickets of {}, not of {user}@{domain}", holder.escape_debug()));
    }
    let now = chrono::Utc::now().timestamp();
    tickets.credentials.retain(|ticket| i64::from(ticket.endtime) > now);
    if tickets.find_service_ticket("cifs", host, domain).is_some() {
        Ok(tickets)
    } else if tickets.find_tgt(domain).is_none() {
        Err("its tickets have expired, or are for other servers: run `kinit`".to_owned())
    } else if has_kdc {
        Ok(tickets)
    } else {
        Err(format!(
            "it has no ticket for this server: run `kvno cifs/{host}`, or end the address with `?kerberos=HOST`"
        ))
    }
}

fn refusal(address: &ShareAddress, error: &smb2::Error) -> Error {
    let host = &address.host;
    let account = address.account();
    // A domain controller's own words may be in it.
    let cause = error.to_string().replace(char::is_control, " ");
    match (error, &address.mechanism) {
        (smb2::Error::Protocol { status, .. }, mechanism) => {
            let advice = advice(*status, mechanism);
            Error::NotAuthenticated(format!("{host} refused to sign in {account}: {status}{advice}"))
        }
        (smb2::Error::GuestSessionRefused { .. }, _) => Error::NotAuthenticated(cause),
        (smb2::Error::Auth { .. }, Mechanism::Kerberos { .. }) => Error::NotAuthenticated(format!(
            "{account} got no ticket for cifs/{host}. {cause}. Code 6 is an unknown user, 7 an unknown server, \
             18 a locked account, 24 a wrong password or case of the name, and 37 a wrong clock"
        )),
        (_, Mechanism::Kerberos { kdc: Some(kdc) }) => {
            Error::Failed(format!("can't sign in to {host} by way of {kdc}: {cause}"))
        }
        _ => Error::Failed(format!("can't sign in to {host}: {cause}")),
    }
}

/// Explains the statuses that a user would otherwise take for a wrong password.
fn advice(status: NtStatus, mechanism: &Mechanism) -> String {
    if *mechanism != Mechanism::Ntlm {
        return ". It did not accept the ticket: check the clocks, and the server's name in the domain"
            .to_owned();
    }
    let cause = match status {
        NTLM_BLOCKED => "NTLM is blocked there",
        NtStatus::NOT_SUPPORTED => "NTLM may be turned off there",
        NtStatus::ACCOUNT_RESTRICTION => "The account may be in Protected Users, who get no NTLM",
        NtStatus::ACCESS_DENIED => "It may require a target name, which is not sent with NTLM",
        _ => return String::new(),
    };
    format!(". {cause}: use Kerberos, with smb://REALM;USER@HOST/SHARE?kerberos=CONTROLLER")
}
