//! Users and their credentials: encrypted profiles, passwords, factors, sessions, API tokens, links and e-mail.
//!
//! The only crate that handles secrets and decrypts personal data. Each use case prepares one command
//! (validates, hashes, encrypts, creates ids) and submits it to the engine; the command decides what is allowed.
//! Secrets are stored as hashes outside the log, in the transaction of the command. Must not know HTTP or SMTP.

mod accounts;
mod admin_reset_link;
mod attempt_limiter;
mod authenticate;
mod cache;
pub mod codes;
mod common_passwords;
mod config;
mod credential_cache;
mod email_templates;
mod error;
mod escalation_notices;
mod factors;
mod find_user;
mod forced_sign_out;
mod gateway_sessions;
mod handover;
mod integrations;
mod invitations;
mod kept_names;
mod listener;
mod mail_port;
mod mail_queue;
mod missing_keys;
mod name_index;
mod namesakes;
mod new_names;
mod notices;
mod one_time_links;
mod password_reset;
mod password_users;
mod passwords;
mod profile_cache;
mod profile_encryption;
mod profiles;
mod provision;
mod recent_sign_in;
mod secret;
mod security_notices;
mod self_service_rate_limit;
mod session_codes;
mod sessions;
mod setup;
mod sign_in;
mod sign_in_history;
mod sign_in_records;
mod signed_in;
mod slugs;
mod step_up;
mod terminal_sessions;
#[cfg(feature = "test-support")]
mod test_support;
mod tokens;
mod typed_code;
mod user_goals;
mod user_search;
mod users;

pub use accounts::Accounts;
pub use admin_reset_link::IssuedResetLink;
pub use authenticate::{AuthError, Authenticated};
pub use config::{AccountsConfig, FactorRequirement, PasswordUsers, SignInLimits};
pub use error::IdentityError;
pub use factors::{
    AddedFactor, CodeEnrolment, Enrolment, EnrolmentAnswer, EnrolmentOptions, FactorInfo, FactorProof,
    NewPasskey, PasskeyChallenge, PasskeyEnrolment, PasskeyProof, ProofOptions, ReplacedCodes,
};
pub use find_user::is_id;
pub use handover::WaysIn;
pub use integrations::NewIntegration;
pub use invitations::{InvitationAcceptance, IssuedInvitation};
pub use mail_port::{Email, MailError, Mailer};
pub use mail_queue::EmailStatus;
pub use new_names::is_email_address;
pub use notices::{Notice, QueueShare};
pub use one_time_links::{INVITATION_PREFIX, PendingLink, RESET_PREFIX, is_invitation_secret};
pub use passwords::{PASSWORD_CHARS_MAX, PASSWORD_CHARS_MIN};
pub use profile_encryption::{EMAIL_BYTES_MAX, LOGIN_NAME_CHARS_MAX, decrypt_profile, name_tags};
pub use provision::{
    AccountChange, GroupChange, MemberChange, NewAccount, NewGroup, ProvisionedUser, is_in_directory,
};
pub use secret::{OneTimeLink, SESSION_PREFIX, SecretText, TOKEN_PREFIX};
pub use sessions::SessionInfo;
pub use setup::{RecoveredAdministrator, RecoveryTarget};
pub use sign_in::SignInError;
pub use sign_in_history::{SignInPage, SignInQuery};
pub use sign_in_records::entry::{SignInEntry, SignInOutcome, SignInProof};
pub use signed_in::SignedIn;
pub use step_up::Proof;
pub use tokens::{IssuedToken, NewToken, TokenInfo};
pub use user_goals::{PlannedUser, WantedUser};
pub use user_search::{NAMED_USERS_MAX, NameSearchError, UserOrder, UserQuery};
pub use users::{ChangedPassword, NewUser, ProfilePatch};
