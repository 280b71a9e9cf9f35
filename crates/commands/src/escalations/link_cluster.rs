//! Records the name by which a cluster knows the caller. It allows nothing: a connector may require it besides.
//!
//! It has no refusals. A caller who can't escalate in the cluster changes nothing, as if it did not exist.

use super::require_token_covers;
use crate::{CommandEvents, Context, Refusal, command::Decide, eligibility_reach::chain};
use charter_events::{ClusterLinked, NameTag, ObjectId, Scope, UserId};
use charter_policy::Policy;
use std::collections::BTreeSet;

/// Links the caller to one name in a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkCluster {
    pub cluster: ObjectId,
    /// The tag of the name.
    pub tag: NameTag,
}

impl Decide for LinkCluster {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let Self { cluster, tag } = *self;
        Ok(match ctx.caller.user() {
            Some(user) if self.is_new(policy, user) && self.is_eligible(policy, ctx, user) => {
                CommandEvents::single(ClusterLinked { user, cluster, tag })
            }
            _ => CommandEvents::unchanged(),
        })
    }
}

impl LinkCluster {
    /// Whether the user has another name there, or none.
    pub fn is_new(&self, policy: &Policy, user: UserId) -> bool {
        policy.cluster_link(self.cluster, user) != Some(self.tag)
    }

    fn is_eligible(&self, policy: &Policy, ctx: &Context<'_>, user: UserId) -> bool {
        let scopes: BTreeSet<Scope> = policy
            .usable_eligibilities_of(user, ctx.now)
            .filter(|eligibility| require_token_covers(policy, ctx, eligibility.role).is_ok())
            .map(|eligibility| eligibility.scope)
            .collect();
        if scopes.is_empty() || !policy.is_cluster(self.cluster) {
            return false;
        }
        let places = std::iter::once(self.cluster).chain(policy.namespaces_of_cluster(self.cluster));
        places.flat_map(|place| chain(policy, place)).any(|object| scopes.contains(&Scope::Object(object)))
    }
}
