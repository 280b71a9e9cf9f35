//! The options of `charter feed`, and the subject of each permission.

use crate::exit::{Failure, Outcome};
use charter_bus_nats::{FeedSubjectName, InvalidFeedSubject};
use charter_events::PermissionKey;
use charter_server::input::SecretArg;
use std::{path::PathBuf, str::FromStr};

/// A server holds about 128 waiting requests of one caller.
const PERMISSIONS_MAX: usize = 100;
const PLACEHOLDER: &str = "{permission}";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The permission, such as docs.doc.read. With --publish, you can name up to 100 permissions
    #[arg(required = true, value_name = "PERMISSION")]
    pub(super) permissions: Vec<PermissionKey>,
    /// Only objects of this type
    #[arg(long = "type", value_name = "TYPE")]
    pub(super) object_type: Option<String>,
    /// Only this folder and everything in it
    #[arg(long)]
    pub(super) folder: Option<String>,
    /// Where to begin without a cursor, and after the history was replaced
    #[arg(long, value_enum, default_value_t = Start::State)]
    pub(super) start: Start,
    /// Continue at a cursor that an earlier run printed
    #[arg(long, conflicts_with = "publish")]
    pub(super) cursor: Option<String>,
    /// Wait for further changes until interrupted, and reconnect after an outage
    #[arg(long)]
    pub(super) follow: bool,
    /// Publish CloudEvents to this subject of a JetStream stream, and continue after the subject's last message.
    /// Several permissions need a subject that contains {permission}, such as access.{permission}
    #[arg(long, value_name = "SUBJECT")]
    pub(super) publish: Option<SubjectPattern>,
    /// The NATS server to publish to: nats://USER:PASSWORD@HOST:PORT. Set a URL with a password as a variable: other
    /// users of this machine can see arguments
    #[arg(long, env = "CHARTER_NATS_URL", hide_env_values = true, value_name = "URL")]
    pub(super) nats_url: Option<SecretArg>,
    /// Credentials file of the NATS user, as `nsc` writes it
    #[arg(long, env = "CHARTER_NATS_CREDENTIALS", value_name = "FILE")]
    pub(super) nats_credentials: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Start {
    /// With all access that exists now
    State,
    /// With the next change
    Now,
}

/// The name of a subject, which may contain the placeholder for a permission.
#[derive(Debug, Clone)]
pub(super) struct SubjectPattern(String);

impl FromStr for SubjectPattern {
    type Err = InvalidFeedSubject;

    fn from_str(text: &str) -> Result<Self, InvalidFeedSubject> {
        text.replace(PLACEHOLDER, "permission").parse::<FeedSubjectName>()?;
        Ok(Self(text.to_owned()))
    }
}

impl SubjectPattern {
    pub(super) fn subject_of(&self, permission: &PermissionKey) -> Outcome<FeedSubjectName> {
        let subject = self.0.replace(PLACEHOLDER, permission.as_str());
        subject.parse().map_err(|error| Failure::usage(format!("`{subject}` can't be used: {error}")))
    }
}

impl Args {
    pub(super) fn require_subject_for_each_permission(&self) -> Outcome<()> {
        if self.permissions.len() > PERMISSIONS_MAX {
            return Err(Failure::usage(format!(
                "one command publishes at most {PERMISSIONS_MAX} permissions"
            )));
        }
        let has_placeholder = self.publish.as_ref().is_some_and(|pattern| pattern.0.contains(PLACEHOLDER));
        if self.permissions.len() > 1 && !has_placeholder {
            return Err(Failure::usage("each of several permissions needs its own subject")
                .hint("use `--publish 'access.{permission}'`, or name one permission"));
        }
        Ok(())
    }
}
