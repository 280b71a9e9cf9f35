//! The order in which the schedule starts jobs.

use super::{Lane::*, *};
use charter_events::Timestamp;
use std::time::Duration;

fn container(id: &str) -> Part {
    Part::Container(id.to_owned())
}

fn job(containers: &[&str]) -> Job {
    Job::of(containers.iter().map(|id| container(id)))
}

fn mark(schedule: &mut Schedule, id: i64, part: Part) {
    schedule.add_marks(part, Waiting::of_mark(id, Age::since(Timestamp::MIN)));
}

#[test]
fn part_is_in_one_running_job_and_a_widened_job_is_not_passed() {
    let mut schedule = Schedule::new(1);
    mark(&mut schedule, 1, container("a"));
    mark(&mut schedule, 2, container("b"));
    let [first, second] = [(); 2].map(|()| schedule.start(Ordinary).unwrap());
    schedule.finish(&second);
    schedule.push_front(Task { job: job(&["a", "b"]), ..second });
    mark(&mut schedule, 3, container("c"));
    mark(&mut schedule, 4, container("b"));
    assert_eq!(schedule.start(Newest).unwrap().job, job(&["c"]));
    assert!(schedule.start(Ordinary).is_none());

    schedule.finish(&first);
    assert_eq!(schedule.start(Ordinary).unwrap().job, job(&["a", "b"]));
    assert!(schedule.start(Ordinary).is_none());
}

#[test]
fn newest_marks_pass_a_backlog_and_users_are_compared_in_batches() {
    let mut schedule = Schedule::new(1);
    let user = |id: i64| Part::User(id.to_string());
    (1..=2_000).for_each(|id| mark(&mut schedule, id, user(id)));
    mark(&mut schedule, 2_001, user(900));
    mark(&mut schedule, 2_002, container("a"));

    assert!(schedule.start(Users).unwrap().job.parts.contains(&user(900)));
    assert_eq!(schedule.start(Newest).unwrap().job, job(&["a"]));
    assert_eq!(schedule.start(Ordinary).unwrap().job, Job::of((1..=200).map(user)));
    // A further batch would only lengthen the server's queue.
    assert!(schedule.start(Ordinary).is_none() && schedule.start(Newest).is_none());
}

#[test]
fn marked_container_passes_users_and_their_containers_although_newer_marks_keep_coming() {
    let mut schedule = Schedule::new(1);
    mark(&mut schedule, 2, Part::User("2".to_owned()));
    let of_user = Waiting::shared(vec![1], Age::since(Timestamp::MIN)).next().unwrap();
    schedule.add_marks(container("of a user"), of_user);
    mark(&mut schedule, 3, container("a"));
    mark(&mut schedule, 4, container("b"));

    assert_eq!(schedule.start(Newest).unwrap().job, job(&["b"]));
    assert_eq!(schedule.start(Ordinary).unwrap().job, job(&["a"]));
    assert_eq!(schedule.start(Ordinary).unwrap().job, job(&["of a user"]));
}

#[test]
fn shared_ids_are_released_with_their_last_part() {
    let parts: Vec<Waiting> = Waiting::shared(vec![1, 2], Age::since(Timestamp::MIN)).take(2).collect();
    let released: Vec<Vec<i64>> = parts.into_iter().map(|waiting| waiting.release().collect()).collect();
    assert_eq!(released, [vec![], vec![1, 2]]);
}

#[test]
fn pass_leaves_workers_for_marks_and_ends_a_phase_before_the_next() {
    let mut schedule = Schedule::new(2);
    schedule.begin_pass(vec![vec![], vec![job(&["a"]), job(&["b"]), job(&["c"])], vec![job(&["d"])]]);
    let running = [schedule.start(Ordinary).unwrap(), schedule.start(Ordinary).unwrap()];
    assert!(schedule.start(Ordinary).is_none());
    mark(&mut schedule, 1, container("x"));
    assert_eq!(schedule.start(Ordinary).unwrap().job, job(&["x"]));

    running.iter().for_each(|task| schedule.finish(task));
    let last_of_phase = schedule.start(Ordinary).unwrap();
    assert!(schedule.start(Ordinary).is_none());
    schedule.finish(&last_of_phase);
    let last = schedule.start(Ordinary).unwrap();
    schedule.finish(&last);
    assert_eq!(last.job, job(&["d"]));
    assert!(!schedule.has_unmarked());
}

#[test]
fn repetition_waits_for_its_time_and_is_kept_once_with_all_marks() {
    let mut schedule = Schedule::new(2);
    let now = Instant::now();
    let later = now + Duration::from_secs(1);
    for id in [1, 2] {
        mark(&mut schedule, id, container("a"));
        let task = schedule.start(Ordinary).unwrap();
        schedule.finish(&task);
        schedule.delay(Task { setbacks: 1, ..task }, later);
    }
    schedule.wake(now);
    assert!(schedule.start(Ordinary).is_none());

    schedule.wake(later);
    let task = schedule.start(Ordinary).unwrap();
    schedule.finish(&task);
    assert!(schedule.start(Ordinary).is_none());
    assert_eq!(task.marks.into_values().flat_map(Waiting::release).collect::<Vec<_>>(), [2, 1]);
}
