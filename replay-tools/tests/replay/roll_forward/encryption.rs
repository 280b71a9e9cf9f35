//! With a wrapping key, no file of the place reveals a secret, and a missing key is never taken for damage.

use super::{
    secrets::backed_up_site,
    site::{SIGNING_KEY, Site, Survivors},
};
use charter_events::{Offset, Timestamp};
use charter_replay_tools::{
    backup::{BackupError, check},
    roll_forward::{Goal, Kept, Missing, RecoveryError},
};
use charter_store::{Lease, ServerStore};
use std::{fs, io::Read, time::Duration};

/// Returns how many files have the signing key, Ann's key or her password.
fn files_with_secrets(site: &Site) -> usize {
    let has_secret = |file: &std::path::PathBuf| {
        let bytes = fs::read(file).unwrap();
        let mut text = String::from_utf8_lossy(&bytes).into_owned();
        drop(flate2::read::GzDecoder::new(bytes.as_slice()).read_to_string(&mut text));
        [&hex::encode(SIGNING_KEY), &hex::encode([1; 32]), "ann-1"].iter().any(|secret| text.contains(secret))
    };
    site.files("").iter().filter(|file| has_secret(file)).count()
}

async fn encrypted_site() -> Site {
    let mut site = backed_up_site().await;
    site.files(".backup").iter().for_each(|file| fs::remove_file(file).unwrap());
    site.use_wrapping_key("a");
    site.whole_backup().await;
    site.segment().await;
    site
}

#[tokio::test]
async fn place_has_no_secret_and_restores_only_with_its_key() {
    let mut site = encrypted_site().await;
    assert_eq!(files_with_secrets(&site), 0);

    site.use_wrapping_key("b");
    let refused = site.recover(&Survivors::default(), &Goal::default()).await.err().unwrap();
    assert!(matches!(refused, RecoveryError::Backup(BackupError::OtherWrappingKey(_))), "{refused}");
    let without_key = Goal { lacks_wrapping_key: true, ..Goal::default() };
    let recovery = site.recover(&Survivors::default(), &without_key).await.unwrap().recovery;
    assert_eq!(recovery.head, site.head().await);
    assert!(
        recovery
            .missing_with_credentials(site.now())
            .unwrap()
            .iter()
            .any(|it| matches!(it, Missing::File(_)))
    );

    site.use_wrapping_key("a");
    let secrets = site.restore(&Survivors::default(), &Goal::default(), Kept::Credentials).await;
    assert_eq!((secrets.missing.len(), secrets.token_count), (0, 3));
    assert_eq!(site.passwords().await, ["ann-1", "bob-1", "cid-1"]);
}

#[tokio::test]
async fn damaged_line_of_an_encrypted_key_file_loses_one_key() {
    let mut site = encrypted_site().await;
    let file = &site.files(".keys")[0];
    let mut bytes = fs::read(file).unwrap();
    let second_line = bytes.iter().position(|byte| *byte == b'\n').unwrap();
    bytes[second_line + 40] ^= 1;
    fs::write(file, bytes).unwrap();

    let recovery = site.recover(&Survivors::default(), &Goal::default()).await.unwrap().recovery;

    assert_eq!(recovery.choose_secrets(Kept::Nothing).unwrap().users_with_key.len(), 2);
}

#[tokio::test]
async fn server_with_a_new_key_replaces_the_files_of_the_lost_key() {
    let mut site = encrypted_site().await;

    site.use_wrapping_key("b");
    site.segment().await;

    let secrets = site.restore(&Survivors::default(), &Goal::default(), Kept::Credentials).await;
    assert_eq!((secrets.missing.len(), secrets.token_count), (0, 3));
}

#[tokio::test]
async fn files_stay_readable_for_a_server_of_0_6_0_until_it_has_stopped() {
    let mut site = encrypted_site().await;
    let server = uuid::Uuid::now_v7();
    let lease = Lease {
        server,
        build: "0.6.0".to_owned(),
        started_at: Timestamp::MIN,
        version: Offset::ZERO,
        event_types: Vec::new(),
        expires_at: Timestamp::MIN,
    };
    let now = site.now();
    site.store.renew_lease(&lease, now, Duration::from_secs(3_600)).await.unwrap();

    site.whole_backup().await;
    site.segment().await;

    assert_eq!(files_with_secrets(&site), 3);
    site.store.end_lease(server).await.unwrap();
    site.segment().await;
    assert_eq!(files_with_secrets(&site), 1, "only the whole backup of that time remains");
}

#[tokio::test]
async fn compressed_backup_that_is_cut_or_changed_is_a_bad_file() {
    const GZIP_HEADER_BYTES: usize = 10;
    let site = encrypted_site().await;
    let file = fs::read(&site.files(".backup")[0]).unwrap();
    let intact = check(&mut file.as_slice(), &mut |_| true).unwrap();
    assert_eq!(intact.bytes, file.len() as u64);
    let is_bad = |bytes: &[u8]| check(&mut &*bytes, &mut |_| true).is_err_and(|error| error.is_bad_file());
    let text_of = |bytes: &[u8]| std::io::read_to_string(flate2::read::MultiGzDecoder::new(bytes)).ok();

    assert!(text_of(&file).is_some());
    assert!(is_bad(&[file.as_slice(), b"\n"].concat()));
    for at in (GZIP_HEADER_BYTES..file.len()).rev().step_by(37) {
        let mut changed = file.clone();
        changed[at] ^= 0xff;
        // Compression can refer to any of several equal texts, so a few changes leave the content as it was.
        assert!(is_bad(&changed) || text_of(&changed) == text_of(&file), "changed byte {at}");
        assert!(is_bad(&file[..at]), "cut at byte {at}");
    }
}
