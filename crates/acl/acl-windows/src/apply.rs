//! Writes a plan, or reverses one. Everything is checked before the first write, and recorded in the journal.

use crate::{
    accounts::Accounts,
    journal::{Journal, Run},
    path::ObjectPath,
    plan::{access, shown},
    steps::{Step, Steps},
    tree::{REQUESTS_MAX, Scanner, Tree},
    volume::{Found, Interruption, Volume},
};
use charter_acl::{Applied, Error, Plan};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeSet;

pub(crate) fn steps_of(plan: &Plan) -> Result<Steps, Error> {
    serde::Deserialize::deserialize(&plan.steps)
        .map_err(|error| Error::Failed(format!("the plan is damaged: {error}")))
}

pub(crate) struct Writer<'a> {
    pub(crate) volume: &'a mut Volume,
    pub(crate) journal: &'a Journal,
    /// The run without its id.
    pub(crate) run: Run,
}

impl Writer<'_> {
    pub(crate) async fn apply(mut self, plan: &Plan, mut accounts: Accounts) -> Result<Applied, Error> {
        let steps = steps_of(plan)?;
        let resumed = match self.journal.last_run(&plan.set)?.filter(|run| !run.is_complete) {
            Some(run) if self.journal.steps(run.id)? == steps => Some(run),
            _ => None,
        };
        if resumed.is_none() && self.journal.managed(&plan.set)? != steps.managed_before {
            return Err(Error::Moved(format!("the set `{}` was applied or undone since the plan", plan.set)));
        }
        let others = self.journal.paths_of_others(&plan.set)?;
        if let Some((path, other)) = steps.managed_after.paths().find_map(|path| others.get_key_value(path)) {
            return Err(Error::Moved(format!("{path} is now managed by the set `{other}`")));
        }
        let mut tree = Scanner::new(self.volume).scan(&steps.roots).await?;
        let written = overlay(&mut tree, &steps, resumed.is_some())?;
        self.volume.add_accounts(&mut accounts, &shown::sids_of(&tree, &steps)?).await?;
        let mut expected = Plan::default();
        access::compare(&tree, &accounts, &mut expected);
        if (&expected.access, expected.access_omitted, &expected.lockouts)
            != (&plan.access, plan.access_omitted, &plan.lockouts)
        {
            return Err(Error::Moved(
                "who gains and loses access is no longer what the plan says, or `--accounts` differs from the plan's".to_owned(),
            ));
        }
        shown::require_shown(plan, &steps, &tree, &accounts)?;
        self.run = match resumed {
            Some(run) => run,
            None => Run { id: self.journal.next_id()?, ..self.run },
        };
        self.check_writable(&steps, &written).await?;
        self.write(&steps, &written).await?;
        self.finish(&steps)
    }

    pub(crate) async fn undo(mut self, undone: &Run) -> Result<Applied, Error> {
        let last = self.journal.last_run(&undone.set)?;
        let resumed = last.filter(|run| !run.is_complete && run.undoes == Some(undone.id));
        let applied = self.journal.steps(undone.id)?;
        let mut steps = Steps {
            roots: applied.roots,
            objects: Vec::new(),
            managed_before: self.journal.managed(&undone.set)?,
            managed_after: applied.managed_before,
        };
        let is_exact = undone.is_complete && resumed.is_none();
        let in_between = steps.managed_after.union(&applied.managed_after)?;
        if steps.managed_before != applied.managed_after && (is_exact || steps.managed_before != in_between) {
            return Err(Error::Moved(format!("the set `{}` was applied or undone later", undone.set)));
        }
        let mut written = BTreeSet::new();
        // The inherited entries that are restored fit only the parent as it was.
        let changed = applied.objects.iter().filter(|step| step.is_change());
        let parents: BTreeSet<ObjectPath> = changed.filter_map(|step| step.path.parent()).collect();
        for Step { path, before, after } in applied.objects {
            // An object that was deleted has nothing to restore.
            let Found::Object(now) = self.volume.read(&path).await? else { continue };
            if *now == *before && !is_exact {
                written.insert(path.clone());
            } else if *now != *after && (before != after || parents.contains(&path)) {
                return Err(Error::Moved(format!("the permissions of {path} were changed later")));
            }
            // What the apply never reached is no change of the undo.
            let was_reached = resumed.is_some() || !written.contains(&path);
            steps.objects.push(Step {
                before: if was_reached { after } else { before.clone() },
                after: before,
                path,
            });
        }
        self.run = match resumed {
            Some(run) => run,
            None => Run { id: self.journal.next_id()?, undoes: Some(undone.id), ..self.run },
        };
        self.check_writable(&steps, &written).await?;
        self.write(&steps, &written).await?;

        // The tree is read only now: the apply may have taken the right to list it.
        let written: BTreeSet<ObjectPath> = steps.objects.iter().map(|step| step.path.clone()).collect();
        let tree = Scanner::new(self.volume).scan(&steps.roots).await;
        let tree = tree.map_err(|cause| self.partial(&steps, &[], &cause))?;
        let newer = newer_objects(tree, &steps);
        if !newer.is_empty() {
            steps.objects.extend(newer);
            self.write(&steps, &written).await?;
        }
        self.finish(&steps)
    }

    async fn check_writable(&self, steps: &Steps, written: &BTreeSet<ObjectPath>) -> Result<(), Error> {
        let checks = stream::iter(pending(steps, written)).map(|step| self.volume.check_writable(step));
        checks.buffered(REQUESTS_MAX).try_collect().await
    }

    async fn write(&mut self, steps: &Steps, written: &BTreeSet<ObjectPath>) -> Result<(), Error> {
        let pending = pending(steps, written);
        self.journal.begin(&self.run, steps)?;
        self.volume.write(&pending).await.map_err(|Interruption { written, cause }| {
            self.partial(steps, pending.get(written..).unwrap_or_default(), &cause)
        })
    }

    fn finish(&self, steps: &Steps) -> Result<Applied, Error> {
        self.journal.finish(self.run.id, steps).map_err(|cause| self.partial(steps, &[], &cause))?;
        Ok(self.applied(steps, &[]))
    }

    fn applied(&self, steps: &Steps, remaining: &[&Step]) -> Applied {
        let remaining = remaining.iter().map(|step| step.path.clone()).collect();
        let paths = pending(steps, &remaining).iter().map(|step| step.path.to_string()).collect();
        Applied { id: self.run.id.to_string(), paths }
    }

    fn partial(&self, steps: &Steps, remaining: &[&Step], cause: &Error) -> Error {
        Error::Partial {
            applied: self.applied(steps, remaining),
            remaining: remaining.iter().map(|step| step.path.to_string()).collect(),
            cause: cause.to_string(),
        }
    }
}

