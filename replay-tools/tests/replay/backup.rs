//! A backup contains no user keys, is rejected if it is damaged, and is restored completely or not at all.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_events::{
    CredentialPasswordChanged, Event, FactorAdded, FactorId, FactorKind, Head, LogId, Offset, StoredEvent,
    Timestamp, UserErased, UserId,
};
use charter_replay_tools::{
    backup::{BackupError, Contents, Encoding, ProgressCallback, UserKeys, check, read_keys, verify, write},
    roll_forward::{ChosenSecrets, Goal, Kept, MissingSecret, Sources},
};
use charter_store::{
    Batch, CredentialKind, CredentialRow, IdempotencyKey, IdempotencyRecord, Key32, LogStore, MemoryStore,
    PasswordHash, RECORD_VALUE_BYTES_MAX, Record, RecordKind, RecordQuery, RecordValue, SecretExport,
    SecretHash, SecretStore, SecretWrite, UserKey, WrappingKeys, chain::Verifier,
};
use charter_store_conformance::{EventWriter, batch_of, meta, sample_time};
use charter_testkit::{History, ids};
use std::io::Cursor;
use uuid::Uuid;

/// The time of all backups and restores.
pub(crate) fn now() -> Timestamp {
    sample_time(5_000)
}

pub(crate) fn ann() -> UserId {
    ids::user("ann")
}

pub(crate) fn bob() -> UserId {
    ids::user("bob")
}

pub(crate) fn password(user: UserId) -> Event {
    CredentialPasswordChanged { user, has_password: true }.into()
}

