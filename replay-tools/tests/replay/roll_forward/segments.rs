//! The segments follow the log, and every fact about the backups comes from their files.

use super::site::{Site, Survivors};
use charter_events::Offset;
use charter_replay_tools::{
    backup::{BackupError, BadFiles, Examiner, Retention, SegmentWriter, read_segment},
    roll_forward::{Goal, Kept, choose_backup},
};
use charter_store::{AsOf, SecretStore, SecretWrite, UserKey};
use charter_store_conformance::sample_time;
use charter_testkit::{History, ids};
use std::{
    fs,
    time::{Duration, SystemTime},
};

impl Site {
    async fn with_first_events() -> Self {
        let mut site = Self::new(sample_time(0)).await;
        for (_, event) in History::new().user("ann").into_events() {
            site.command(&[event], Vec::new()).await;
        }
        site
    }

    async fn change(&mut self) {
        let (_, event) =
            History::empty().group(&format!("g{}", self.policy.version()), []).into_events().remove(0);
        self.command(&[event], Vec::new()).await;
    }

    async fn segments_end(&mut self) -> Offset {
        let now = self.now();
        Examiner::default().coverage(&self.place(), &self.store, now).await.unwrap().restorable.last
    }
}

#[tokio::test]
async fn segment_has_only_the_new_events_and_no_secret() {
    let mut site = Site::with_first_events().await;
    let key = SecretWrite::PutUserKey { user: ids::user("ann"), key: UserKey::new([0x5c; 32]) };
    site.store.write_secrets(&[key]).await.unwrap();
    assert_eq!(site.segment().await, 1);
    let before = site.head().await;
    assert_eq!(site.segment().await, 0, "nothing has changed");
    assert_eq!(site.head().await, before, "segments cause no event");
    site.change().await;

    site.segment().await;

    let segments: Vec<_> =
        site.files(".segment").iter().map(|file| read_segment(&fs::read(file).unwrap()).unwrap()).collect();
    assert_eq!(segments[1].events.len(), 1);
    assert_eq!([segments[0].events.clone(), segments[1].events.clone()].concat(), site.log().await);
    let has_key = |ending| fs::read_to_string(&site.files(ending)[0]).unwrap().contains(&"5c".repeat(32));
    assert!(has_key(".keys") && !has_key(".secrets"));
}

#[tokio::test]
async fn no_segment_is_written_before_the_key_file() {
    let mut site = Site::with_first_events().await;
    site.segment().await;
    site.change().await;
    let key_file = &site.files(".keys")[0];
    fs::remove_file(key_file).unwrap();
    fs::create_dir(key_file).unwrap();

    let now = site.now();
    site.writer.round(&site.store, &site.policy, now).await.unwrap_err();

    assert_eq!(site.files(".segment").len(), 1);
}

#[tokio::test]
async fn small_segments_are_merged_and_lost_or_damaged_segments_are_written_again() {
    let mut site = Site::with_first_events().await;
    for _ in 0..20 {
        site.change().await;
        site.segment().await;
    }
    let head = site.head().await;
    fs::remove_file(&site.files(".segment")[5]).unwrap();
    assert!(site.segments_end().await < head.offset);
    assert_eq!(site.segment().await, 1);

    assert_eq!(site.writer.merge(&site.store).await.unwrap(), 20);
    let merged = site.files(".segment");
    assert_eq!(merged.len(), 1);
    fs::write(&merged[0], b"damaged").unwrap();
    assert!(site.writer.check_one(&site.store, 0).await.unwrap().is_some());

    assert_eq!(site.recover(&Survivors::default(), &Goal::default()).await.unwrap().recovery.head, head);
}

#[tokio::test]
async fn replaced_installation_writes_nothing_and_its_abandoned_events_stay() {
    let mut site = Site::with_first_events().await;
    site.segment().await;
    let until = site.head().await.offset;
    site.change().await;
    site.segment().await;
    let abandoned = site.files(".segment").pop().unwrap();
    let old_store = site.store.clone();
    let old_policy = site.policy.clone();
    let goal = Goal { until: Some(AsOf::Offset(until)), ..Goal::default() };
    site.restore(&Survivors::default(), &goal, Kept::Nothing).await;

    let refused = SegmentWriter::new(site.place()).round(&old_store, &old_policy, site.now()).await;

    assert!(matches!(refused, Err(BackupError::Replaced(_))), "{refused:?}");
    // The new installation is lost before it has written anything.
    let again = site.recover(&Survivors::default(), &Goal::default()).await.unwrap();
    assert_eq!(again.recovery.head.offset, until);
    site.segment().await;
    site.writer.merge(&site.store).await.unwrap();
    assert!(abandoned.exists());
}

#[tokio::test]
async fn times_of_copied_files_change_neither_the_choice_nor_the_retention() {
    let mut site = Site::with_first_events().await;
    for _ in 0..6 {
        site.change().await;
        site.whole_backup().await;
    }
    let place = site.place();
    let before = place.list().await.unwrap().remove(0);
    for (days, file) in (1..).zip(site.files(".backup")) {
        let time = SystemTime::now() - Duration::from_secs(days * 30 * 86_400);
        fs::File::options().write(true).open(file).unwrap().set_modified(time).unwrap();
    }

    let after = place.list().await.unwrap().remove(0);

    let start =
        choose_backup(&place, &after, &Goal::default(), &mut BadFiles::default(), &mut |_| true).await;
    assert_eq!(start.unwrap().unwrap().verified.contents.head, site.head().await);
    let retention = Retention { days: 90, keeps_others: false, bytes_max: None };
    assert_eq!(retention.outdated(&after.backups), retention.outdated(&before.backups));
}
