//! The subjects and texts of e-mails. The texts are plain text, so what users wrote in them is never markup.

use crate::{
    secret::{OneTimeLink, SecretText},
    security_notices::{ChangedBy, SecurityChange, SecurityNotice},
};
use charter_events::{DisplayName, FactorKind, Profile, Timestamp};

/// The subject and the text of an e-mail.
type SubjectAndText = (String, SecretText);

/// What every e-mail with a one-time link says.
pub(crate) struct LinkMessage<'a> {
    pub(crate) installation: Option<&'a DisplayName>,
    pub(crate) server: Option<&'a str>,
    pub(crate) link: &'a OneTimeLink,
    pub(crate) names: Option<&'a Profile>,
    pub(crate) expires_at: Timestamp,
}

pub(crate) fn installation_name(installation: Option<&DisplayName>) -> &str {
    installation.map_or("Charter", DisplayName::as_str)
}

pub(crate) fn greeting(names: Option<&Profile>) -> String {
    let shown = names.and_then(|names| names.display_name.as_ref()).map(DisplayName::as_str);
    shown
        .or_else(|| names.map(|names| names.username.as_str()))
        .map_or_else(|| "Hello,".to_owned(), |name| format!("Hello {name},"))
}

/// A time for people, such as `3 March 2027, 15:14 UTC`.
fn date_and_time(time: Timestamp) -> String {
    const MONTHS: [&str; 12] = [
        "January",
        "February",
        "March",
        "April",
        "May",
        "June",
        "July",
        "August",
        "September",
        "October",
        "November",
        "December",
    ];
    // RFC 3339, in UTC.
    let text = time.to_string();
    let part = |range: std::ops::Range<usize>| text.get(range).unwrap_or_default();
    let month = part(5..7).parse::<usize>().ok().and_then(|month| MONTHS.get(month.checked_sub(1)?));
    match month {
        Some(month) => {
            format!("{} {month} {}, {} UTC", part(8..10).trim_start_matches('0'), part(0..4), part(11..16))
        }
        None => text,
    }
}

/// Instructions for using a link: in a browser, or with the command line, which prompts for the part after `#`.
fn link_instructions(link: &OneTimeLink, server: Option<&str>, verb: &str) -> String {
    let shown = link.url.as_ref().unwrap_or(&link.secret).expose();
    let at = server.map(|url| format!(" --server {url}")).unwrap_or_default();
    format!("    {shown}\n\nOr run this command, which asks for the link:\n\n    charter {verb}{at}\n")
}

/// The e-mail to an invited user. Where not all users may have a password, the invitation is accepted at the identity
/// provider, in a browser.
pub(crate) fn invitation(message: LinkMessage<'_>, by_password: bool) -> SubjectAndText {
    let LinkMessage { installation, server, link, names, expires_at } = message;
    let name = installation_name(installation);
    let username = names.map(|names| format!("\nYour username is {}.\n", names.username)).unwrap_or_default();
    let how = if by_password {
        format!(
            "To accept, choose a password with this link:\n\n{}",
            link_instructions(link, server, "user invitation accept")
        )
    } else {
        format!("To accept, open this link:\n\n    {}\n", link.url.as_ref().unwrap_or(&link.secret).expose())
    };
    let text = format!(
        "{}\n\nYou are invited to {name}. {how}{username}\n\
         The link works once, until {}. If you did not expect this message, ignore it.\n",
        greeting(names),
        date_and_time(expires_at),
    );
    (format!("Invitation to {name}"), SecretText::new(text))
}

/// The e-mail to a user who requested a password reset.
pub(crate) fn password_reset(message: LinkMessage<'_>) -> SubjectAndText {
    let LinkMessage { installation, server, link, names, expires_at } = message;
    let name = installation_name(installation);
    let text = format!(
        "{}\n\nWe received a request to reset the password of your account at {name}. To choose a new password, open \
         this link:\n\n{}\nThe link works once, until {}. You will be signed out everywhere. If you did not request \
         this, ignore this message: your password does not change.\n",
        greeting(names),
        link_instructions(link, server, "account reset-password"),
        date_and_time(expires_at),
    );
    (format!("Reset your password at {name}"), SecretText::new(text))
}

