//! Decides which job starts next. It does no I/O, and gets the time as an argument.
//!
//! No two jobs with the same part run at once. Otherwise the job with the older snapshot could finish last, and bring
//! back what the other job has removed.

mod backlog;
#[cfg(test)]
mod tests;

pub(crate) use backlog::{Age, Waiting};

use crate::part::{Job, Part};
use backlog::{Backlog, End};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Instant,
};

/// How many users one job of a pass compares.
pub(crate) const USERS_IN_JOB: usize = 500;
const OLDEST_USERS_IN_JOB: usize = 200;
/// A job for the newest marks is smaller, so that its worker is soon free for the next mark.
const NEWEST_USERS_IN_JOB: usize = 50;

/// What a worker works on. Two workers are reserved, so that no backlog and no slow query delays a revocation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lane {
    /// The oldest marks, and then the jobs of a pass.
    Ordinary,
    /// The newest marks of users, whose jobs read no other table than the users'.
    Users,
    /// The newest marks of containers.
    Newest,
}

/// A job, with the reason why it runs.
#[derive(Debug)]
pub(crate) struct Task {
    pub(crate) job: Job,
    /// The parts that the job had before it was widened.
    pub(crate) origin: BTreeSet<Part>,
    /// The marks that the job takes care of. A task without marks belongs to a pass, or repeats a refused repair.
    pub(crate) marks: BTreeMap<Part, Waiting>,
    /// How often the task has failed or has left faults.
    pub(crate) setbacks: u32,
}

impl Task {
    pub(crate) fn unmarked(job: Job) -> Self {
        Self { origin: job.parts.clone(), job, marks: BTreeMap::new(), setbacks: 0 }
    }

    pub(crate) fn is_marked(&self) -> bool {
        !self.marks.is_empty()
    }

    /// Returns a task for some of this task's own parts, which takes their marks along.
    pub(crate) fn split_off(&mut self, parts: BTreeSet<Part>) -> Self {
        let marks = parts.iter().filter_map(|part| self.marks.remove_entry(part)).collect();
        Self { marks, setbacks: self.setbacks, ..Self::unmarked(Job::of(parts)) }
    }
}

/// A part whose marks are not in effect yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pending<'a> {
    pub(crate) part: &'a Part,
    pub(crate) age: Age,
    /// When the part's job began, if it is running.
    pub(crate) started_at: Option<Instant>,
}

#[derive(Debug, Default)]
pub(crate) struct Schedule {
    users: Backlog,
    places: Backlog,
    /// The tasks with marks that have run before, and may start again now.
    marked: VecDeque<Task>,
    /// The tasks without a mark that may start now.
    unmarked: VecDeque<Task>,
    /// The phases of the pass that have not begun.
    phases: VecDeque<Vec<Job>>,
    delayed: Vec<(Instant, Task)>,
    running: BTreeSet<Part>,
    /// The marks of the running tasks, with the time at which each task began.
    running_marks: BTreeMap<Part, (Age, Option<Instant>)>,
    woken_at: Option<Instant>,
    running_unmarked: usize,
    /// How many tasks without a mark may run at once. The other workers stay free for marks.
    unmarked_at_once: usize,
}

impl Schedule {
    pub(crate) fn new(unmarked_at_once: usize) -> Self {
        Self { unmarked_at_once, ..Self::default() }
    }

    /// Begins a pass. It takes the place of the repetitions that wait, because it compares everything.
    pub(crate) fn begin_pass(&mut self, phases: Vec<Vec<Job>>) {
        self.phases = phases.into();
        self.delayed.retain(|(_, task)| task.is_marked() || task.setbacks == 0);
    }

    /// Whether a task without a mark is running, or may start now or in a later phase.
    pub(crate) fn has_unmarked(&self) -> bool {
        self.running_unmarked > 0 || !self.unmarked.is_empty() || !self.phases.is_empty()
    }

    pub(crate) fn add_marks(&mut self, part: Part, waiting: Waiting) {
        let backlog = if part.user().is_some() { &mut self.users } else { &mut self.places };
        backlog.add(part, waiting);
    }

    /// Whether a mark of this part waits, or a job for it runs.
    pub(crate) fn concerns(&self, part: &Part) -> bool {
        self.users.has(part) || self.places.has(part) || self.running.contains(part)
    }

    pub(crate) fn push_back(&mut self, task: Task) {
        self.queue_of(&task).push_back(task);
    }

    pub(crate) fn push_front(&mut self, task: Task) {
        self.queue_of(&task).push_front(task);
    }

    /// Lets a task start at a later time. It takes the place, and the marks, of an equal task that waits.
    pub(crate) fn delay(&mut self, mut task: Task, until: Instant) {
        let is_equal = |(_, other): &(Instant, Task)| {
            other.is_marked() == task.is_marked()
                && (other.setbacks == 0) == (task.setbacks == 0)
                && other.origin == task.origin
        };
        if let Some(index) = self.delayed.iter().position(is_equal) {
            for (part, earlier) in self.delayed.swap_remove(index).1.marks {
                match task.marks.get_mut(&part) {
                    Some(waiting) => waiting.add(earlier),
                    None => _ = task.marks.insert(part, earlier),
                }
            }
        }
        self.delayed.push((until, task));
    }