fn pending<'a>(steps: &'a Steps, written: &BTreeSet<ObjectPath>) -> Vec<&'a Step> {
    steps.objects.iter().filter(|step| step.is_change() && !written.contains(&step.path)).collect()
}

/// Puts the planned descriptors into a tree that was just read, and returns the paths that have them already.
fn overlay(tree: &mut Tree, steps: &Steps, is_resumed: bool) -> Result<BTreeSet<ObjectPath>, Error> {
    let mut written = BTreeSet::new();
    for Step { path, before, after } in &steps.objects {
        let node = tree.nodes.get_mut(path).ok_or_else(|| Error::Moved(format!("{path} is gone")))?;
        if is_resumed && node.before == *after {
            written.insert(path.clone());
        } else if node.before != *before {
            return Err(Error::Moved(format!("the permissions of {path} were changed")));
        }
        (node.before, node.after) = (before.clone(), after.clone());
    }
    let planned: BTreeSet<_> = steps.objects.iter().map(|step| &step.path).collect();
    let mut unplanned = tree.nodes.iter().filter(|(path, _)| !planned.contains(path));
    match unplanned.find(|(path, node)| tree.propagated(path, node) != node.before) {
        Some((path, _)) => {
            Err(Error::Moved(format!("{path} is new or was changed, and the plan would miss it")))
        }
        None => Ok(written),
    }
}

/// Returns the steps for objects that were created after an apply, and so inherited what its undo takes back.
fn newer_objects(mut tree: Tree, steps: &Steps) -> Vec<Step> {
    let recorded: BTreeSet<_> = steps.objects.iter().map(|step| &step.path).collect();
    let mut changed: BTreeSet<_> =
        pending(steps, &BTreeSet::new()).iter().map(|step| step.path.clone()).collect();
    let mut newer = Vec::new();
    for (path, mut node) in tree.nodes.clone() {
        if recorded.contains(&path) || !path.parent().is_some_and(|parent| changed.contains(&parent)) {
            continue;
        }
        node.after = tree.propagated(&path, &node);
        if node.before != node.after {
            newer.push(Step { path: path.clone(), before: node.before.clone(), after: node.after.clone() });
            changed.insert(path.clone());
            tree.nodes.insert(path, node);
        }
    }
    newer
}
