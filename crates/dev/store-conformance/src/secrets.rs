//! Secrets: written, read, replaced and removed.

use crate::samples::{EventWriter, sample_time};
use charter_events::{NameTag, Offset, UserId};
use charter_store::{
    Batch, CredentialKind, CredentialRef, CredentialRow, PASSWORD_HASH_BYTES_MAX, PasswordHash, SecretHash,
    SecretWrite, SignInMethod, SignInOrigin, Store, StoreError, USER_AGENT_BYTES_MAX, UserKey,
};
use std::sync::Arc;
use uuid::Uuid;

const ANN: UserId = UserId::from_u128(1);
const BEN: UserId = UserId::from_u128(2);

fn hash(byte: u8) -> SecretHash {
    SecretHash::new([byte; 32])
}

fn session(number: u8, user: UserId) -> SecretWrite {
    SecretWrite::PutCredential { hash: hash(number), row: row(number, user, CredentialKind::Session) }
}

fn row(number: u8, user: UserId, kind: CredentialKind) -> CredentialRow {
    CredentialRow {
        kind,
        id: Uuid::from_u128(u128::from(number)),
        user,
        created_at: sample_time(i64::from(number)),
        expires_at: (kind == CredentialKind::Session).then(|| sample_time(100 + i64::from(number))),
        created_at_version: Offset::new(u64::from(number)).unwrap(),
        last_used: None,
        origin: None,
        recipient_tag: None,
    }
}

async fn write(store: &dyn Store, write: SecretWrite) {
    store.write_secrets(&[write]).await.unwrap();
}

async fn ids(store: &dyn Store, user: UserId, kind: CredentialKind) -> Vec<u128> {
    store.credentials_of(user, kind).await.unwrap().iter().map(|row| row.id.as_u128()).collect()
}

pub(super) async fn installation(store: Arc<dyn Store>) {
    let first = store.installation_secrets().await.unwrap();
    let again = store.installation_secrets().await.unwrap();
    assert_eq!(first.tag_key.expose(), again.tag_key.expose());
    assert_eq!(first.cursor_key.expose(), again.cursor_key.expose());
    assert_ne!(first.tag_key.expose(), first.cursor_key.expose());
    let signing = [first.signing_key, again.signing_key].map(|key| *key.unwrap().expose());
    assert_eq!(signing[0], signing[1]);
    assert!(![first.tag_key.expose(), first.cursor_key.expose()].contains(&&signing[0]));
    assert_eq!(first.setup_code_hash, None);
}

pub(super) async fn user_key(store: Arc<dyn Store>) {
    assert!(store.user_key(ANN).await.unwrap().is_none());
    let put = |user, byte| SecretWrite::PutUserKey { user, key: UserKey::new([byte; 32]) };
    write(&*store, put(ANN, 1)).await;
    write(&*store, put(BEN, 2)).await;
    let error = store.write_secrets(&[put(ANN, 3)]).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "{error}");
    assert_eq!(store.user_key(ANN).await.unwrap().unwrap().expose(), &[1; 32]);
    let several = store.user_keys(&[BEN, UserId::from_u128(9), ANN]).await.unwrap();
    assert_eq!(
        several.iter().map(|(user, key)| (*user, key.expose()[0])).collect::<Vec<_>>(),
        [(BEN, 2), (ANN, 1)]
    );
    write(&*store, SecretWrite::DestroyUserKey { user: ANN }).await;
    write(&*store, SecretWrite::DestroyUserKey { user: ANN }).await;
    assert!(store.user_key(ANN).await.unwrap().is_none());
    assert_eq!(store.user_key(BEN).await.unwrap().unwrap().expose(), &[2; 32]);
}

pub(super) async fn password(store: Arc<dyn Store>) {
    let put = |phc: &str| SecretWrite::PutPassword { user: ANN, hash: PasswordHash::new(phc.to_owned()) };
    let password_hash = async || store.password(ANN).await.unwrap().map(|hash| hash.expose().to_owned());
    assert_eq!(password_hash().await, None);
    write(&*store, put("$argon2id$one")).await;
    write(&*store, put("$argon2id$two")).await;
    assert_eq!(password_hash().await.as_deref(), Some("$argon2id$two"));
    assert!(store.password(BEN).await.unwrap().is_none());
    let replace = |user, old: &str, new: &str| SecretWrite::ReplacePassword {
        user,
        old: PasswordHash::new(old.to_owned()),
        new: PasswordHash::new(new.to_owned()),
    };
    write(&*store, replace(ANN, "$argon2id$one", "$argon2id$three")).await;
    write(&*store, replace(BEN, "$argon2id$two", "$argon2id$three")).await;
    assert_eq!(password_hash().await.as_deref(), Some("$argon2id$two"));
    assert!(store.password(BEN).await.unwrap().is_none());
    write(&*store, replace(ANN, "$argon2id$two", "$argon2id$three")).await;
    assert_eq!(password_hash().await.as_deref(), Some("$argon2id$three"));
    let too_long = "x".repeat(PASSWORD_HASH_BYTES_MAX + 1);
    for refused in [put(&too_long), replace(ANN, "$argon2id$three", &too_long)] {
        let error = store.write_secrets(&[refused]).await.unwrap_err();
        assert!(matches!(error, StoreError::Refused(_)), "{error}");
    }
    write(&*store, SecretWrite::RemovePassword { user: ANN }).await;
    write(&*store, SecretWrite::RemovePassword { user: ANN }).await;
    assert_eq!(password_hash().await, None);
}