/// Appends events, each in a separate command, and writes secrets.
pub(crate) async fn append(store: &MemoryStore, events: Vec<Event>, secrets: Vec<SecretWrite>) {
    let mut append = store.append().await.unwrap();
    let mut writing = EventWriter::new(append.head());
    for event in events {
        let command = u128::from(append.head().offset.get()) + 1;
        append.write(&batch_of(writing.with(&meta(command), &[event]))).await.unwrap();
    }
    append.write(&Batch { secrets, ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
}

fn credential(number: u8, kind: CredentialKind) -> SecretWrite {
    let row = CredentialRow {
        kind,
        id: Uuid::from_u128(u128::from(number)),
        user: ann(),
        created_at: sample_time(1),
        expires_at: None,
        created_at_version: Offset::ZERO,
        last_used: None,
        origin: None,
        recipient_tag: None,
    };
    SecretWrite::PutCredential { hash: SecretHash::new([number; 32]), row }
}

/// Creates an installation with two users, their keys and passwords, and everything that must not be restored.
pub(crate) async fn installation() -> MemoryStore {
    let store = MemoryStore::default();
    let history = History::new().user("ann").event(password(ann())).user("bob").event(password(bob()));
    let events: Vec<Event> =
        history.group("ops", ["ann", "bob"]).into_events().into_iter().map(|e| e.1).collect();
    let keys =
        SecretWrite::PutInstallationKeys { tag_key: Key32::new([7; 32]), cursor_key: Key32::new([8; 32]) };
    let secrets = vec![
        keys,
        SecretWrite::PutSigningKey { key: Key32::new([9; 32]) },
        SecretWrite::PutUserKey { user: ann(), key: UserKey::new([0xa1; 32]) },
        SecretWrite::PutUserKey { user: bob(), key: UserKey::new([0xb0; 32]) },
        SecretWrite::PutPassword { user: ann(), hash: PasswordHash::new("$argon2id$ann".to_owned()) },
        SecretWrite::PutPassword { user: bob(), hash: PasswordHash::new("$argon2id$bob".to_owned()) },
        credential(3, CredentialKind::Session),
        credential(4, CredentialKind::Token),
        SecretWrite::PutSetupCode { hash: SecretHash::new([5; 32]) },
    ];
    append(&store, events, secrets).await;
    let answer = IdempotencyRecord {
        key: IdempotencyKey { caller: "a".to_owned(), key: "k".to_owned() },
        request_hash: charter_events::Hash::new([6; 32]),
        command_id: charter_events::CommandId::from_u128(7),
        first: Offset::ZERO,
        last: Offset::ZERO,
        created_id: None,
        has_secret: true,
        at: sample_time(3),
    };
    let mut append = store.append().await.unwrap();
    append.write(&Batch { idempotency_records: vec![answer], ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
    store
}

async fn backup(store: &MemoryStore) -> Vec<u8> {
    let mut out = Vec::new();
    write(store, now(), false, &Encoding::Plain, &mut out, &mut |_| true).await.unwrap();
    out
}

async fn keys_of(store: &MemoryStore) -> Option<Vec<u8>> {
    Some(UserKeys::of_store(store, now()).await.unwrap().write(&Encoding::Plain).unwrap().to_vec())
}

pub(crate) fn empty() -> MemoryStore {
    MemoryStore::new(LogId::from_u128(77))
}

#[derive(Default)]
pub(crate) struct Options {
    /// The content of the key file.
    pub(crate) keys: Option<Vec<u8>>,
    pub(crate) kept: Kept,
    pub(crate) reason: Option<&'static str>,
}

#[derive(Debug)]
pub(crate) struct Restored {
    contents: Contents,
    head: Head,
    secrets: ChosenSecrets,
}

impl Restored {
    fn users_without_key(&self) -> Vec<UserId> {
        let user_of = |missing: &MissingSecret| {
            if let MissingSecret::Key { user } = missing { Some(*user) } else { None }
        };
        self.secrets.missing.iter().filter_map(user_of).collect()
    }
}

pub(crate) async fn restored(
    store: &MemoryStore,
    file: &[u8],
    options: &Options,
) -> Result<Restored, BackupError> {
    restored_from(store, file, file, options, &mut |_| true).await
}

/// Verifies one file, and restores from another file.
async fn restored_from(
    store: &MemoryStore,
    verified: &[u8],
    file: &[u8],
    options: &Options,
    progress: ProgressCallback<'_>,
) -> Result<Restored, BackupError> {
    let mut sources = Sources::new(
        verify(&mut &verified[..], &WrappingKeys::default(), &mut |_| true)?,
        &std::env::temp_dir(),
    )?;
    if let Some(keys) = &options.keys {
        let keys: UserKeys = read_keys(&mut keys.as_slice(), &WrappingKeys::default())?;
        sources.add_key_file(keys)?;
    }
    let recovery = sources.recover(&mut Cursor::new(verified), &Goal::default(), now()).unwrap();
    let secrets = recovery.choose_secrets(options.kept)?;
    let record = recovery.record(&secrets, options.reason, now())?;
    let head = recovery.restore(store, &mut Cursor::new(file), &secrets, &record, progress).await?;
    Ok(Restored { contents: recovery.backup().contents, head, secrets })
}

pub(crate) async fn events(store: &MemoryStore) -> Vec<StoredEvent> {
    store.read(Offset::ZERO, 10_000).await.unwrap()
}

async fn is_empty(store: &MemoryStore) -> bool {
    store.head().await.unwrap() == charter_store::chain::empty(LogId::from_u128(77))
        && store.user_keys_after(None, 10).await.unwrap().is_empty()
        && store.passwords_after(None, 10).await.unwrap().is_empty()
        && store.installation_secrets().await.unwrap().tag_key.expose() != &[7; 32]
}

pub(crate) fn contains(haystack: &[u8], needle: &[u8]) -> bool {
    haystack.windows(needle.len()).any(|window| window == needle)
}

#[tokio::test]
async fn restored_log_equals_the_backup_and_records_the_restore() {
    let store = installation().await;
    let file = backup(&store).await;
    let copy = empty();
    let options = Options { reason: Some("a fire"), ..Options::default() };

    let done = restored(&copy, &file, &options).await.unwrap();

    let before = events(&store).await;
    let mut after = events(&copy).await;
    let record = after.pop().unwrap();
    assert_eq!(after, before);
    assert_eq!(copy.head().await.unwrap(), done.head);
    assert_eq!((done.contents.head, record.offset), (store.head().await.unwrap(), done.head.offset));
    assert_eq!(record.command.reason.as_deref(), Some("a fire"));
    let Event::BackupRestored(event) = record.decode().unwrap() else { panic!("{record:?}") };
    assert_eq!((event.head, event.hash), (done.contents.head.offset, done.contents.head.hash));
    assert_eq!(event.digest, done.contents.digest);
    let mut verifier = Verifier::from_start(store.head().await.unwrap().log_id);
    events(&copy).await.iter().for_each(|event| assert!(verifier.next(event).is_ok()));
}

#[tokio::test]
async fn sessions_tokens_and_setup_codes_are_never_restored() {
    let store = installation().await;
    let file = backup(&store).await;
    let copy = empty();
    let cursor_key = copy.installation_secrets().await.unwrap().cursor_key;

    let done = restored(&copy, &file, &Options::default()).await.unwrap();

    assert_eq!(done.users_without_key(), [ann(), bob()]);
    assert!(copy.credentials_after(None, 10).await.unwrap().is_empty());
    assert!(copy.idempotency_records_after(None, 10).await.unwrap().is_empty());
    assert!(copy.user_keys_after(None, 10).await.unwrap().is_empty());
    assert!(copy.passwords_after(None, 10).await.unwrap().is_empty());
    let keys = copy.installation_secrets().await.unwrap();
    assert_eq!(keys.tag_key.expose(), &[7; 32], "names are tagged with it");
    assert_eq!(keys.signing_key.unwrap().expose(), &[9; 32]);
    assert_eq!(keys.cursor_key.expose(), cursor_key.expose(), "old cursors are invalid");
    assert_eq!(keys.setup_code_hash, None);

    let named = empty();
    let done = restored(&named, &file, &Options { keys: keys_of(&store).await, ..Options::default() }).await;
    assert_eq!(done.unwrap().users_without_key(), []);
    assert_eq!(named.user_key(ann()).await.unwrap().unwrap().expose(), &[0xa1; 32]);
    assert!(named.passwords_after(None, 10).await.unwrap().is_empty());
}

#[tokio::test]
async fn user_erased_after_the_backup_is_not_restored() {
    let store = installation().await;
    let file = backup(&store).await;
    let erased = vec![
        SecretWrite::DestroyUserKey { user: bob() },
        SecretWrite::RemovePassword { user: bob() },
        SecretWrite::PutUserKey { user: ids::user("cyd"), key: UserKey::new([0xcd; 32]) },
    ];
    append(&store, vec![UserErased { user: bob() }.into()], erased).await;
    let copy = empty();

    let options = Options { keys: keys_of(&store).await, kept: Kept::Passwords, ..Options::default() };
    let done = restored(&copy, &file, &options).await.unwrap();

    assert_eq!(done.secrets.users_with_key, [ann()].into(), "cyd is not in the restored log");
    assert_eq!(done.users_without_key(), [bob()]);
    assert!(copy.user_key(bob()).await.unwrap().is_none());
    assert!(copy.password(bob()).await.unwrap().is_none());
    assert_eq!(copy.password(ann()).await.unwrap().unwrap().expose(), "$argon2id$ann");
}

#[tokio::test]
async fn factors_spent_proofs_and_keys_are_restored_unless_their_user_was_erased() {
    let store = installation().await;
    for (number, user) in [(2, ann()), (1, bob())] {
        let added = FactorAdded {
            factor: FactorId::from_u128(number),
            user,
            kind: FactorKind::Code,
            creators: Vec::new(),
        };
        append(&store, vec![added.into()], vec![]).await;
    }
    let records_of = |kind| {
        let record = |id, user| Record {
            kind,
            id: Uuid::from_u128(id),
            user,
            created_at: sample_time(1),
            expires_at: None,
            value: RecordValue::new(vec![0xAB; RECORD_VALUE_BYTES_MAX]),
        };
        [record(3, None), record(2, Some(ann())), record(1, Some(bob()))]
    };
    let writes = RecordKind::ALL.into_iter().flat_map(records_of).map(SecretWrite::InsertRecord);
    store.write_secrets(&writes.collect::<Vec<_>>()).await.unwrap();
    let mut file = Vec::new();
    let encoding = Encoding::Compressed(charter_store::WrappingKeys::default());
    write(&store, now(), false, &encoding, &mut file, &mut |_| true).await.unwrap();
    store.write_secrets(&[SecretWrite::DestroyUserKey { user: bob() }]).await.unwrap();
    let copy = empty();

    restored(&copy, &file, &Options { keys: keys_of(&store).await, ..Options::default() }).await.unwrap();

    for kind in RecordKind::ALL {
        let is_backed_up = matches!(
            kind,
            RecordKind::Factor
                | RecordKind::Spent
                | RecordKind::Key
                | RecordKind::LostTime
                | RecordKind::KnownErasure
                | RecordKind::ImportListing
                | RecordKind::SignIn
                | RecordKind::DroppedSignIns
                | RecordKind::Decisions
                | RecordKind::DecisionPeriod
                | RecordKind::LostRecords
                | RecordKind::InactiveIssuer
                | RecordKind::SyncReport
        );
        // No factor of the log has the record without a user.
        let first = usize::from(kind == RecordKind::Factor);
        let expected = &records_of(kind)[first..if is_backed_up { 2 } else { 0 }];
        // The restore adds a record of its own for the time that it has lost, which has a higher id.
        let query = RecordQuery { before: Some(Uuid::from_u128(4)), ..RecordQuery::of_kind(kind) };
        assert_eq!(copy.records(query).await.unwrap(), expected, "{kind:?}");
    }
}

#[tokio::test]
async fn backup_contains_no_user_keys_or_credentials() {
    let file = backup(&installation().await).await;
    for byte in [0xa1_u8, 0xb0, 3, 4, 5, 8] {
        assert!(!contains(&file, format!("{byte:02x}").repeat(32).as_bytes()), "{byte:02x}");
        assert!(!contains(&file, &[byte; 32]), "{byte:02x}");
    }
    // Expected values are found in the same way.
    assert!(contains(&file, "07".repeat(32).as_bytes()) && contains(&file, b"$argon2id$ann"));
}

#[tokio::test]
async fn any_changed_byte_or_truncation_is_detected() {
    let file = backup(&installation().await).await;
    assert!(verify(&mut &file[..], &WrappingKeys::default(), &mut |_| true).is_ok());
    for at in 0..file.len() {
        for bit in [0x01, 0x20, 0x80] {
            let mut altered = file.clone();
            *altered.get_mut(at).unwrap() ^= bit;
            assert!(check(&mut &altered[..], &mut |_| true).is_err(), "byte {at} ^ {bit:#x}");
        }
        assert!(check(&mut file.get(..at).unwrap(), &mut |_| true).is_err(), "cut at {at}");
    }
    let mut longer = file.clone();
    longer.push(b'\n');
    assert!(check(&mut &longer[..], &mut |_| true).is_err());
    for at in (0..file.len()).step_by(97) {
        let mut altered = file.clone();
        *altered.get_mut(at).unwrap() ^= 0x20;
        let store = empty();
        restored(&store, &altered, &Options::default()).await.unwrap_err();
        assert!(is_empty(&store).await, "byte {at}");
    }
}

#[tokio::test]
async fn damaged_backup_is_reported_without_showing_secrets() {
    let text = String::from_utf8(backup(&installation().await).await).unwrap();
    let lines: Vec<&str> = text.lines().collect();
    let count = lines.len() as u64;
    let key = "07".repeat(32);
    for (what, text, line) in [
        ("the end is missing", lines.split_last().unwrap().1.join("\n") + "\n", count),
        ("an event is missing", text.replacen(&format!("{}\n", lines.get(3).unwrap()), "", 1), 4),
        (
            "a password is missing",
            text.replacen(&format!("{}\n", lines.iter().rev().nth(1).unwrap()), "", 1),
            count - 1,
        ),
        ("a key is too short", text.replace(&key, key.get(2..).unwrap()), count - 3),
        ("another format", text.replace("charter-backup.v1", "charter-backup.v9"), 1),
        ("nothing", String::new(), 1),
    ] {
        match verify(&mut text.as_bytes(), &WrappingKeys::default(), &mut |_| true).unwrap_err() {
            BackupError::Line { line: found, why } => {
                assert_eq!(found, line, "{what}: {why}");
                assert!(!why.contains("0707") && !why.contains("argon2"), "{why}");
            }
            BackupError::Chain { line: found, fault } => assert_eq!(found, line, "{what}: {fault}"),
            other => panic!("{what}: {other}"),
        }
    }
}

#[tokio::test]
async fn restore_needs_an_empty_store_and_matching_keys() {
    let store = installation().await;
    let file = backup(&store).await;
    let full = restored(&store, &file, &Options::default()).await.unwrap_err();
    assert!(matches!(full, BackupError::NotEmpty { .. }), "{full}");
    let other_store = empty();
    let key = SecretWrite::PutUserKey { user: ann(), key: UserKey::new([1; 32]) };
    other_store.write_secrets(&[key]).await.unwrap();
    let users = restored(&other_store, &file, &Options::default()).await.unwrap_err();
    assert!(matches!(users, BackupError::NotEmpty { .. }), "{users}");
    let other = Options { keys: keys_of(&empty()).await, ..Options::default() };
    let copy = empty();
    let keys = restored(&copy, &file, &other).await.unwrap_err();
    assert!(matches!(keys, BackupError::OtherKeys { .. }), "{keys}");
    assert!(is_empty(&copy).await);
    let options = Options::default();
    let stopped = restored_from(&copy, &file, &file, &options, &mut |_| false).await;
    assert!(matches!(stopped.unwrap_err(), BackupError::Cancelled));
    assert!(is_empty(&copy).await);
    append(&store, vec![password(bob())], vec![]).await;
    let swapped = restored_from(&copy, &file, &backup(&store).await, &options, &mut |_| true).await;
    assert!(matches!(swapped.unwrap_err(), BackupError::Changed));
    assert!(is_empty(&copy).await);
    restored(&copy, &file, &Options::default()).await.unwrap();
}

#[tokio::test]
async fn cancelled_restore_leaves_an_empty_store() {
    let store = installation().await;
    for _ in 0..4_999 {
        append(&store, vec![password(ann())], vec![]).await;
    }
    let file = backup(&store).await;
    let copy = empty();
    let options = Options::default();
    let mut reports = 0;
    let mut second = |_| {
        reports += 1;
        reports < 2
    };
    let stopped = restored_from(&copy, &file, &file, &options, &mut second).await;
    assert!(matches!(stopped.unwrap_err(), BackupError::Cancelled));
    assert_eq!(reports, 2, "the first thousands of events were written");
    assert!(is_empty(&copy).await);
    restored(&copy, &file, &options).await.unwrap();
    assert_eq!(events(&copy).await.len(), events(&store).await.len() + 1);
}
