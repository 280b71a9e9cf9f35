//! The order in which the schedule starts jobs.

use super::*;
use crate::marks::Mark;
use std::time::Duration;

fn job(containers: &[&str]) -> Job {
    Job::of(containers.iter().map(|id| Part::Container((*id).to_owned())))
}

fn marked(containers: &[&str]) -> Task {
    Task::new(job(containers), Some(Marked { mark: Mark(None), first_id: 1 }))
}

#[test]
fn part_is_in_one_running_job_and_a_wide_job_is_not_passed() {
    let mut schedule = Schedule::new(1);
    for containers in [&["a"][..], &["a", "b"], &["b"], &["c"]] {
        schedule.push_back(marked(containers));
    }
    let first = schedule.start().unwrap();
    assert_eq!(schedule.start().unwrap().job, job(&["c"]));
    assert!(schedule.start().is_none());

    schedule.finish(&first);
    assert_eq!(schedule.start().unwrap().job, job(&["a", "b"]));
    assert!(schedule.start().is_none());
}

#[test]
fn pass_leaves_workers_for_marks_and_ends_a_phase_before_the_next() {
    let mut schedule = Schedule::new(2);
    schedule.begin_pass(vec![vec![], vec![job(&["a"]), job(&["b"]), job(&["c"])], vec![job(&["d"])]]);
    let running = [schedule.start().unwrap(), schedule.start().unwrap()];
    assert!(schedule.start().is_none());
    schedule.push_back(marked(&["x"]));
    assert_eq!(schedule.start().unwrap().job, job(&["x"]));

    running.iter().for_each(|task| schedule.finish(task));
    let last_of_phase = schedule.start().unwrap();
    assert!(schedule.start().is_none());
    schedule.finish(&last_of_phase);
    let last = schedule.start().unwrap();
    schedule.finish(&last);
    assert_eq!(last.job, job(&["d"]));
    assert!(!schedule.has_unmarked());
}

#[test]
fn repetition_waits_for_its_time_and_is_kept_once() {
    let mut schedule = Schedule::new(2);
    let now = Instant::now();
    let later = now + Duration::from_secs(1);
    for _ in 0..2 {
        schedule.delay(Task { setbacks: 1, ..Task::new(job(&["a"]), None) }, later);
    }
    schedule.wake(now);
    assert!(schedule.start().is_none());

    schedule.wake(later);
    let task = schedule.start().unwrap();
    schedule.finish(&task);
    assert!(schedule.start().is_none());
}
