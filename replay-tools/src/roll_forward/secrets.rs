//! Chooses the secrets to restore. No secret returns that any known event has ended or replaced, whether that event is
//! restored or not. Pure.

use super::{
    Recovery,
    secret_events::{Secret, secret_ended_by, secret_made_by},
};
use crate::backup::Secrets;
use charter_events::{AgentId, FactorId, KeyPurpose, Offset, StoredEvent, Timestamp, TokenId, UserId};
use charter_store::{Key32, PasswordHash, Record, RecordKind, RecordValue, SecretWrite};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    io,
};
use uuid::Uuid;

/// Which credentials the operator keeps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kept {
    #[default]
    Nothing,
    Passwords,
    /// Passwords, tokens and the credentials of agents.
    Credentials,
}

/// A secret that the restored log expects, and that the restored store lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "secret")]
pub enum MissingSecret {
    /// The user's names stay encrypted, and the user has no other secret either.
    Key {
        user: UserId,
    },
    Password {
        user: UserId,
    },
    Factor {
        user: UserId,
        factor: FactorId,
    },
    Token {
        user: UserId,
        token: TokenId,
    },
}

impl MissingSecret {
    const fn owner_and_secret(self) -> (UserId, Secret) {
        match self {
            Self::Key { user } => (user, Secret::UserKey(user)),
            Self::Password { user } => (user, Secret::Password(user)),
            Self::Factor { user, factor } => (user, Secret::Factor(factor)),
            Self::Token { user, token } => (user, Secret::Token(token)),
        }
    }
}

fn known_erasure(user: UserId, created_at: Timestamp) -> SecretWrite {
    SecretWrite::PutRecord(Record {
        kind: RecordKind::KnownErasure,
        id: user.as_uuid(),
        user: None,
        created_at,
        expires_at: None,
        value: RecordValue::new(Vec::new()),
    })
}

#[derive(Debug, Default)]
pub struct ChosenSecrets {
    pub missing: Vec<MissingSecret>,
    /// The missing secrets that the lost installation still had, and that the operator has asked for.
    pub lost: Vec<MissingSecret>,
    /// The users without a key whom a left-out event has erased.
    pub erased_later: Vec<UserId>,
    /// The users whose names can be decrypted.
    pub users_with_key: BTreeSet<UserId>,
    pub password_count: u64,
    pub token_count: u64,
    /// The records of the keys that have replaced the installation's first keys.
    pub key_records: Vec<Record>,
    /// The records of keys that only the events which are not restored have introduced.
    pub later_key_records: Vec<Record>,
    /// The keys that a known event has replaced, and whose successor is not restored. They must be replaced again.
    pub replaced_keys: Vec<KeyPurpose>,
    /// The agents whose credential an event has ended that is not restored.
    pub(super) ended_agents: Vec<AgentId>,
    pub(super) keeps_agents: bool,
    pub(super) cursor_key: Option<Key32>,
    pub(super) writes: Vec<SecretWrite>,
}

/// The passwords and records of the backup, of the secrets file or of the old store.
#[derive(Clone, Copy)]
struct Snapshot<'a> {
    /// The secrets reflect all events up to this offset.
    head: Offset,
    made_at: Timestamp,
    passwords: &'a BTreeMap<UserId, PasswordHash>,
    records: &'a [Record],
}

impl<'a> Snapshot<'a> {
    fn of(secrets: &'a Secrets) -> Self {
        Self {
            head: secrets.head,
            made_at: secrets.made_at,
            passwords: &secrets.passwords,
            records: &secrets.records,
        }
    }
}

impl Recovery {
    /// Chooses from the newest source, because an unknown event may have ended a secret that only an older source has.
    ///
    /// # Errors
    /// If the collected events can't be read.
    pub fn choose_secrets(&self, kept: Kept) -> io::Result<ChosenSecrets> {
        let backup = self.backup();
        let files = self.secrets()?;
        let of_backup = Snapshot {
            head: backup.contents.head.offset,
            made_at: backup.contents.made_at,
            passwords: &backup.passwords,
            records: &backup.records,
        };
        let newest_file = files.iter().copied().max_by_key(|file| (file.head, file.made_at));
        let newest =
            newest_file.map(Snapshot::of).filter(|file| file.head >= of_backup.head).unwrap_or(of_backup);
        let ended = self.ended_since(newest);

        let mut chosen = ChosenSecrets::default();
        self.choose_user_keys(&mut chosen);
        self.choose_passwords(&mut chosen, Some(newest).filter(|_| kept >= Kept::Passwords), &ended);
        self.choose_factors(&mut chosen, newest, &ended);
        self.choose_tokens(&mut chosen, newest_file.filter(|_| kept == Kept::Credentials));
        let all_records = files.iter().flat_map(|file| &file.records);
        self.choose_lasting_records(&mut chosen, all_records);
        chosen.replaced_keys = KeyPurpose::ALL
            .into_iter()
            .filter(|key| ended.contains(&Secret::InstallationKey(*key)))
            .collect();

        // The credentials of agents are in the log, so only the events that are not restored can have ended them.
        let unrestored = self.ended_since(Snapshot { head: Offset::MAX, ..newest });
        let agents = self.policy.agents().map(|agent| agent.id);
        chosen.ended_agents = agents.filter(|agent| unrestored.contains(&Secret::Agent(*agent))).collect();
        chosen.keeps_agents = kept == Kept::Credentials && !unrestored.contains(&Secret::AllAgents);
        let token_source = newest_file.map(|file| file.head);
        chosen.lost = self.lost_among(&chosen.missing, kept, newest.head, token_source, &unrestored);
        self.note_known_erasures(&mut chosen, &unrestored);
        // A cursor may name a version that a left-out event had, so cursors stay valid only if nothing is left out.
        chosen.cursor_key =
            newest_file.filter(|_| self.leaves_nothing_out()).map(|file| file.cursor_key.clone());
        Ok(chosen)
    }

