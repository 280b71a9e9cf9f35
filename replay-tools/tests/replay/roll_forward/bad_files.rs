//! Random files of a place are damaged, removed or archived. The verdict of a restore must be true, and the answer that
//! the doctor gives beforehand must agree with that verdict.

use super::{random_histories::Run, site::Survivors};
use charter_replay_tools::{
    backup::Examiner,
    roll_forward::{Choices, Goal, Kept, Missing},
};
use charter_store::as_of::event_at;
use std::{collections::BTreeSet, fs, path::Path};

fn name_of(file: &Path) -> String {
    file.file_name().unwrap().to_str().unwrap().to_owned()
}

/// Returns whether the file was removed.
fn spoil(run: &mut Run, file: &Path) -> bool {
    let mut bytes = fs::read(file).unwrap();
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

async fn installation_with_backups(seed: u64) -> Run {
    let mut run = Run::new(seed).await;
    run.work(30).await;
    if run.rng.percent(30) {
        run.lose_and_restore(seed).await;
    }
    run.work(40).await;
    run.back_up(!run.has_segments).await;
    run
}

/// Returns what happened, so that the caller can check that each outcome occurs.
async fn restore_from_bad_files(seed: u64) -> &'static str {
    let mut run = installation_with_backups(seed).await;
    let lost = run.site.log().await;
    let mut spoiled = BTreeSet::new();
    let mut has_removed_any = false;
    for _ in 0..run.rng.between(1, 3) {
        let ending =
            *run.rng.pick(&[".segment", ".segment", ".backup", ".backup", ".keys", ".secrets", ".timeline"]);
        let files = run.site.files(ending);
        if let Some(file) =
            (!files.is_empty()).then(|| run.rng.pick(&files)).filter(|it| spoiled.insert(name_of(it)))
        {
            has_removed_any |= spoil(&mut run, file);
        }
    }
    let context = format!("seed {seed}, with {spoiled:?}");
    let log_id = run.site.head().await.log_id;
    let now = run.site.now();
    let answer = Examiner::default().examine(&run.site.place(), log_id, now).await.unwrap();

    let Ok(recovered) = run.site.recover(&Survivors::default(), &Goal::default()).await else {
        assert!(!answer.faults().is_empty() || answer.last.get() == 0, "{context}: {answer:?}");
        return "refused";
    };

    let recovery = &recovered.recovery;
    let secrets = recovery.choose_secrets(Kept::Nothing).unwrap();
    let judgements = recovery.judge(&recovery.policy, now).unwrap();
    let mut missing = recovery.missing(&secrets, &judgements, Choices::default());
    // The random histories create users and factors without their secrets.
    missing.retain(|missing| !matches!(missing, Missing::Secrets(_)));
    let is_whole = recovery.head.offset.get() == lost.len() as u64;
    let has_bad_backup = answer.bad_files.iter().any(|file| file.name.ends_with(".backup"));
    if is_whole && has_bad_backup && answer.last < recovery.head.offset {
        // Only a restore reads the beginning of a damaged backup, which may have the events of a damaged segment.
        return if missing.is_empty() { "complete" } else { "incomplete" };
    }
    assert_eq!(missing.is_empty(), answer.is_complete(), "{context}: {missing:?} and {answer:?}");
    if !missing.is_empty() {
        return "incomplete";
    }
    assert_eq!(recovery.head.offset, answer.last, "{context}");
    // Only a removed file can leave no trace of its events.
    assert!(is_whole || has_removed_any, "{context}");
    let last = event_at(&run.site.store, recovery.head.offset).await.unwrap();
    assert_eq!(last.hash, recovery.head.hash, "{context}");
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
    assert_eq!(outcomes(0..40).await.len(), 3);
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn verdict_is_true_in_500_histories_with_bad_files() {
    outcomes(40..540).await;
}
