//! Keeps long work between two requests, so that the next page continues the work instead of repeating it. A request
//! that finds nothing, for example at another server, begins again.

use crate::{codes, problem::Problem};
use std::{
    any::Any,
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

/// Each entry may hold a whole policy.
const ENTRIES_MAX: usize = 3;
/// A client asks for its next page at once. Work that has waited longer gives way to other work.
const ABANDONED_AFTER: Duration = Duration::from_secs(10);
const REMOVED_AFTER: Duration = Duration::from_secs(60);

struct Entry {
    work: Box<dyn Any + Send>,
    paused_at: Instant,
    is_finished: bool,
}

/// The paused work of all callers.
#[derive(Default)]
pub struct PausedWork(Arc<Mutex<HashMap<String, Entry>>>);

impl PausedWork {
    /// Takes the work that was kept under a key.
    pub fn take<T: Any>(&self, key: &str) -> Option<T> {
        let entry = lock(&self.0).remove(key)?;
        entry.work.downcast().ok().map(|work| *work)
    }

    /// Keeps work that is not finished.
    ///
    /// # Errors
    /// 503 if other unfinished work has all places. To displace that work would let no caller ever finish.
    pub fn keep_unfinished(&self, key: String, work: impl Any + Send) -> Result<(), Problem> {
        if self.keep(key, Entry { work: Box::new(work), paused_at: Instant::now(), is_finished: false }) {
            return Ok(());
        }
        Err(Problem::overloaded(codes::OVERLOADED, "too many long reports are running: try again later"))
    }

    /// Keeps a result for its further pages, if there is a place.
    pub fn keep_finished(&self, key: String, work: impl Any + Send) {
        self.keep(key, Entry { work: Box::new(work), paused_at: Instant::now(), is_finished: true });
    }

    fn keep(&self, key: String, entry: Entry) -> bool {
        let mut entries = lock(&self.0);
        if entries.len() >= ENTRIES_MAX {
            let gives_way = |it: &Entry| it.is_finished || it.paused_at.elapsed() >= ABANDONED_AFTER;
            let oldest = entries.iter().filter(|(_, it)| gives_way(it)).min_by_key(|(_, it)| it.paused_at);
            let Some(oldest) = oldest.map(|(key, _)| key.clone()) else { return false };
            charter_store::background::discard(entries.remove(&oldest));
        }
        entries.insert(key, entry);
        let entries = Arc::downgrade(&self.0);
        tokio::spawn(async move {
            tokio::time::sleep(REMOVED_AFTER).await;
            let Some(entries) = entries.upgrade() else { return };
            let old: Vec<_> =
                lock(&entries).extract_if(|_, it| it.paused_at.elapsed() >= REMOVED_AFTER).collect();
            charter_store::background::discard(old);
        });
        true
    }
}

fn lock(entries: &Mutex<HashMap<String, Entry>>) -> MutexGuard<'_, HashMap<String, Entry>> {
    entries.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn unfinished_work_displaces_a_result_but_no_other_unfinished_work() {
        let paused = PausedWork::default();
        paused.keep_finished("result".to_owned(), 0);
        for number in 1..=ENTRIES_MAX {
            paused.keep_unfinished(number.to_string(), number).unwrap();
        }

        assert!(paused.keep_unfinished("late".to_owned(), 9).is_err());
        assert_eq!(paused.take::<i32>("result"), None);
        assert_eq!(paused.take::<usize>("1"), Some(1));
        assert!(paused.keep_unfinished("late".to_owned(), 9).is_ok());
    }
}