/// The e-mail to a user for whom an administrator created a password reset link.
pub(crate) fn admin_password_reset(message: LinkMessage<'_>) -> SubjectAndText {
    let LinkMessage { installation, server, link, names, expires_at } = message;
    let name = installation_name(installation);
    let text = format!(
        "{}\n\nAn administrator of {name} asks you to choose a new password. Open this link:\n\n{}\n\
         The link works once, until {}. You were signed out everywhere: sign in with the new password.\n",
        greeting(names),
        link_instructions(link, server, "account reset-password"),
        date_and_time(expires_at),
    );
    (format!("Choose a new password at {name}"), SecretText::new(text))
}

/// The e-mail to an administrator who requested a password reset. It contains no link, because administrators can't
/// reset their password by e-mail.
pub(crate) fn administrator_reset(installation: Option<&DisplayName>) -> SubjectAndText {
    let name = installation_name(installation);
    let text = format!(
        "Hello,\n\nWe received a request to reset the password of your account at {name}. Your account is privileged, \
         so its password can't be reset by e-mail. Ask an administrator to reset it. If there is no other \
         administrator, run `charter system recover-admin` on the server.\n\nIf you did not request this, ignore this \
         message: your password does not change.\n"
    );
    (format!("Your password at {name}"), SecretText::new(text))
}

/// The e-mail to a user after changes to how their account is accessed.
pub(crate) fn notice(
    installation: Option<&DisplayName>,
    server: Option<&str>,
    names: Option<&Profile>,
    notice: &SecurityNotice,
) -> SubjectAndText {
    let name = installation_name(installation);
    let changes: String = notice.changes.iter().map(|change| format!("- {}\n", describe(change))).collect();
    let by = match notice.by {
        ChangedBy::User => "The change was made with your own password, session, token or link.",
        ChangedBy::Administrator => {
            "The change was made by an administrator, or by a program that manages accounts."
        }
        ChangedBy::Host => "The change was made on the server itself.",
    };
    let at = server.map(|url| format!(" at {url}")).unwrap_or_default();
    let what_to_do = match notice.by {
        ChangedBy::User => format!(
            "If this was not you, another person has access to your account. Sign in{at}, change your password, end \
             all sessions, and revoke the tokens that you don't recognize. If you can't sign in, tell an administrator \
             at once."
        ),
        ChangedBy::Administrator | ChangedBy::Host => {
            "If you did not expect this, ask an administrator. Replies to this message are not read."
                .to_owned()
        }
    };
    let text = format!(
        "{}\n\nYour account at {name} was changed on {}:\n\n{changes}\n{by}\n\n{what_to_do}\n",
        greeting(names),
        date_and_time(notice.at),
    );
    (format!("Your account at {name} was changed"), SecretText::new(text))
}

fn describe(change: &SecurityChange) -> String {
    match change {
        SecurityChange::PasswordSet => "Your password was changed.".to_owned(),
        SecurityChange::PasswordRemoved => "Your password was removed.".to_owned(),
        SecurityChange::Address => {
            "Your e-mail address was changed. From now on, messages go to the new address.".to_owned()
        }
        SecurityChange::IdentityLinked => {
            "You now sign in with another identity at the identity provider.".to_owned()
        }
        SecurityChange::IdentityUnlinked => {
            "You can no longer sign in with the identity provider.".to_owned()
        }
        SecurityChange::TokenIssued(name) => format!("An API token was issued: {name}"),
        SecurityChange::TokenRevoked(name) => format!("An API token was revoked: {name}"),
        SecurityChange::FactorAdded(FactorKind::Code) => "An authenticator app was added.".to_owned(),
        SecurityChange::FactorAdded(FactorKind::Passkey) => "A passkey was added.".to_owned(),
        SecurityChange::FactorAdded(FactorKind::RecoveryCodes) => "New recovery codes were made.".to_owned(),
        SecurityChange::FactorRemoved(FactorKind::Code) => "An authenticator app was removed.".to_owned(),
        SecurityChange::FactorRemoved(FactorKind::Passkey) => "A passkey was removed.".to_owned(),
        SecurityChange::FactorRemoved(FactorKind::RecoveryCodes) => {
            "Your earlier recovery codes no longer work.".to_owned()
        }
    }
}
