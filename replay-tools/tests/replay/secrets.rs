//! Secrets are moved together with their log, completely or not at all, and never into the store of another log.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_events::{LogId, NameTag, Offset, Timestamp, UserId};
use charter_replay_tools::{
    ToolError, export,
    import::{check, import},
    secrets::{self, Imported},
};
use charter_store::{
    Batch, CredentialKind, CredentialRow, IdempotencyKey, IdempotencyRecord, Key32, LogStore, MemoryStore,
    PasswordHash, RECORD_VALUE_BYTES_MAX, Record, RecordKind, RecordValue, SecretExport, SecretHash,
    SecretStore, SecretWrite, SignInMethod, SignInOrigin, UserKey,
};
use charter_store_conformance::{append_command, sample_time};
use uuid::Uuid;

const ANN: UserId = UserId::from_u128(1);

fn at(second: i64) -> Timestamp {
    sample_time(second)
}

fn credential(number: u8, kind: CredentialKind) -> SecretWrite {
    let row = CredentialRow {
        kind,
        id: Uuid::from_u128(u128::from(number)),
        user: ANN,
        created_at: at(1),
        expires_at: (kind == CredentialKind::Session).then(|| at(9)),
        created_at_version: Offset::ZERO,
        last_used: (kind == CredentialKind::Token).then(|| at(2)),
        origin: (kind == CredentialKind::Session).then(|| SignInOrigin {
            proved_at: Some(sample_time(1)),
            method: SignInMethod::Password,
            address: Some([192, 0, 2, 1].into()),
            user_agent: Some("curl/8".to_owned()),
        }),
        recipient_tag: (kind == CredentialKind::Invitation).then(|| NameTag::new([1; 32])),
    };
    SecretWrite::PutCredential { hash: SecretHash::new([number; 32]), row }
}

/// Creates a log of two events with every kind of secret.
async fn with_secrets() -> MemoryStore {
    let store = MemoryStore::default();
    append_command(&store, 1).await;
    append_command(&store, 2).await;
    let keys =
        SecretWrite::PutInstallationKeys { tag_key: Key32::new([7; 32]), cursor_key: Key32::new([8; 32]) };
    let writes = [
        keys,
        SecretWrite::PutUserKey { user: ANN, key: UserKey::new([1; 32]) },
        SecretWrite::PutPassword { user: ANN, hash: PasswordHash::new("$argon2id$\"x\"".to_owned()) },
        credential(3, CredentialKind::Session),
        credential(4, CredentialKind::Token),
        SecretWrite::PutSetupCode { hash: SecretHash::new([5; 32]) },
    ];
    let answer = IdempotencyRecord {
        key: IdempotencyKey { caller: "a \n".to_owned(), key: "k 馬".to_owned() },
        request_hash: charter_events::Hash::new([6; 32]),
        command_id: charter_events::CommandId::from_u128(7),
        first: Offset::ZERO,
        last: Offset::ZERO,
        created_id: Some(Uuid::from_u128(8)),
        has_secret: true,
        at: at(3),
    };
    let mut append = store.append().await.unwrap();
    append
        .write(&Batch { secrets: writes.to_vec(), idempotency_records: vec![answer], ..Batch::default() })
        .await
        .unwrap();
    append.commit().await.unwrap();
    store
}

async fn exported(store: &MemoryStore) -> (Vec<u8>, String) {
    let mut log = Vec::new();
    let mut out = Vec::new();
    let head = export::export(store, &mut log, |_| ()).await.unwrap();
    assert_eq!(secrets::export(store, &head, &mut out).await.unwrap(), 5);
    (log, String::from_utf8(out).unwrap())
}

async fn import_log(log: &[u8]) -> MemoryStore {
    let store = MemoryStore::new(LogId::from_u128(77));
    let checked = check(&mut &log[..], |_| ()).unwrap();
    import(&store, &mut std::io::Cursor::new(log), &checked, |_| ()).await.unwrap();
    store
}

async fn import_secrets(store: &MemoryStore, text: &str) -> Result<Imported, ToolError> {
    secrets::import(store, &mut text.as_bytes()).await
}

