//! Questions about `RBAC-W`. Half of them derive from a grant that allows the access; the others are random.

use super::rbac_w::{GrantedContent, RbacW};
use crate::Rng;
use charter_events::{PermissionKey, Scope, UserId};

/// A question whether a user has a permission on a scope.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Question {
    /// The user who may have the permission.
    pub user: UserId,
    /// The permission.
    pub key: PermissionKey,
    /// The object of the question.
    pub scope: Scope,
}

/// An endless sequence of questions.
#[derive(Debug)]
pub struct Questions<'a> {
    workload: &'a RbacW,
    members: Vec<Vec<u32>>,
    /// The numbers of the keys that each role contains.
    role_keys: Vec<Vec<usize>>,
    rng: Rng,
}

impl RbacW {
    /// Returns an endless sequence of questions. About half of them are allowed.
    pub fn questions(&self, seed: u64) -> Questions<'_> {
        Questions::new(self, seed)
    }
}

impl<'a> Questions<'a> {
    fn new(workload: &'a RbacW, seed: u64) -> Self {
        let role_keys = (0..super::rbac_w::ROLES).map(|role| {
            let content = workload.role_content(role);
            let given = |key: &PermissionKey| content.iter().any(|pattern| pattern.matches(key));
            (0..).zip(workload.keys()).filter(|(_, key)| given(key)).map(|(number, _)| number).collect()
        });
        let rng = Rng::part(workload.seed(), 4, seed);
        Self { members: workload.members(), role_keys: role_keys.collect(), rng, workload }
    }

    /// Returns a user and a key that a grant on the object or a folder above it allows.
    fn allowed_pair(&mut self, object: usize) -> Option<(usize, usize)> {
        let mut at = object;
        while self.rng.percent(50) {
            let Some(folder) = self.workload.parent(at) else { break };
            at = folder;
        }
        let grant = *self.rng.pick(&self.workload.grants_on(at));
        let GrantedContent::Role(role) = grant.given else { return None };
        let key = self.rng.any(&self.role_keys[role])?;
        let user =
            if grant.to_group { self.rng.any(&self.members[grant.subject])? as usize } else { grant.subject };
        Some((user, key))
    }
}

impl Iterator for Questions<'_> {
    type Item = Question;

    fn next(&mut self) -> Option<Question> {
        let object = self.rng.below(self.workload.object_count());
        let found = if self.rng.percent(50) { self.allowed_pair(object) } else { None };
        let (user, key) = match found {
            Some(found) => found,
            None => (self.rng.below(self.workload.user_count()), self.rng.below(self.workload.keys().len())),
        };
        Some(Question {
            user: RbacW::user_id(user),
            key: self.workload.keys()[key].clone(),
            scope: Scope::Object(RbacW::object_id(object)),
        })
    }
}
