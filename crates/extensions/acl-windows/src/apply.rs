//! Writes a plan, or reverses one. Everything is checked before the first write, and recorded in the journal.

use crate::{
    accounts::Accounts,
    inheritance::Heir,
    journal::{Journal, Run},
    path::ObjectPath,
    plan::{access, shown},
    rebase::{self, Rebased},
    steps::{Step, Steps},
    tree::{REQUESTS_MAX, Scanner, Tree},
    volume::{Found, Interruption, Volume},
};
use charter_acl::{Applied, Error, Plan, some_of};
use charter_security_descriptor::{Descriptor, ObjectKind};
use futures_util::{StreamExt, TryStreamExt, stream};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) fn steps_of(plan: &Plan) -> Result<Steps, Error> {
    serde::Deserialize::deserialize(&plan.steps)
        .map_err(|error| Error::Failed(format!("the plan is damaged: {error}")))
}

pub(crate) struct Writer<'a> {
    volume: &'a mut Volume,
    journal: &'a Journal,
    run: Run,
    /// The objects that were to change, and were deleted first.
    gone: BTreeSet<ObjectPath>,
    warnings: Vec<String>,
}

impl<'a> Writer<'a> {
    /// `run` has no id yet.
    pub(crate) const fn new(volume: &'a mut Volume, journal: &'a Journal, run: Run) -> Self {
        Self { volume, journal, run, gone: BTreeSet::new(), warnings: Vec::new() }
    }

    pub(crate) async fn apply(mut self, plan: &Plan, mut accounts: Accounts) -> Result<Applied, Error> {
        let steps = steps_of(plan)?;
        let digest = Some(digest_of(&steps)?);
        let resumed = match self.journal.last_run(&plan.set)?.filter(|run| !run.is_complete) {
            Some(run) if run.plan == digest || self.journal.steps(run.id)? == steps => Some(run),
            _ => None,
        };
        if resumed.is_none() && self.journal.managed(&plan.set)? != steps.managed_before {
            return Err(Error::Moved(format!("the set `{}` was applied or undone since the plan", plan.set)));
        }
        let others = self.journal.paths_of_others(&plan.set)?;
        if let Some((path, other)) = steps.managed_after.paths().find_map(|path| others.get_key_value(path)) {
            return Err(Error::Moved(format!("{path} is now managed by the set `{other}`")));
        }
        let mut present = Scanner::new(self.volume).scan(&steps.roots).await?;
        let reviewed = rebase::as_planned(&present, &steps);
        let begun = resumed.as_ref().map(|run| self.journal.steps(run.id)).transpose()?;
        let Rebased { objects, written, new } =
            rebase::onto(&mut present, begun.as_ref().unwrap_or(&steps), begun.is_some())?;
        self.note_gone(&steps, &present).await?;
        let mut sids = shown::sids_of(&reviewed, &steps)?;
        sids.extend(present.sids());
        self.volume.add_accounts(&mut accounts, &sids).await?;
        // Earlier builds also named the accounts of objects that are not among the steps.
        if !shows_access_of(plan, &reviewed, &accounts) && !shows_access_of(plan, &present, &accounts) {
            return Err(Error::Moved(
                "who gains and loses access is no longer what the plan says, or `--accounts` differs from the plan's".to_owned(),
            ));
        }
        shown::require_shown(plan, &steps, &reviewed, &accounts)?;
        if let Some(surplus) = access::beyond_review(&present, &reviewed, &accounts)
            && !shows_access_of(plan, &present, &accounts)
        {
            return Err(Error::Moved(surplus));
        }
        self.run = match resumed {
            Some(run) => run,
            None => Run { id: self.journal.next_id()?, plan: digest, ..self.run },
        };
        self.warnings = present.unread_lines();
        self.warnings.extend(line_about("new since the plan, and changed by inheritance", &new));
        let steps = Steps { objects, ..steps };
        self.check_writable(&steps, &written).await?;
        let gone_before = self.gone.len();
        self.write(&steps, &written).await?;
        if self.gone.len() > gone_before {
            self.require_none_renamed(&steps).await.map_err(|cause| self.partial(&steps, &[], &cause))?;
        }
        self.finish(&steps)
    }

    /// A server answers alike for what was deleted and for what was renamed, which keeps its access.
    async fn require_none_renamed(&self, steps: &Steps) -> Result<(), Error> {
        let tree = Scanner::new(self.volume).scan(&steps.roots).await?;
        let lost = steps.roots.iter().find(|root| !tree.nodes.contains_key(root));
        let stale = tree
            .nodes
            .iter()
            .find(|(path, node)| tree.propagated(path, node) != node.before && !steps.roots.contains(path));
        match lost.or(stale.map(|(path, _)| path)) {
            Some(path) => Err(Error::Failed(format!("{path} appeared or disappeared during the apply"))),
            None => Ok(()),
        }
    }