pub(super) async fn credentials(store: Arc<dyn Store>) {
    let token = SecretWrite::PutCredential { hash: hash(9), row: row(9, ANN, CredentialKind::Token) };
    store
        .write_secrets(&[session(1, ANN), session(2, ANN), session(3, BEN), session(4, ANN), token])
        .await
        .unwrap();
    assert_eq!(store.credential(&hash(1)).await.unwrap(), Some(row(1, ANN, CredentialKind::Session)));
    assert_eq!(store.credential(&hash(9)).await.unwrap(), Some(row(9, ANN, CredentialKind::Token)));
    assert_eq!(store.credential(&hash(8)).await.unwrap(), None);
    assert_eq!(ids(&*store, ANN, CredentialKind::Session).await, [4, 2, 1]);
    assert_eq!(store.sessions_of(BEN).await.unwrap().len(), 1);
    let same_hash = SecretWrite::PutCredential { hash: hash(1), row: row(7, ANN, CredentialKind::Session) };
    let same_id = SecretWrite::PutCredential { hash: hash(7), row: row(1, ANN, CredentialKind::Session) };
    for duplicate in [same_hash, same_id] {
        let error = store.write_secrets(&[duplicate]).await.unwrap_err();
        assert!(matches!(error, StoreError::Refused(_)), "{error}");
    }
    let touch = |at| SecretWrite::TouchCredential { id: Uuid::from_u128(1), at: sample_time(at) };
    store.write_secrets(&[touch(50), touch(40)]).await.unwrap();
    let unknown = SecretWrite::TouchCredential { id: Uuid::from_u128(77), at: sample_time(1) };
    write(&*store, unknown).await;
    assert_eq!(store.credential(&hash(1)).await.unwrap().unwrap().last_used, Some(sample_time(50)));
    write(&*store, SecretWrite::RemoveCredential(CredentialRef::Hash(hash(1)))).await;
    write(&*store, SecretWrite::RemoveCredential(CredentialRef::Id(Uuid::from_u128(2)))).await;
    write(&*store, SecretWrite::RemoveCredential(CredentialRef::Id(Uuid::from_u128(77)))).await;
    assert_eq!(ids(&*store, ANN, CredentialKind::Session).await, [4]);
    let of = |kind| SecretWrite::RemoveCredentialsOf { user: ANN, kind };
    write(&*store, of(Some(CredentialKind::Session))).await;
    assert_eq!(ids(&*store, ANN, CredentialKind::Session).await, [] as [u128; 0]);
    assert_eq!(ids(&*store, ANN, CredentialKind::Token).await, [9]);
    write(&*store, of(None)).await;
    assert_eq!(ids(&*store, ANN, CredentialKind::Token).await, [] as [u128; 0]);
    assert_eq!(ids(&*store, BEN, CredentialKind::Session).await, [3]);
}

pub(super) async fn kinds(store: Arc<dyn Store>) {
    for (number, kind) in (1..).zip(CredentialKind::ALL) {
        write(&*store, SecretWrite::PutCredential { hash: hash(number), row: row(number, ANN, kind) }).await;
    }
    for (number, kind) in (1..).zip(CredentialKind::ALL) {
        assert_eq!(store.credential(&hash(number)).await.unwrap(), Some(row(number, ANN, kind)));
        assert_eq!(ids(&*store, ANN, kind).await, [u128::from(number)], "{kind:?}");
    }
    write(&*store, SecretWrite::RemoveCredentialsOf { user: ANN, kind: Some(CredentialKind::Reset) }).await;
    assert_eq!(ids(&*store, ANN, CredentialKind::Reset).await, [] as [u128; 0]);
    assert_eq!(ids(&*store, ANN, CredentialKind::Invitation).await, [3]);
}

pub(super) async fn origins(store: Arc<dyn Store>) {
    for (number, method) in (1_u8..).zip(SignInMethod::ALL) {
        let address = [Some("192.0.2.7"), Some("2001:db8::7"), None][usize::from(number) % 3];
        let origin = SignInOrigin {
            method,
            address: address.map(|text| text.parse().unwrap()),
            user_agent: number.is_multiple_of(2).then(|| "u".repeat(USER_AGENT_BYTES_MAX)),
            proved_at: (number > 2).then(|| sample_time(7)),
        };
        let row = CredentialRow { origin: Some(origin), ..row(number, ANN, CredentialKind::Session) };
        write(&*store, SecretWrite::PutCredential { hash: hash(number), row: row.clone() }).await;
        assert_eq!(store.credential(&hash(number)).await.unwrap(), Some(row.clone()));
        assert_eq!(store.sessions_of(ANN).await.unwrap().first(), Some(&row));
    }
    let link = row(9, ANN, CredentialKind::Invitation);
    let link = CredentialRow { recipient_tag: Some(NameTag::new([9; 32])), ..link };
    write(&*store, SecretWrite::PutCredential { hash: hash(9), row: link.clone() }).await;
    assert_eq!(store.credential(&hash(9)).await.unwrap(), Some(link));
    let user_agent = Some("u".repeat(USER_AGENT_BYTES_MAX + 1));
    let origin = SignInOrigin { method: SignInMethod::Password, address: None, user_agent, proved_at: None };
    let row = CredentialRow { origin: Some(origin), ..row(10, ANN, CredentialKind::Session) };
    let error = store.write_secrets(&[SecretWrite::PutCredential { hash: hash(10), row }]).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "{error}");
}