    /// Lets the delayed tasks start whose time has come.
    pub(crate) fn wake(&mut self, now: Instant) {
        self.woken_at = Some(now);
        let due: Vec<Task> =
            self.delayed.extract_if(.., |(at, _)| *at <= now).map(|(_, task)| task).collect();
        due.into_iter().for_each(|task| self.push_back(task));
    }

    /// Returns the next task that may run in a lane, and holds its parts until [`Self::finish`].
    pub(crate) fn start(&mut self, lane: Lane) -> Option<Task> {
        let task = match lane {
            Lane::Ordinary => first_free(&self.marked, &self.running)
                .and_then(|index| self.marked.remove(index))
                .or_else(|| self.take_marks(End::Oldest, lane))
                .or_else(|| self.take_unmarked()),
            Lane::Users | Lane::Newest => self.take_marks(End::Newest, lane),
        }?;
        self.running.extend(task.job.parts.iter().cloned());
        self.running_marks
            .extend(task.marks.iter().map(|(part, it)| (part.clone(), (it.age, self.woken_at))));
        Some(task)
    }

    /// Makes a task of the place or the users at one end of the backlog.
    fn take_marks(&mut self, end: End, lane: Lane) -> Option<Task> {
        // A widened task waits at the front, and must get all of its parts at some time.
        let widened = || self.marked.iter().take_while(|task| task.job.parts != task.origin);
        let is_free = |(_, part): &&(i64, Part)| {
            !self.running.contains(part) && !widened().any(|task| task.job.parts.contains(part))
        };
        let count = self.users_to_take(lane);
        let mut users = self.users.in_order(end).filter(is_free).take(count).peekable();
        let place =
            self.places.in_order(end).find(is_free).filter(|(place_id, _)| match (lane, users.peek()) {
                (Lane::Users, _) => false,
                (_, None) => true,
                (_, Some((user_id, _))) => (place_id < user_id) == (end == End::Oldest),
            });
        // A container's own mark may take access away, so it does not wait behind the marks of users. The worker for
        // the newest marks can't do this alone: while marks come faster than it works, it never returns to an earlier
        // mark.
        let named = (lane == Lane::Ordinary).then(|| self.places.named_by_marks().find(is_free)).flatten();
        let parts: Vec<Part> = match named.or(place) {
            Some((_, part)) => vec![part.clone()],
            None => users.by_ref().map(|(_, part)| part.clone()).collect(),
        };
        drop(users);
        let mut task = Task::unmarked(Job::of(parts.iter().cloned()));
        for part in parts {
            let waiting = self.users.remove(&part).or_else(|| self.places.remove(&part))?;
            task.marks.insert(part, waiting);
        }
        task.is_marked().then_some(task)
    }

    /// The server makes one change at a time, so a revocation waits behind every batch of users that was sent before.
    /// Therefore only one large batch runs at a time, and the worker for the newest containers takes none.
    fn users_to_take(&self, lane: Lane) -> usize {
        match lane {
            Lane::Users => NEWEST_USERS_IN_JOB,
            Lane::Ordinary if self.running.iter().filter_map(Part::user).count() < OLDEST_USERS_IN_JOB => {
                OLDEST_USERS_IN_JOB
            }
            Lane::Ordinary | Lane::Newest => 0,
        }
    }

    fn take_unmarked(&mut self) -> Option<Task> {
        while self.unmarked.is_empty() && self.running_unmarked == 0 {
            self.unmarked = self.phases.pop_front()?.into_iter().map(Task::unmarked).collect();
        }
        if self.running_unmarked >= self.unmarked_at_once {
            return None;
        }
        let task = self.unmarked.remove(first_free(&self.unmarked, &self.running)?)?;
        self.running_unmarked += 1;
        Some(task)
    }

    pub(crate) fn finish(&mut self, task: &Task) {
        self.running.retain(|part| !task.job.parts.contains(part));
        task.marks.keys().for_each(|part| _ = self.running_marks.remove(part));
        self.running_unmarked -= usize::from(!task.is_marked());
    }

    pub(crate) fn pending(&self) -> impl Iterator<Item = Pending<'_>> {
        let tasks = self.marked.iter().chain(self.delayed.iter().map(|(_, task)| task));
        let waiting = [self.users.all(), self.places.all()].into_iter().chain(tasks.map(|task| &task.marks));
        let waiting = waiting.flatten().map(|(part, it)| Pending { part, age: it.age, started_at: None });
        waiting.chain(self.running_marks.iter().map(|(part, &(age, started_at))| Pending {
            part,
            age,
            started_at,
        }))
    }

    pub(crate) const fn running(&self) -> &BTreeSet<Part> {
        &self.running
    }

    fn queue_of(&mut self, task: &Task) -> &mut VecDeque<Task> {
        if task.is_marked() { &mut self.marked } else { &mut self.unmarked }
    }
}

/// A task does not pass an earlier task that waits for the same part, so a job with many parts gets its turn.
fn first_free(queue: &VecDeque<Task>, running: &BTreeSet<Part>) -> Option<usize> {
    let mut awaited = BTreeSet::new();
    queue.iter().position(|task| {
        let is_free = !task.job.parts.iter().any(|part| running.contains(part) || awaited.contains(part));
        awaited.extend(&task.job.parts);
        is_free
    })
}
