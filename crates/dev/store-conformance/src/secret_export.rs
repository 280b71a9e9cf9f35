//! Export of secrets and idempotency records to another store.

use crate::samples::sample_time;
use charter_events::{CommandId, Hash, NameTag, Offset, UserId};
use charter_store::{
    Batch, CredentialKind, CredentialRow, IdempotencyKey, IdempotencyRecord, Key32, PasswordHash, SecretHash,
    SecretWrite, SignInMethod, SignInOrigin, Store, StoreError, UserKey,
};
use std::sync::Arc;
use uuid::Uuid;

const ROWS: u8 = 7;

fn user(number: u8) -> UserId {
    UserId::from_u128(u128::from(number) << 100)
}

fn credential(number: u8) -> (SecretHash, CredentialRow) {
    let session = number.is_multiple_of(2);
    let row = CredentialRow {
        kind: CredentialKind::ALL[usize::from(number) % CredentialKind::ALL.len()],
        id: Uuid::from_u128(u128::from(number)),
        user: user(number),
        created_at: sample_time(i64::from(number)),
        expires_at: session.then(|| sample_time(100)),
        created_at_version: Offset::ZERO,
        last_used: (!session).then(|| sample_time(50)),
        origin: session.then(|| SignInOrigin {
            method: SignInMethod::DeviceCode,
            address: Some([192, 0, 2, number].into()),
            user_agent: Some("curl/8 \"x\"".to_owned()),
            proved_at: Some(sample_time(2)),
        }),
        recipient_tag: (!session).then(|| NameTag::new([number; 32])),
    };
    (SecretHash::new([number.wrapping_mul(41); 32]), row)
}

fn sample_record(number: u8) -> IdempotencyRecord {
    IdempotencyRecord {
        key: IdempotencyKey { caller: format!("caller {}", number / 2), key: format!("key {number}") },
        request_hash: Hash::new([number; 32]),
        command_id: CommandId::from_u128(u128::from(number)),
        first: Offset::ZERO,
        last: Offset::ZERO,
        created_id: number.is_multiple_of(3).then(|| Uuid::from_u128(9)),
        has_secret: number.is_multiple_of(2),
        at: sample_time(i64::from(number)),
    }
}

fn all() -> Batch {
    let secrets = (1..=ROWS).flat_map(|n| {
        let (hash, row) = credential(n);
        let phc = PasswordHash::new(format!("$argon2id${n}"));
        [
            SecretWrite::PutUserKey { user: user(n), key: UserKey::new([n; 32]) },
            SecretWrite::PutPassword { user: user(n), hash: phc },
            SecretWrite::PutCredential { hash, row },
        ]
    });
    Batch {
        secrets: secrets.collect(),
        idempotency_records: (1..=ROWS).map(sample_record).collect(),
        ..Batch::default()
    }
}

/// Reads all rows of a kind, three at a time.
macro_rules! paged {
    ($store:ident, $page:ident, $row:ty, $after:expr) => {{
        let mut rows: Vec<$row> = Vec::new();
        loop {
            let page = $store.$page(rows.last().map($after), 3).await.unwrap();
            assert!(page.len() <= 3);
            if page.is_empty() {
                break rows;
            }
            rows.extend(page);
        }
    }};
}

pub(super) async fn in_pages(store: Arc<dyn Store>) {
    let mut append = store.append().await.unwrap();
    append.write(&all()).await.unwrap();
    append.commit().await.unwrap();
    let mut keys: Vec<_> = paged!(store, user_keys_after, (UserId, UserKey), |row| row.0)
        .iter()
        .map(|(user, key)| (*user, *key.expose()))
        .collect();
    keys.sort();
    assert_eq!(keys, (1..=ROWS).map(|n| (user(n), [n; 32])).collect::<Vec<_>>());
    let mut passwords: Vec<_> = paged!(store, passwords_after, (UserId, PasswordHash), |row| row.0)
        .iter()
        .map(|(user, hash)| (*user, hash.expose().to_owned()))
        .collect();
    passwords.sort();
    assert_eq!(passwords, (1..=ROWS).map(|n| (user(n), format!("$argon2id${n}"))).collect::<Vec<_>>());
    let mut credentials = paged!(store, credentials_after, (SecretHash, CredentialRow), |row| &row.0);
    credentials.sort_by_key(|(_, row)| row.id);
    assert_eq!(credentials, (1..=ROWS).map(credential).collect::<Vec<_>>());
    let mut records = paged!(store, idempotency_records_after, IdempotencyRecord, |row| &row.key);
    records.sort_by_key(|record| record.at);
    assert_eq!(records, (1..=ROWS).map(sample_record).collect::<Vec<_>>());
}

pub(super) async fn keys_replaced(store: Arc<dyn Store>) {
    let put = |byte| SecretWrite::PutInstallationKeys {
        tag_key: Key32::new([byte; 32]),
        cursor_key: Key32::new([byte + 1; 32]),
    };
    let mut append = store.append().await.unwrap();
    let sign = |byte| SecretWrite::PutSigningKey { key: Key32::new([byte; 32]) };
    append.write(&Batch { secrets: vec![put(3), sign(7)], ..all() }).await.unwrap();
    append.commit().await.unwrap();
    let stored = store.installation_secrets().await.unwrap();
    assert_eq!((stored.tag_key.expose(), stored.cursor_key.expose()), (&[3; 32], &[4; 32]));
    assert_eq!(stored.signing_key.unwrap().expose(), &[7; 32]);
    // Names are tagged with the key from the first user on.
    let one = SecretWrite::PutUserKey { user: user(1), key: UserKey::new([1; 32]) };
    store.write_secrets(&[one]).await.unwrap();
    let error = store.write_secrets(&[put(5)]).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "{error}");
    assert_eq!(store.installation_secrets().await.unwrap().tag_key.expose(), &[3; 32]);
    let error = store.write_secrets(&[sign(9)]).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "{error}");
    assert_eq!(store.installation_secrets().await.unwrap().signing_key.unwrap().expose(), &[7; 32]);
}