    /// A secret that is older than its source, and is not in that source, was already missing before the failure.
    fn lost_among(
        &self,
        missing: &[MissingSecret],
        kept: Kept,
        source: Offset,
        token_source: Option<Offset>,
        unrestored: &HashSet<Secret>,
    ) -> Vec<MissingSecret> {
        let made = self.secret_events.iter().filter_map(|event| Some((secret_made_by(event)?, event.offset)));
        let made_at: HashMap<Secret, Offset> = made.collect();
        let is_newer =
            |secret: Secret, source: Offset| made_at.get(&secret).is_some_and(|offset| *offset > source);
        let backup_end = self.backup().contents.head.offset;
        let is_lost = |missing: &&MissingSecret| {
            let (user, secret) = missing.owner_and_secret();
            let was_wanted = match secret {
                Secret::UserKey(_) => {
                    self.sources.keys_head.is_some_and(|head| head < backup_end || is_newer(secret, head))
                }
                Secret::Password(_) => kept >= Kept::Passwords && is_newer(secret, source),
                Secret::Token(_) => {
                    kept == Kept::Credentials && token_source.is_none_or(|source| is_newer(secret, source))
                }
                _ => is_newer(secret, source),
            };
            was_wanted && !unrestored.contains(&secret) && !unrestored.contains(&Secret::UserKey(user))
        };
        missing.iter().filter(is_lost).copied().collect()
    }

    /// The restored log lacks these erasures, so a record keeps the users' names from being stated again.
    fn note_known_erasures(&self, chosen: &mut ChosenSecrets, unrestored: &HashSet<Secret>) {
        for missing in &chosen.missing {
            if let MissingSecret::Key { user } = *missing
                && unrestored.contains(&Secret::UserKey(user))
            {
                chosen.erased_later.push(user);
                chosen.writes.push(known_erasure(user, self.head.recorded_at));
            }
        }
    }

    /// Returns the changes that remove ended secrets from a store that an earlier run has restored. That run may have
    /// known fewer events. `own_events` are the store's events after that run, whose secrets are new.
    pub fn removals_of_ended_secrets(&self, own_events: &[StoredEvent]) -> Vec<SecretWrite> {
        let renewed: HashSet<Secret> = own_events.iter().filter_map(secret_ended_by).collect();
        let ended = self.remainder.later_secret_events.iter().filter_map(secret_ended_by);
        let removals = |secret| match secret {
            Secret::UserKey(user) => vec![
                SecretWrite::DestroyUserKey { user },
                known_erasure(user, self.head.recorded_at),
                SecretWrite::RemovePassword { user },
                SecretWrite::RemoveCredentialsOf { user, kind: None },
            ],
            Secret::Password(user) => vec![SecretWrite::RemovePassword { user }],
            Secret::Token(token) => {
                vec![SecretWrite::RemoveCredential(charter_store::CredentialRef::Id(token.as_uuid()))]
            }
            Secret::Factor(factor) => {
                vec![SecretWrite::RemoveRecord { kind: RecordKind::Factor, id: factor.as_uuid() }]
            }
            // The comparison of the final states revokes agents, and the caller replaces keys.
            Secret::Agent(_) | Secret::AllAgents | Secret::InstallationKey(_) | Secret::Credentials => {
                Vec::new()
            }
        };
        ended.filter(|secret| !renewed.contains(secret)).flat_map(removals).collect()
    }

    /// Returns the secrets of a snapshot that must not be restored.
    ///
    /// A left-out event counts even if the snapshot has its new secret, because the restored log does not say who knows
    /// that secret. An event of another history counts unless the installation still had the secret later.
    fn ended_since(&self, snapshot: Snapshot<'_>) -> HashSet<Secret> {
        let restored = self.secret_events.iter().filter(|event| event.offset > snapshot.head);
        let forked =
            self.remainder.forked_secret_events.iter().filter(|event| event.recorded_at > snapshot.made_at);
        // A restore has ended only what it did not keep, and a later snapshot has only what it kept.
        let is_outdated_restore = |event: &StoredEvent| {
            event.recorded_at < snapshot.made_at && secret_ended_by(event) == Some(Secret::Credentials)
        };
        let later = self.remainder.later_secret_events.iter().filter(|event| !is_outdated_restore(event));
        restored.chain(later).chain(forked).filter_map(secret_ended_by).collect()
    }