#[tokio::test]
async fn all_secrets_are_moved_once() {
    let store = with_secrets().await;
    let (log, text) = exported(&store).await;
    let other = import_log(&log).await;
    assert_eq!(import_secrets(&other, &text).await.unwrap(), Imported::Rows(5));
    assert_eq!(exported(&other).await, (log, text.clone()));
    assert_eq!(import_secrets(&other, &text).await.unwrap(), Imported::AlreadyImported);
    let keys = other.installation_secrets().await.unwrap();
    assert_eq!((keys.tag_key.expose(), keys.cursor_key.expose()), (&[7; 32], &[8; 32]));
    assert_eq!(keys.setup_code_hash, Some(SecretHash::new([5; 32])));
    assert_eq!(other.password(ANN).await.unwrap().unwrap().expose(), "$argon2id$\"x\"");
}

#[tokio::test]
async fn records_of_every_kind_are_moved() {
    let store = with_secrets().await;
    let records = RecordKind::ALL.map(|kind| Record {
        kind,
        id: Uuid::from_u128(1),
        user: Some(ANN),
        created_at: at(1),
        expires_at: Some(at(2)),
        value: RecordValue::new(vec![0xAB; RECORD_VALUE_BYTES_MAX]),
    });
    let (log, _) = exported(&store).await;
    store.write_secrets(&records.clone().map(SecretWrite::InsertRecord)).await.unwrap();
    let mut out = Vec::new();
    secrets::export(&store, &store.head().await.unwrap(), &mut out).await.unwrap();
    let other = import_log(&log).await;
    secrets::import(&other, &mut out.as_slice()).await.unwrap();
    for record in records {
        assert_eq!(other.record(record.kind, record.id).await.unwrap(), Some(record));
    }
}

#[tokio::test]
async fn invalid_file_is_rejected_without_showing_secrets() {
    let (log, text) = exported(&with_secrets().await).await;
    let lines: Vec<&str> = text.lines().collect();
    let key = "01".repeat(32);
    for (what, text, line) in [
        ("the end is missing", lines[..lines.len() - 1].join("\n") + "\n", lines.len() as u64),
        ("a row is missing", text.replace(&format!("{}\n", lines[2]), ""), lines.len() as u64 - 1),
        ("a key is too short", text.replace(&key, &key[2..]), 2),
        ("an unknown member", text.replace("\"user_key\":{", "\"user_key\":{\"more\":1,"), 2),
        ("another format", text.replace("charter-secrets.v1", "charter-secrets.v9"), 1),
        ("nothing", String::new(), 1),
    ] {
        let store = import_log(&log).await;
        let checked = secrets::check(&mut text.as_bytes()).map(|_| ());
        for refused in [checked.unwrap_err(), import_secrets(&store, &text).await.unwrap_err()] {
            match refused {
                ToolError::Line { line: found, why } => {
                    assert_eq!(found, line, "{what}: {why}");
                    assert!(!why.contains("0101"), "{why}");
                }
                other => unreachable!("{what}: {other}"),
            }
        }
        assert!(store.user_keys_after(None, 10).await.unwrap().is_empty(), "{what}");
    }
}

#[tokio::test]
async fn secrets_are_only_imported_into_their_own_log() {
    let store = with_secrets().await;
    let (log, text) = exported(&store).await;
    let other = MemoryStore::new(LogId::from_u128(77));
    assert!(
        matches!(import_secrets(&other, &text).await.unwrap_err(), ToolError::OtherLog(_)),
        "before its log"
    );
    let other = import_log(&log).await;
    let other_key = SecretWrite::PutUserKey { user: UserId::from_u128(2), key: UserKey::new([9; 32]) };
    other.write_secrets(&[other_key]).await.unwrap();
    assert!(
        matches!(import_secrets(&other, &text).await.unwrap_err(), ToolError::OtherLog(_)),
        "users of its own"
    );
    let head = store.head().await.unwrap();
    append_command(&store, 3).await;
    let error = secrets::export(&store, &head, &mut Vec::new()).await.unwrap_err();
    assert!(matches!(error, ToolError::OtherLog(_)), "the log grew");
}