    /// Makes sure that the planned objects which the scan did not find are deleted. A hidden one would keep its access.
    async fn note_gone(&mut self, steps: &Steps, present: &Tree) -> Result<(), Error> {
        let changes = steps.objects.iter().filter(|step| step.is_change());
        for Step { path, .. } in changes.filter(|step| !present.nodes.contains_key(&step.path)) {
            match self.volume.read(path).await? {
                Found::Nothing => self.gone.insert(path.clone()),
                Found::Unreadable(cause) => return Err(cause),
                Found::Object(_) | Found::Link => {
                    return Err(Error::Moved(format!("{path} is no longer reached as it was planned")));
                }
            };
        }
        Ok(())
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
        let as_applied: BTreeMap<_, _> =
            applied.objects.iter().map(|step| (&step.path, &step.after)).collect();
        for Step { path, before, after } in applied.objects.iter().cloned() {
            let matters = before != after || parents.contains(&path);
            let now = match self.volume.read(&path).await? {
                Found::Object(now) => now,
                Found::Unreadable(cause) if matters => return Err(cause),
                // An object that was deleted has nothing to restore.
                _ => continue,
            };
            if *now == *before && !is_exact {
                written.insert(path.clone());
            } else if *now != *after {
                let parent = path.parent().and_then(|parent| as_applied.get(&parent));
                let is_replaced = !steps.roots.contains(&path)
                    && !parents.contains(&path)
                    && parent
                        .is_some_and(|parent| only_inherits(&now, parent) && only_inherits(&after, parent));
                if matters && !is_replaced {
                    return Err(Error::Moved(format!("the permissions of {path} were changed later")));
                }
                // It is treated like an object that was created since.
                continue;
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
        self.warnings = tree.unread_lines();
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
        self.volume.write(&pending, &mut self.gone).await.map_err(|Interruption { written, cause }| {
            self.partial(steps, pending.get(written..).unwrap_or_default(), &cause)
        })
    }

    fn finish(&self, steps: &Steps) -> Result<Applied, Error> {
        self.journal.finish(self.run.id, steps).map_err(|cause| self.partial(steps, &[], &cause))?;
        Ok(self.applied(steps, &[]))
    }

    fn applied(&self, steps: &Steps, remaining: &[&Step]) -> Applied {
        let unwritten = remaining.iter().map(|step| &step.path).chain(&self.gone).cloned().collect();
        let paths = pending(steps, &unwritten).iter().map(|step| step.path.to_string()).collect();
        let mut warnings = self.warnings.clone();
        warnings.extend(line_about("deleted meanwhile", &self.gone));
        Applied { id: self.run.id.to_string(), paths, warnings }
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

fn digest_of(steps: &Steps) -> Result<String, Error> {
    let bytes = serde_json::to_vec(steps).map_err(|error| Error::Failed(error.to_string()))?;
    Ok(hex::encode(Sha256::digest(bytes)))
}

fn shows_access_of(plan: &Plan, tree: &Tree, accounts: &Accounts) -> bool {
    let mut expected = Plan::default();
    access::compare(tree, accounts, &mut expected);
    expected.access == plan.access
        && expected.access_omitted == plan.access_omitted
        && expected.lockouts == plan.lockouts
}

fn line_about(what: &str, paths: &BTreeSet<ObjectPath>) -> Option<String> {
    let paths: Vec<String> = paths.iter().map(ObjectPath::to_string).collect();
    (!paths.is_empty()).then(|| format!("{what}: {}", some_of(&paths)).replace(char::is_control, " "))
}

/// The journal does not say whether an object is a file or a folder.
fn only_inherits(descriptor: &Descriptor, parent: &Descriptor) -> bool {
    [ObjectKind::File, ObjectKind::Folder]
        .into_iter()
        .any(|kind| Heir { descriptor, kind, parent }.only_inherits())
}

/// Returns the steps for objects that were created after an apply, and so inherited what its undo takes back.
fn newer_objects(mut tree: Tree, steps: &Steps) -> Vec<Step> {
    let recorded: BTreeSet<_> = steps.objects.iter().map(|step| &step.path).collect();
    let mut changed: BTreeSet<_> =
        pending(steps, &BTreeSet::new()).iter().map(|step| step.path.clone()).collect();
    // The folders are restored by now. What they passed on until then tells a creator's entry from the others.
    for step in &steps.objects {
        if let Some(node) = tree.nodes.get_mut(&step.path) {
            node.before = step.before.clone();
        }
    }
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
