//! Random files of a place are damaged, removed, archived or replaced by older copies, after the server has stopped.
//! The verdict of a restore must be true, and the doctor must give the same verdict beforehand.

use super::{random_histories::Run, site::Survivors};
use charter_events::Offset;
use charter_replay_tools::{
    backup::{Secrets, UserKeys},
    roll_forward::{Choices, Goal, Kept, Missing, rehearse},
};
use charter_store::{MemoryStore, as_of::event_at};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

const ENDINGS: [&str; 9] =
    [".segment", ".segment", ".backup", ".backup", ".keys", ".keys", ".secrets", ".secrets", ".timeline"];

/// The content that the files of a place had at an earlier time.
type OlderCopies = BTreeMap<PathBuf, Vec<u8>>;

fn name_of(file: &Path) -> String {
    file.file_name().unwrap().to_str().unwrap().to_owned()
}

/// Returns whether the file can leave no trace of what it had, because it was removed or is an older copy now.
fn spoil(run: &mut Run, file: &Path, older: &OlderCopies) -> bool {
    let mut bytes = fs::read(file).unwrap();
    if let Some(older) = older.get(file).filter(|older| **older != bytes && run.rng.percent(60)) {
        fs::write(file, older).unwrap();
        return true;
    }
    let at = run.rng.between(10, bytes.len() - 2);
    match run.rng.below(4) {
        0 => fs::remove_file(file).unwrap(),
        1 => run.site.archived.push(name_of(file)),
        2 => fs::write(file, &bytes[..at]).unwrap(),
        _ => {
            bytes[at] ^= 0x01;
            fs::write(file, bytes).unwrap();
        }
    }
    !file.exists()
}

async fn stopped_installation(seed: u64) -> (Run, OlderCopies) {
    let mut run = Run::start(seed, true).await;
    run.work(10).await;
    let older = run.site.files("").into_iter().map(|file| (file.clone(), fs::read(file).unwrap())).collect();
    run.work(20).await;
    if run.rng.percent(30) {
        run.lose_and_restore(seed).await;
    }
    run.work(40).await;
    run.back_up(!run.has_segments).await;
    // The server is killed between the key file and the segment of its last events.
    if run.rng.percent(15) {
        run.work_without_backups(3).await;
        let now = run.site.now();
        run.site.place().replace_keys(&run.site.store, now).await.unwrap();
    }
    (run, older)
}

/// Names the secrets of a store that its log still counts as valid.
async fn valid_secrets(run: &Run, store: &MemoryStore) -> BTreeSet<String> {
    let policy = &run.site.policy;
    let now = policy.recorded_at();
    let Secrets { passwords, tokens, .. } = Secrets::of_store(store, 1, now).await.unwrap();
    let keys = UserKeys::of_store(store, now).await.unwrap().keys;
    let mut names = BTreeSet::new();
    for user in policy.users().filter(|user| user.profile.is_some() && keys.contains_key(&user.id)) {
        names.insert(format!("the key of {}", user.id));
        names.extend(
            passwords.get(&user.id).filter(|_| user.has_password).map(|hash| hash.expose().to_owned()),
        );
        let valid = policy.tokens_of(user.id).filter(|token| token.expires_at.is_none_or(|end| end > now));
        let stored = valid.filter(|token| tokens.iter().any(|(_, row)| row.id == token.id.as_uuid()));
        names.extend(stored.map(|token| format!("the token {}", token.id)));
    }
    names
}

/// Returns what happened, so that the caller can check that each outcome occurs.
async fn restore_from_bad_files(seed: u64) -> &'static str {
    let (mut run, older) = stopped_installation(seed).await;
    let mut spoiled = BTreeSet::new();
    let mut may_lack_trace = false;
    for _ in 0..run.rng.between(1, 3) {
        let ending = *run.rng.pick(&ENDINGS);
        let files = run.site.files(ending);
        if let Some(file) =
            (!files.is_empty()).then(|| run.rng.pick(&files)).filter(|it| spoiled.insert(name_of(it)))
        {
            may_lack_trace |= spoil(&mut run, file, &older);
        }
    }
    let context = format!("seed {seed}, with {spoiled:?}");
    let lost_head = run.site.head().await;
    let now = run.site.now();
    let of_doctor = rehearse(&run.site.place(), lost_head.log_id, now).await.ok().flatten();
    let of_doctor = of_doctor.map(|it| (it.head.offset, it.missing_with_credentials(now).unwrap()));

    let Ok(mut recovered) = run.site.recover(&Survivors::default(), &Goal::default()).await else {
        assert_eq!(of_doctor, None, "{context}");
        return "refused";
    };

    let recovery = &recovered.recovery;
    let secrets = recovery.choose_secrets(Kept::Credentials).unwrap();
    let judgements = recovery.judge(&recovery.policy, now).unwrap();
    let missing = recovery.missing(&secrets, &judgements, Choices::default());
    let last: Offset = recovery.head.offset;
    assert_eq!(of_doctor, Some((last, missing.clone())), "{context}");
    match missing.as_slice() {
        [] => {}
        [Missing::Secrets(_)] => return "lacks only secrets",
        _ => return "incomplete",
    }
    assert_eq!(event_at(&run.site.store, last).await.unwrap().hash, recovery.head.hash, "{context}");
    if last < lost_head.offset {
        assert!(may_lack_trace, "{context}");
        return "complete";
    }
    let restored = run.site.copy(&mut recovered, &secrets).await;
    assert_eq!(valid_secrets(&run, &restored).await, valid_secrets(&run, &run.site.store).await, "{context}");
    "complete"
}

async fn outcomes(seeds: std::ops::Range<u64>) -> BTreeSet<&'static str> {
    let mut outcomes = BTreeSet::new();
    for seed in seeds {
        outcomes.insert(restore_from_bad_files(seed).await);
    }
    outcomes
}

#[tokio::test]
async fn verdict_is_true_and_the_doctor_knows_it_beforehand() {
    assert_eq!(outcomes(0..40).await.len(), 4);
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn verdict_is_true_in_500_histories_with_bad_files() {
    outcomes(40..540).await;
}
