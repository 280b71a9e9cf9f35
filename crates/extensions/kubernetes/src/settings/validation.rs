//! Refuses settings that can't work, or that would give more than they say.

use super::{ClusterWide, Settings, Target};
use crate::names::OWN_NAMESPACES;
use anyhow::ensure;
use std::collections::{BTreeMap, BTreeSet};

const LEASE_SECONDS_MIN: u32 = 6;
const LEASE_SECONDS_MAX: u32 = 3_600;

impl Settings {
    pub(super) fn validate(&self) -> anyhow::Result<()> {
        require_name(&self.cluster)?;
        self.namespaces.keys().try_for_each(|name| require_namespace(name))?;
        ensure!(
            (LEASE_SECONDS_MIN..=LEASE_SECONDS_MAX).contains(&self.lease.0),
            "`lease` must be from 6s to 1h"
        );
        require_not_reserved(&self.user_prefix)?;
        ensure!(!self.readers().is_empty(), "`readers` needs a group: the plug-in reads the settings");
        ensure!(!self.job_image().trim().is_empty(), "`job_image` is empty");
        ensure!(
            self.cluster_wide == ClusterWide::Impersonation || self.keeps_access(),
            "`cluster_wide: binding` needs `during_outages: keep_access`: no lease can end a ClusterRoleBinding"
        );
        self.validate_groups()?;
        self.validate_direct()?;
        let through_charter = [self.targets(), self.group_targets()].concat();
        if self.standalone {
            ensure!(
                through_charter.is_empty(),
                "`standalone` has no Charter to ask: move the roles below `direct`"
            );
            ensure!(
                self.deployment.is_none(),
                "`deployment` names a Charter server: install the chart instead"
            );
        }
        ensure!(
            !through_charter.is_empty() || self.direct.is_some(),
            "the settings name no role: add `cluster_roles`, `namespaces`, `namespace_groups` or `direct`"
        );
        require_distinct_roles(&[through_charter, self.direct_targets()].concat())?;
        [self.targets(), self.group_targets(), self.direct_targets()]
            .iter()
            .try_for_each(|all| require_once(all))
    }

    fn validate_groups(&self) -> anyhow::Result<()> {
        for (name, group) in &self.namespace_groups {
            require_name(name)?;
            ensure!(
                !group.labels.is_empty() && !group.roles.is_empty(),
                "the namespace group `{name}` needs `labels` and `roles`"
            );
            for text in group.labels.keys().chain(group.labels.values()) {
                let is_plain = text.chars().all(|char| char.is_ascii_alphanumeric() || "-_./".contains(char));
                ensure!(is_plain && !text.is_empty(), "`{text}` is not a valid part of a label");
            }
        }
        Ok(())
    }

    fn validate_direct(&self) -> anyhow::Result<()> {
        let Some(direct) = &self.direct else { return Ok(()) };
        ensure!(!direct.users.is_empty() || !direct.groups.is_empty(), "`direct` needs `users` or `groups`");
        for name in direct.users.iter().chain(&direct.groups) {
            ensure!(!name.trim().is_empty(), "`direct` has a user or a group without a name");
            require_not_reserved(name)?;
        }
        ensure!(
            !self.direct_targets().is_empty(),
            "`direct` names no role: add `cluster_roles` or `namespaces` to it"
        );
        direct.namespaces.keys().try_for_each(|name| require_namespace(name))
    }
}

fn require_not_reserved(name: &str) -> anyhow::Result<()> {
    ensure!(!name.starts_with("system:"), "Kubernetes reserves the prefix `system:`");
    Ok(())
}

fn require_name(name: &str) -> anyhow::Result<()> {
    ensure!(is_name(name, "-"), "`{name}` is not a valid name: use up to 63 of `a-z`, `0-9` and `-`");
    Ok(())
}

fn require_namespace(name: &str) -> anyhow::Result<()> {
    ensure!(
        !name.contains('*'),
        "`{name}` is not a valid name: `namespace_groups` selects namespaces by their labels"
    );
    ensure!(!OWN_NAMESPACES.contains(&name), "a role in `{name}` would give every other role");
    require_name(name)
}

fn require_distinct_roles(targets: &[Target]) -> anyhow::Result<()> {
    let mut roles = BTreeMap::new();
    for target in targets {
        let role = &target.role;
        ensure!(
            is_name(role, "-_:."),
            "`{role}` is not a valid role: use up to 63 of `a-z`, `0-9` and `-_:.`"
        );
        let other = *roles.entry(target.account()).or_insert(role);
        ensure!(other == role, "the roles `{other}` and `{role}` differ only in punctuation");
    }
    Ok(())
}

fn require_once(targets: &[Target]) -> anyhow::Result<()> {
    let mut seen = BTreeSet::new();
    for target in targets {
        ensure!(
            seen.insert((&target.namespace, &target.role)),
            "{} has `{}` twice",
            target.scope(),
            target.role
        );
    }
    Ok(())
}

fn is_name(text: &str, inside: &str) -> bool {
    let is_plain = |char: char| char.is_ascii_lowercase() || char.is_ascii_digit();
    text.len() <= 63
        && text.starts_with(is_plain)
        && text.ends_with(is_plain)
        && text.chars().all(|char| is_plain(char) || inside.contains(char))
}
