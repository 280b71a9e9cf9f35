//! Creates the first administrator, and recovers one from the host.

use crate::{
    accounts::Accounts,
    error::IdentityError,
    secret::{SecretText, hash_of},
    typed_code,
    users::PreparedUser,
};
use charter_commands::{Code, RecoverAdministrator, Setup};
use charter_engine::{CommandError, Receipt, Request, RequestMeta, StartError};
use charter_events::{NameTag, Profile, Sealed, SealedProfile, UserId};
use charter_policy::Caller;
use charter_store::{CredentialKind, SecretHash, SecretWrite};

/// 26 characters of five bits: 130 random bits.
const CODE_CHARS: usize = 26;
/// A hyphen separates groups of this many characters.
const CODE_GROUP_CHARS: usize = 5;

/// The account that becomes an administrator.
#[derive(Clone)]
pub enum RecoveryTarget {
    /// An existing account. It gets a new password if one is given.
    Existing(UserId),
    New(Profile),
}

/// An administrator recovered from the host.
#[derive(Debug, Clone, Copy)]
pub struct RecoveredAdministrator {
    pub user: UserId,
    pub receipt: Receipt,
}

impl Accounts {
    /// Creates a new setup code while there never was an administrator. The previous one becomes invalid, whichever
    /// server showed it.
    pub async fn renew_setup_code(&self) -> Result<Option<SecretText>, StartError> {
        if !self.setup_is_open() {
            self.store.write_secrets(&[SecretWrite::ClearSetupCode]).await?;
            return Ok(None);
        }
        let code = typed_code::new::<CODE_CHARS>(CODE_GROUP_CHARS).ok_or(StartError::NoRandomness)?;
        self.store.write_secrets(&[SecretWrite::PutSetupCode { hash: code_hash(&code) }]).await?;
        Ok(Some(code))
    }

    /// Whether the first administrator can still be created: only while there never was one.
    pub fn setup_is_open(&self) -> bool {
        let profile = SealedProfile {
            sealed: Sealed::new(&[]),
            username: NameTag::new([0; 32]),
            login_name: None,
            external_id: None,
            identity: None,
        };
        let command = Setup { user: UserId::UNKNOWN, profile, has_password: true };
        let request = Request::by_system(command);
        // Evaluates the rule of the command itself, so that there is only one.
        match self.engine.dry_run(&request) {
            Ok(_) => true,
            Err(refusal) => refusal.code != Code::SetupClosed,
        }
    }

    /// Creates the first administrator, for a caller with the setup code.
    ///
    /// # Errors
    /// [`IdentityError::WrongSecret`] when the code is wrong; `setup_closed` once there was an administrator.
    pub async fn setup(
        &self,
        code: &SecretText,
        profile: Profile,
        password: SecretText,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        // Wrong codes are not counted: 130 random bits can't be guessed, and the owner of the code must not be locked
        // out.
        if !self.engine.sync().await {
            return Err(CommandError::Unavailable { reason: "the database can't be reached" }.into());
        }
        if self.setup_is_open() {
            let expected = self.store.installation_secrets().await?.setup_code_hash;
            // The hashes are compared, in constant time.
            if expected.as_ref() != Some(&code_hash(code)) {
                return Err(IdentityError::WrongSecret { what: "setup code" });
            }
        }
        let PreparedUser { user, profile: encrypted, key } = self.prepare_user(&profile)?;
        let command = Setup { user, profile: encrypted, has_password: true };
        let secrets = vec![key, SecretWrite::ClearSetupCode];
        let request = Request { secrets, ..Request::new(Caller::System, command.into(), meta) };
        self.submit_with_password(request, user, &password, Some(&profile)).await
    }

    /// Makes a user a permanent administrator, for a caller with access to the host. The log records the system as the
    /// caller.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn recover_administrator(
        &self,
        target: RecoveryTarget,
        password: Option<SecretText>,
        meta: RequestMeta,
    ) -> Result<RecoveredAdministrator, IdentityError> {
        let has_password = password.is_some();
        let (command, secrets, names) = match target {
            RecoveryTarget::New(names) => {
                let PreparedUser { user, profile, key } = self.prepare_user(&names)?;
                let command = RecoverAdministrator { user, profile: Some(profile), has_password };
                (command, vec![key], Some(names))
            }
            RecoveryTarget::Existing(user) => {
                let names = self.profile(user).await;
                let sessions = SecretWrite::RemoveCredentialsOf { user, kind: Some(CredentialKind::Session) };
                (RecoverAdministrator { user, profile: None, has_password }, vec![sessions], names)
            }
        };
        let user = command.user;
        let request = Request { secrets, ..Request::new(Caller::System, command.into(), meta) };
        let receipt = match &password {
            Some(password) => self.submit_with_password(request, user, password, names.as_ref()).await?,
            None => self.engine.submit(request).await?,
        };
        Ok(RecoveredAdministrator { user, receipt })
    }
}

/// The hash of a setup code. Users type the code, so case and hyphens are ignored.
fn code_hash(code: &SecretText) -> SecretHash {
    SecretHash::new(hash_of(&format!("setup_{}", typed_code::plain(code).expose())))
}

// A code has at least 128 random bits.
const _: () = assert!(CODE_CHARS * 5 >= 128);

impl std::fmt::Debug for RecoveryTarget {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Existing(user) => f.debug_tuple("Existing").field(user).finish(),
            Self::New(_) => f.write_str("New(…)"),
        }
    }
}