    fn choose_user_keys(&self, chosen: &mut ChosenSecrets) {
        for user in self.policy.users().filter(|user| user.profile.is_some()).map(|user| user.id) {
            let Some(key) = self.user_key(user) else {
                chosen.missing.push(MissingSecret::Key { user });
                continue;
            };
            chosen.users_with_key.insert(user);
            chosen.writes.push(SecretWrite::PutUserKey { user, key: key.clone() });
        }
    }

    /// A user without a key may have been erased in an unknown event, and so gets no way to sign in.
    fn choose_passwords(
        &self,
        chosen: &mut ChosenSecrets,
        source: Option<Snapshot<'_>>,
        ended: &HashSet<Secret>,
    ) {
        let source = source.filter(|_| !ended.contains(&Secret::Credentials));
        for user in
            self.policy.users().filter(|user| user.has_password && user.profile.is_some()).map(|user| user.id)
        {
            let is_valid = chosen.users_with_key.contains(&user) && !ended.contains(&Secret::Password(user));
            match source.and_then(|source| source.passwords.get(&user)).filter(|_| is_valid) {
                Some(hash) => {
                    chosen.password_count += 1;
                    chosen.writes.push(SecretWrite::PutPassword { user, hash: hash.clone() });
                }
                None => chosen.missing.push(MissingSecret::Password { user }),
            }
        }
    }

    fn choose_factors(&self, chosen: &mut ChosenSecrets, source: Snapshot<'_>, ended: &HashSet<Secret>) {
        let of_factors = source.records.iter().filter(|record| record.kind == RecordKind::Factor);
        let records: BTreeMap<Uuid, &Record> = of_factors.map(|record| (record.id, record)).collect();
        for user in self.policy.users().map(|user| user.id) {
            for factor in self.policy.factors_of(user).iter().map(|factor| factor.id) {
                let is_valid =
                    chosen.users_with_key.contains(&user) && !ended.contains(&Secret::Factor(factor));
                match records.get(&factor.as_uuid()).filter(|_| is_valid) {
                    Some(record) => chosen.writes.push(SecretWrite::PutRecord((*record).clone())),
                    None => chosen.missing.push(MissingSecret::Factor { user, factor }),
                }
            }
        }
    }

    fn choose_tokens(&self, chosen: &mut ChosenSecrets, source: Option<&Secrets>) {
        let ended = source.map(|file| self.ended_since(Snapshot::of(file))).unwrap_or_default();
        let source = source.filter(|_| !ended.contains(&Secret::Credentials));
        let rows: BTreeMap<Uuid, _> =
            source.into_iter().flat_map(|file| &file.tokens).map(|entry| (entry.1.id, entry)).collect();
        for token in self.policy.users().flat_map(|user| self.policy.tokens_of(user.id)) {
            let is_valid =
                chosen.users_with_key.contains(&token.user) && !ended.contains(&Secret::Token(token.id));
            // A secret from after the restored log comes from a renewal that no source has.
            let found = rows
                .get(&token.id.as_uuid())
                .filter(|(_, row)| is_valid && row.created_at_version <= self.head.offset);
            if let Some((hash, row)) = found {
                chosen.token_count += 1;
                chosen.writes.push(SecretWrite::PutCredential { hash: hash.clone(), row: row.clone() });
            } else if token.expires_at.is_none_or(|end| end > self.head.recorded_at) {
                chosen.missing.push(MissingSecret::Token { user: token.user, token: token.id });
            }
        }
    }

    /// These records only ever get added, so those of all sources count. A used recovery code thus stays used.
    fn choose_lasting_records<'a>(
        &'a self,
        chosen: &mut ChosenSecrets,
        of_files: impl Iterator<Item = &'a Record>,
    ) {
        let in_backup = self.backup().records.iter().map(|record| (record, true));
        let mut seen = HashSet::new();
        for (record, is_in_backup) in in_backup.chain(of_files.map(|record| (record, false))) {
            let has_owner = record.user.is_none_or(|user| chosen.users_with_key.contains(&user));
            if record.kind == RecordKind::Factor || !has_owner || !seen.insert((record.kind, record.id)) {
                continue;
            }
            if record.kind == RecordKind::Key && !is_in_backup && record.created_at > self.head.recorded_at {
                chosen.later_key_records.push(record.clone());
                continue;
            }
            chosen.key_records.extend((record.kind == RecordKind::Key).then(|| record.clone()));
            chosen.writes.push(SecretWrite::PutRecord(record.clone()));
        }
    }
}