pub(super) async fn expired_deleted(store: Arc<dyn Store>) {
    let token = SecretWrite::PutCredential { hash: hash(9), row: row(9, ANN, CredentialKind::Token) };
    store.write_secrets(&[session(1, ANN), session(2, ANN), session(3, ANN), token]).await.unwrap();
    assert_eq!(store.delete_credentials_expired_before(sample_time(103)).await.unwrap(), 2);
    assert_eq!(ids(&*store, ANN, CredentialKind::Session).await, [3]);
    assert_eq!(ids(&*store, ANN, CredentialKind::Token).await, [9], "a token without an expiry remains");
}

pub(super) async fn setup_code(store: Arc<dyn Store>) {
    let code = async || store.installation_secrets().await.unwrap().setup_code_hash;
    write(&*store, SecretWrite::PutSetupCode { hash: hash(1) }).await;
    write(&*store, SecretWrite::PutSetupCode { hash: hash(2) }).await;
    assert_eq!(code().await, Some(hash(2)));
    write(&*store, SecretWrite::ClearSetupCode).await;
    write(&*store, SecretWrite::ClearSetupCode).await;
    assert_eq!(code().await, None);
}

pub(super) async fn all_or_none(store: Arc<dyn Store>) {
    let error = store.write_secrets(&[session(1, ANN), session(2, ANN), session(1, ANN)]).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "{error}");
    assert_eq!(store.sessions_of(ANN).await.unwrap(), []);
    store.write_secrets(&[]).await.unwrap();
    let many = vec![SecretWrite::ClearSetupCode; charter_store::SECRET_WRITES_MAX + 1];
    assert!(matches!(store.write_secrets(&many).await.unwrap_err(), StoreError::Refused(_)));
}

pub(super) async fn with_append(store: Arc<dyn Store>) {
    for (commits, expected) in [(false, 0), (true, 1)] {
        let mut append = store.append().await.unwrap();
        let events = EventWriter::new(append.head()).command(1);
        let secrets =
            vec![session(1, ANN), SecretWrite::PutUserKey { user: ANN, key: UserKey::new([1; 32]) }];
        append.write(&Batch { events, secrets, ..Batch::default() }).await.unwrap();
        assert_eq!(store.sessions_of(ANN).await.unwrap(), [], "visible before the commit");
        if commits {
            append.commit().await.unwrap();
        } else {
            append.rollback().await.unwrap();
        }
        assert_eq!(store.sessions_of(ANN).await.unwrap().len(), expected);
        assert_eq!(store.user_key(ANN).await.unwrap().is_some(), commits);
    }
    let mut append = store.append().await.unwrap();
    let events = EventWriter::new(append.head()).command(1);
    let refused = Batch { events, secrets: vec![session(1, ANN)], ..Batch::default() };
    assert!(matches!(append.write(&refused).await.unwrap_err(), StoreError::Refused(_)));
    drop(append);
    assert_eq!(store.head().await.unwrap().offset.get(), 1, "the events of the refused batch are not stored");
    let mut append = store.append().await.unwrap();
    let events = EventWriter::new(append.head()).command(1);
    let secrets = vec![SecretWrite::DestroyUserKey { user: ANN }];
    append.write(&Batch { events, secrets, ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
    assert!(store.user_key(ANN).await.unwrap().is_none());
}

pub(super) async fn never_shown(store: Arc<dyn Store>) {
    let secrets = store.installation_secrets().await.unwrap();
    let writes = [
        SecretWrite::PutUserKey { user: ANN, key: UserKey::new([0xEE; 32]) },
        SecretWrite::PutPassword { user: ANN, hash: PasswordHash::new("$argon2id$canary".into()) },
        SecretWrite::PutSetupCode { hash: SecretHash::new([0xEE; 32]) },
        SecretWrite::PutCredential {
            hash: SecretHash::new([0xEE; 32]),
            row: row(1, ANN, CredentialKind::Token),
        },
    ];
    let output = format!("{secrets:?} {secrets:#?} {writes:?} {writes:#?} {:?}", secrets.tag_key);
    for canary in ["canary", "238", "0xee", "eeee", "EEEE", "7, 7", "161", "178"] {
        assert!(!output.contains(canary), "{canary} in {output}");
    }
}
