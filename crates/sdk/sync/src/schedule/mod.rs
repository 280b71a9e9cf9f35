//! Decides which job starts next. It does no I/O, and gets the time as an argument.
//!
//! No two jobs with the same part run at once. Otherwise the job with the older snapshot could finish last, and bring
//! back what the other job has removed.

#[cfg(test)]
mod tests;

use crate::{
    marks::Marked,
    part::{Job, Part},
};
use std::{
    collections::{BTreeSet, VecDeque},
    time::Instant,
};

/// A job, with the reason why it runs.
#[derive(Debug, Clone)]
pub(crate) struct Task {
    pub(crate) job: Job,
    /// The parts that the job had before it was widened.
    pub(crate) origin: BTreeSet<Part>,
    /// The mark that the job takes care of. A task without a mark belongs to a pass, or repeats a refused repair.
    pub(crate) marked: Option<Marked>,
    /// How often the task has failed or has left faults.
    pub(crate) setbacks: u32,
}

impl Task {
    pub(crate) fn new(job: Job, marked: Option<Marked>) -> Self {
        Self { origin: job.parts.clone(), job, marked, setbacks: 0 }
    }
}

#[derive(Debug)]
pub(crate) struct Schedule {
    marked: VecDeque<Task>,
    /// The tasks without a mark that may start now.
    unmarked: VecDeque<Task>,
    /// The phases of the pass that have not begun.
    phases: VecDeque<Vec<Job>>,
    delayed: Vec<(Instant, Task)>,
    running: BTreeSet<Part>,
    running_unmarked: usize,
    /// How many tasks without a mark may run at once. The other workers stay free for marks.
    unmarked_at_once: usize,
}

impl Schedule {
    pub(crate) const fn new(unmarked_at_once: usize) -> Self {
        Self {
            marked: VecDeque::new(),
            unmarked: VecDeque::new(),
            phases: VecDeque::new(),
            delayed: Vec::new(),
            running: BTreeSet::new(),
            running_unmarked: 0,
            unmarked_at_once,
        }
    }

    /// Begins a pass. It takes the place of the repetitions that wait, because it compares everything.
    pub(crate) fn begin_pass(&mut self, phases: Vec<Vec<Job>>) {
        self.phases = phases.into();
        self.delayed.retain(|(_, task)| task.marked.is_some() || task.setbacks == 0);
    }

    /// Whether a task without a mark is running, or may start now or in a later phase.
    pub(crate) fn has_unmarked(&self) -> bool {
        self.running_unmarked > 0 || !self.unmarked.is_empty() || !self.phases.is_empty()
    }

    pub(crate) fn push_back(&mut self, task: Task) {
        self.queue_of(&task).push_back(task);
    }

    pub(crate) fn push_front(&mut self, task: Task) {
        self.queue_of(&task).push_front(task);
    }

    /// Lets a task start at a later time. A task without a mark replaces an equal task that waits.
    pub(crate) fn delay(&mut self, task: Task, until: Instant) {
        let is_replaced = |other: &Task| {
            other.marked.is_none()
                && other.origin == task.origin
                && (other.setbacks == 0) == (task.setbacks == 0)
        };
        self.delayed.retain(|(_, other)| task.marked.is_some() || !is_replaced(other));
        self.delayed.push((until, task));
    }

    /// Lets the delayed tasks start whose time has come.
    pub(crate) fn wake(&mut self, now: Instant) {
        let due: Vec<Task> =
            self.delayed.extract_if(.., |(at, _)| *at <= now).map(|(_, task)| task).collect();
        due.into_iter().for_each(|task| self.push_back(task));
    }

    /// Returns the next task that may run, and holds its parts until [`Self::finish`].
    pub(crate) fn start(&mut self) -> Option<Task> {
        while self.unmarked.is_empty() && self.running_unmarked == 0 {
            let Some(jobs) = self.phases.pop_front() else { break };
            self.unmarked = jobs.into_iter().map(|job| Task::new(job, None)).collect();
        }
        let task = match first_free(&self.marked, &self.running) {
            Some(index) => self.marked.remove(index)?,
            None if self.running_unmarked < self.unmarked_at_once => {
                let task = self.unmarked.remove(first_free(&self.unmarked, &self.running)?)?;
                self.running_unmarked += 1;
                task
            }
            None => return None,
        };
        self.running.extend(task.job.parts.iter().cloned());
        Some(task)
    }

    pub(crate) fn finish(&mut self, task: &Task) {
        self.running.retain(|part| !task.job.parts.contains(part));
        self.running_unmarked -= usize::from(task.marked.is_none());
    }

    pub(crate) const fn running(&self) -> &BTreeSet<Part> {
        &self.running
    }

    const fn queue_of(&mut self, task: &Task) -> &mut VecDeque<Task> {
        if task.marked.is_some() { &mut self.marked } else { &mut self.unmarked }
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
