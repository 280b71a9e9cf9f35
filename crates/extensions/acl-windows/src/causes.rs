//! Explains drift from the journal. A server does not record who changed a descriptor, so only runs have an author.

use crate::{
    journal::{Journal, Run},
    path::ObjectPath,
    steps::Steps,
};
use charter_acl::{Cause, Error};
use std::collections::BTreeMap;

/// How many of the newest runs are searched.
const RUNS_MAX: usize = 100;

/// Returns why the objects that a plan of `set` changes are as they are. Each cause has the path of its root.
pub(crate) fn causes(journal: &Journal, set: &str, planned: &Steps) -> Result<Vec<Cause>, Error> {
    let changed = planned.objects.iter().filter(|step| step.is_change());
    let mut open: BTreeMap<_, _> = changed.map(|step| (&step.path, &step.before)).collect();
    let mut found = BTreeMap::new();
    for run in journal.runs()?.take(RUNS_MAX) {
        let run = run?;
        let is_own = run.set == set && run.undoes.is_none();
        for step in journal.steps(run.id)?.objects.into_iter().filter(|step| is_own || step.is_change()) {
            let Some(now) = open.remove(&step.path) else { continue };
            if *now != step.after && (run.is_complete || *now != step.before) {
                found.insert(step.path, (run.clone(), true));
            } else if *now == step.after && !is_own {
                found.insert(step.path, (run.clone(), false));
            }
        }
        if open.is_empty() {
            break;
        }
    }
    let key = |path: &ObjectPath| found.get(path).map(|(run, is_direct)| (run.id, *is_direct));
    let cause = |(path, (run, is_direct)): (&ObjectPath, &(Run, bool))| {
        let mut above = std::iter::successors(Some(path.clone()), ObjectPath::parent);
        let root = above.find(|above| planned.roots.binary_search(above).is_ok())?;
        // What only repeats its folder was passed on from there.
        if root != *path && path.parent().and_then(|parent| key(&parent)) == key(path) {
            return None;
        }
        let Run { id, set, at, by, reason, undoes, .. } = run.clone();
        Some(if *is_direct {
            let what = format!("{path} was changed by another program, after apply {id} of {at}");
            Cause { path: root.to_string(), what, by: None, at: None, reason: None }
        } else {
            let what = format!("{} {id} of the set `{set}`", if undoes.is_some() { "undo" } else { "apply" });
            Cause { path: root.to_string(), what, by: Some(by), at: Some(at), reason }
        })
    };
    Ok(found.iter().filter_map(cause).collect())
}
