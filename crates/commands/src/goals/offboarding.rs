//! Takes everything from an application's user before their deletion, so that a user who later gets the same external
//! id inherits nothing.

use super::{FOLLOWING_CHANGES_MAX, staged::StagedChanges};
use crate::{Refusal, RemoveMember, RevokeGrant};
use charter_events::{GrantId, GroupId, ObjectId, Subject, UserId};

/// What is left after one request has taken from a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Left {
    Nothing,
    /// The user has more than one request may take.
    MoreToTake,
    /// The user has something that the application can't take, such as an eligibility from an administrator.
    OutOfReach,
}

enum Possession {
    Object(ObjectId),
    Grant(GrantId),
    Membership(GroupId),
}

impl StagedChanges<'_, '_> {
    /// Takes the objects, grants and groups of a suspended user. The application keeps the objects.
    pub(super) fn take_everything(&mut self, user: UserId) -> Result<Left, Refusal> {
        let policy = self.policy();
        let grants = policy.grants_of(Subject::User(user)).filter(|grant| !grant.is_owner_grant);
        let maximum = self.following_changes_left(FOLLOWING_CHANGES_MAX).min(TAKEN_AT_ONCE_MAX);
        let mut possessions: Vec<Possession> = (policy.owned_objects(user).map(Possession::Object))
            .chain(grants.map(|grant| Possession::Grant(grant.id)))
            .chain(policy.joined_groups_of(user).map(Possession::Membership))
            .take(maximum + 1)
            .collect();
        let has_more = possessions.len() > maximum;
        possessions.truncate(maximum);
        self.count_following_changes("user", possessions.len())?;

        let mut is_out_of_reach = self.policy().eligibilities_naming(user.as_uuid()).next().is_some();
        for possession in possessions {
            match possession {
                Possession::Object(object) => self.keep_for_application(object)?,
                // An earlier revocation may have ended an escalation, and with it this grant.
                Possession::Grant(grant) if self.policy().grant(grant).is_none() => {}
                Possession::Grant(grant) => is_out_of_reach |= self.send(RevokeGrant { grant }).is_err(),
                Possession::Membership(group) => {
                    is_out_of_reach |= self.send(RemoveMember { group, user }).is_err();
                }
            }
        }
        Ok(match (has_more, is_out_of_reach) {
            (true, _) => Left::MoreToTake,
            (false, true) => Left::OutOfReach,
            (false, false) => Left::Nothing,
        })
    }
}

/// The most objects, grants and groups that one item takes. It keeps the item within a request's budget of work.
const TAKEN_AT_ONCE_MAX: usize = 1_000;
