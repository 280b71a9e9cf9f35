//! Joins the resources that the Puppet module allows for one path.

use crate::path::ObjectPath;
use charter_acl::{Declaration, Dialect, Effect, Ensure, Error, Permission};

/// A list of Windows holds fewer entries than this.
const PERMISSIONS_MAX: usize = 4_000;

/// All that a set declares for one path.
#[derive(Default)]
pub(crate) struct Joined {
    pub(crate) declaration: Declaration,
    /// What further resources list for removal.
    pub(crate) removed: Vec<Permission>,
}

impl Joined {
    pub(crate) fn new(declaration: &Declaration) -> Self {
        Self { declaration: declaration.clone(), removed: Vec::new() }
    }

    /// Adds a resource. Where two contradict each other, Puppet would change the path back and forth in every run.
    pub(crate) fn add(&mut self, next: &Declaration, path: &ObjectPath) -> Result<(), Error> {
        let first = &mut self.declaration;
        let repeated = format!("{path} is already declared at {}", first.location);
        let refusal = |cause: &str| Err(Error::invalid(&next.location, format!("{repeated}{cause}")));
        if [first.dialect, next.dialect].contains(&Dialect::Arm16) {
            return refusal("");
        }
        if first.purge || next.purge {
            return refusal(", and `purge` in the one would remove the entries of the other");
        }
        let agree = join(&mut first.owner, &next.owner)
            && join(&mut first.group, &next.group)
            && join(&mut first.inherit_parent_permissions, &next.inherit_parent_permissions);
        if !agree {
            return refusal(", with another `owner`, `group` or `inherit_parent_permissions`");
        }
        if first.permissions.len() + self.removed.len() + next.permissions.len() > PERMISSIONS_MAX {
            return refusal(&format!(", and a path has at most {PERMISSIONS_MAX} permissions"));
        }
        if next.ensure == Ensure::Absent {
            self.removed.extend_from_slice(&next.permissions);
            return Ok(());
        }
        if first.ensure == Ensure::Absent {
            first.ensure = Ensure::Present;
            self.removed.append(&mut first.permissions);
        }
        // The denies with which each resource begins stay ahead of the other's allows.
        let is_deny = |permission: &&Permission| permission.effect == Effect::Deny;
        let first_allow = first.permissions.iter().take_while(is_deny).count();
        first
            .permissions
            .splice(first_allow..first_allow, next.permissions.iter().take_while(is_deny).cloned());
        first.permissions.extend(next.permissions.iter().skip_while(is_deny).cloned());
        Ok(())
    }
}

/// Takes a setting that only `next` states, and returns whether the two agree.
fn join<T: Clone + PartialEq>(first: &mut Option<T>, next: &Option<T>) -> bool {
    next.as_ref().is_none_or(|next| first.get_or_insert_with(|| next.clone()) == next)
}
