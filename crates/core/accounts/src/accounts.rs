//! [`Accounts`]: the caches, limits and locks that the use cases of this crate share.

use crate::{
    attempt_limiter::AttemptLimiter,
    cache::Cache,
    config::{AccountsConfig, SignInLimits},
    credential_cache::{CachedCredential, LastUses},
    mail_queue::MailQueue,
    passwords::Passwords,
    profile_cache::ProfileCache,
    profile_encryption::ProfileCipher,
    sign_in_records::SignInHistory,
};
use charter_engine::Engine;
use charter_events::UserId;
use charter_store::{Key32, Store};
use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

const CACHED_CREDENTIALS_MAX: usize = 200_000;

/// How many hashes are cached that match no credential. Their cache is separate, so that guesses evict no credentials.
const CACHED_UNKNOWN_HASHES_MAX: usize = 10_000;

/// The number of locks for profile changes.
const PROFILE_LOCKS: usize = 64;

/// Limits of password reset e-mails: three at once to one name and one more every ten minutes, twenty at once requested
/// from one address, a hundred at once overall.
const RESET_EMAIL_LIMITS: SignInLimits = SignInLimits {
    per_name_burst: 3,
    per_name_refill: Duration::from_secs(600),
    per_address_burst: 20,
    per_address_refill: Duration::from_secs(10),
    overall_burst: 100,
    overall_refill: Duration::from_secs(1),
    hashing_at_once_max: 1,
    hashing_waiting_max: 1,
};

/// Limits how many of a user's sessions end because they begin too many: each end is an event. A hundred at once, and
/// two hundred an hour.
const SURPLUS_SESSION_LIMITS: SignInLimits =
    SignInLimits { per_name_burst: 100, per_name_refill: Duration::from_secs(18), ..RESET_EMAIL_LIMITS };

/// Limits changes that users make to their own accounts: 300 at once, and 300 an hour.
const OWN_CHANGE_LIMITS: SignInLimits =
    SignInLimits { per_name_burst: 300, per_name_refill: Duration::from_secs(12), ..RESET_EMAIL_LIMITS };

/// Limits a user's sign-ins at applications behind gateways, each of which the store keeps for as long as its session:
/// 100 at once, and 300 an hour.
const GATEWAY_CODE_LIMITS: SignInLimits =
    SignInLimits { per_name_burst: 100, per_name_refill: Duration::from_secs(12), ..RESET_EMAIL_LIMITS };

/// Limits the challenges of a user's factors, each of which the store keeps for a while: 30 at once, and 300 an hour.
const CHALLENGE_LIMITS: SignInLimits =
    SignInLimits { per_name_burst: 30, per_name_refill: Duration::from_secs(12), ..RESET_EMAIL_LIMITS };

/// The use cases on users and their credentials.
pub struct Accounts {
    pub(crate) engine: Engine,
    pub(crate) store: Arc<dyn Store>,
    pub(crate) config: AccountsConfig,
    pub(crate) profile_cipher: ProfileCipher,
    pub(crate) profiles: ProfileCache,
    pub(crate) mail: Arc<MailQueue>,
    erasures: AtomicU64,
    pub(crate) credentials: Cache<[u8; 32], CachedCredential>,
    pub(crate) unknown_hashes: Cache<[u8; 32], charter_events::Timestamp>,
    pub(crate) last_uses: LastUses,
    pub(crate) sign_in_history: SignInHistory,
    pub(crate) sign_in_limiter: AttemptLimiter,
    pub(crate) reset_email_limiter: AttemptLimiter,
    /// Limits sessions that end because their user begins too many.
    pub(crate) surplus_session_limiter: AttemptLimiter,
    /// Limits changes that users make to their own accounts.
    pub(crate) own_change_limiter: AttemptLimiter,
    pub(crate) gateway_code_limiter: AttemptLimiter,
    pub(crate) challenge_limiter: AttemptLimiter,
    pub(crate) passwords: Passwords,
    /// Locks for profile changes: a profile is read, changed and written as a whole.
    pub(crate) profile_locks: [tokio::sync::Mutex<()>; PROFILE_LOCKS],
}

impl Accounts {
    /// Creates the accounts of an engine, and lets them take part in its commands. Names are tagged with `tag_key`.
    pub fn start(engine: &Engine, config: AccountsConfig, tag_key: &Key32) -> Arc<Self> {
        let accounts = Arc::new(Self {
            engine: engine.clone(),
            store: engine.store(),
            profile_cipher: ProfileCipher::new(engine.log_id(), tag_key),
            profiles: ProfileCache::new(),
            mail: Arc::new(MailQueue::new(engine.clone(), config.clone())),
            erasures: AtomicU64::new(0),
            credentials: Cache::new(CACHED_CREDENTIALS_MAX),
            unknown_hashes: Cache::new(CACHED_UNKNOWN_HASHES_MAX),
            last_uses: LastUses::default(),
            sign_in_history: SignInHistory::default(),
            sign_in_limiter: AttemptLimiter::new(&config.sign_in),
            reset_email_limiter: AttemptLimiter::new(&RESET_EMAIL_LIMITS),
            surplus_session_limiter: AttemptLimiter::new(&SURPLUS_SESSION_LIMITS),
            own_change_limiter: AttemptLimiter::new(&OWN_CHANGE_LIMITS),
            gateway_code_limiter: AttemptLimiter::new(&GATEWAY_CODE_LIMITS),
            challenge_limiter: AttemptLimiter::new(&CHALLENGE_LIMITS),
            passwords: Passwords::new(&config.sign_in),
            profile_locks: [const { tokio::sync::Mutex::const_new(()) }; PROFILE_LOCKS],
            config,
        });
        engine.add_listener(accounts.clone());
        accounts
    }

    /// Removes the names of an erased user from memory.
    pub fn forget(&self, user: UserId) {
        self.profiles.evict(user);
        self.erasures.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns how many erasures this server has seen. When it grows, copies of users' keys must be renewed.
    pub fn erasures(&self) -> u64 {
        self.erasures.load(Ordering::Relaxed)
    }

    /// The lock to hold while this user's profile changes. Some users share one.
    pub(crate) fn profile_lock(&self, user: charter_events::UserId) -> &tokio::sync::Mutex<()> {
        // The last byte of a UUIDv7 is random.
        let [.., last] = *user.as_uuid().as_bytes();
        let [first, ..] = &self.profile_locks;
        self.profile_locks.get(usize::from(last) % PROFILE_LOCKS).unwrap_or(first)
    }
}
