//! The settings of one cluster: which roles users can escalate to, where, and under which names. It is pure.

mod seconds;
mod target;
mod validation;

pub(crate) use seconds::Seconds;
pub(crate) use target::{BoundRole, Target, scope_text};

use crate::names::OWN_NAMESPACES;
use anyhow::{Context, ensure};
use charter_input::with_invisible_character;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The largest file of settings, in bytes. A ConfigMap that `kubectl apply` made has to hold them twice.
pub(crate) const SETTINGS_BYTES_MAX: usize = 100 * 1024;

/// The roles of each namespace: the name of a ClusterRole, or `Role/NAME`.
type NamespaceRoles = BTreeMap<String, Vec<String>>;

/// The members after `deployment` are written only if they are set.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Settings {
    /// The name of the cluster in Charter.
    pub(crate) cluster: String,
    #[serde(default)]
    pub(crate) user_name: UserName,
    /// What the cluster puts before that name, such as `oidc:`.
    #[serde(default)]
    pub(crate) user_prefix: String,
    #[serde(default = "one_day")]
    pub(crate) max_duration: Seconds,
    /// How long access lasts without a renewal, unless it is kept during outages.
    #[serde(default = "one_minute")]
    pub(crate) lease: Seconds,
    #[serde(default)]
    pub(crate) cluster_roles: Vec<String>,
    #[serde(default)]
    pub(crate) namespaces: NamespaceRoles,
    pub(crate) deployment: Option<Deployment>,
    #[serde(skip_serializing_if = "is_default")]
    during_outages: Option<DuringOutages>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) cluster_wide: ClusterWide,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) namespace_groups: BTreeMap<String, NamespaceGroup>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) direct: Option<Direct>,
    /// Whether the cluster runs without a Charter server.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) standalone: bool,
    /// Whether a user gets a binding only after the plug-in has seen that the cluster knows them by that name.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) require_link: bool,
    /// Whether escalated users may write roles and bindings, which outlast their escalation.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) allow_rbac_changes: bool,
    /// The groups of the cluster that may read the settings and the status.
    #[serde(skip_serializing_if = "is_default")]
    readers: Option<Vec<String>>,
    /// The image in the template of a Job. It is never pulled, but policies for registries judge it.
    #[serde(skip_serializing_if = "is_default")]
    job_image: Option<String>,
    /// The group of each namespace that the connector has found by its labels.
    #[serde(skip, default)]
    pub(crate) selected: BTreeMap<String, String>,
}

/// Which name of a Charter user the cluster knows them by.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum UserName {
    #[default]
    Username,
    ExternalId,
    LoginName,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum DuringOutages {
    KeepAccess,
    EndAccess,
}

/// How a user gets a cluster-wide role.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ClusterWide {
    #[default]
    Impersonation,
    /// A ClusterRoleBinding, which only the connector can end.
    Binding,
}

/// The namespaces that have all of some labels.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NamespaceGroup {
    pub(crate) labels: BTreeMap<String, String>,
    roles: Vec<String>,
}

/// Who may create their own binding, and to which roles. Users and groups are those of the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Direct {
    #[serde(default)]
    pub(crate) users: Vec<String>,
    #[serde(default)]
    pub(crate) groups: Vec<String>,
    #[serde(default)]
    cluster_roles: Vec<String>,
    #[serde(default)]
    namespaces: NamespaceRoles,
    #[serde(skip_serializing_if = "is_default")]
    max_duration: Option<Seconds>,
}

/// How the connector runs inside the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Deployment {
    pub(crate) image: String,
    /// The URL of Charter, as a pod reaches it.
    pub(crate) server: String,
}

/// The names that Charter has for a user.
pub(crate) struct UserNames<'a> {
    pub(crate) username: Option<&'a str>,
    pub(crate) external_id: Option<&'a str>,
    pub(crate) login_name: Option<&'a str>,
}

const fn one_day() -> Seconds {
    Seconds(86_400)
}

const fn one_minute() -> Seconds {
    Seconds(60)
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Stored settings have `deployment: null`. A map of namespaces without entries has always meant none, and refusing it
/// would keep the roles that its author has commented out. The same holds for `direct`. Any other member without a
/// value is a mistake.
fn may_lack_value(path: &[&str]) -> bool {
    matches!(
        path,
        ["deployment" | "direct" | "during_outages" | "job_image" | "namespaces" | "namespace_groups"]
            | ["direct", "max_duration" | "namespaces"]
    )
}

impl Settings {
    /// Parses YAML or JSON.
    pub(crate) fn parse(bytes: &[u8]) -> anyhow::Result<Self> {
        ensure!(bytes.len() <= SETTINGS_BYTES_MAX, "the settings have more than 100 KiB");
        let text = str::from_utf8(bytes).ok().context("the settings are not UTF-8: save them as UTF-8")?;
        let settings: Self = charter_yaml::read(text, may_lack_value)?;
        let explain = |error| anyhow::Error::msg(with_invisible_character(format!("{error:#}"), text, None));
        settings.validate().map_err(explain)?;
        Ok(settings)
    }

    pub(crate) fn keeps_access(&self) -> bool {
        self.during_outages != Some(DuringOutages::EndAccess)
    }

    pub(crate) fn readers(&self) -> Vec<String> {
        self.readers.clone().unwrap_or_else(|| vec!["system:authenticated".to_owned()])
    }

    pub(crate) fn job_image(&self) -> &str {
        self.job_image.as_deref().unwrap_or("none")
    }

    pub(crate) fn direct_maximum(&self) -> Seconds {
        let own = self.direct.as_ref().and_then(|direct| direct.max_duration);
        own.unwrap_or(self.max_duration).min(self.max_duration)
    }

    /// The roles that users get through Charter.
    pub(crate) fn targets(&self) -> Vec<Target> {
        let mut targets = self.listed_targets(&self.cluster_roles, &self.namespaces);
        for target in targets.iter_mut().filter(|target| target.namespace.is_none()) {
            target.is_impersonated = self.cluster_wide == ClusterWide::Impersonation;
        }
        for (namespace, group) in &self.selected {
            targets.extend(self.targets_of_group(group, namespace));
        }
        targets
    }

    pub(crate) fn direct_targets(&self) -> Vec<Target> {
        self.direct
            .iter()
            .flat_map(|direct| self.listed_targets(&direct.cluster_roles, &direct.namespaces))
            .collect()
    }

    /// The roles of each group of namespaces, as if it had one namespace of its own name.
    pub(crate) fn group_targets(&self) -> Vec<Target> {
        self.namespace_groups.keys().flat_map(|group| self.targets_of_group(group, group)).collect()
    }

    pub(crate) fn targets_of_group(&self, group: &str, namespace: &str) -> Vec<Target> {
        let roles = self.namespace_groups.get(group).into_iter().flat_map(|group| &group.roles);
        roles.map(|role| self.target(Some(namespace), role)).collect()
    }

    fn listed_targets(&self, cluster_roles: &[String], namespaces: &NamespaceRoles) -> Vec<Target> {
        let mut targets: Vec<Target> = cluster_roles.iter().map(|role| self.target(None, role)).collect();
        for (namespace, roles) in namespaces {
            targets.extend(roles.iter().map(|role| self.target(Some(namespace), role)));
        }
        targets
    }

    fn target(&self, namespace: Option<&str>, text: &str) -> Target {
        let local_role = text.strip_prefix("Role/").filter(|_| namespace.is_some());
        Target {
            role: local_role.unwrap_or(text).to_owned(),
            kind: if local_role.is_some() { "Role" } else { "ClusterRole" },
            namespace: namespace.map(str::to_owned),
            object: self.object(namespace),
            is_impersonated: false,
        }
    }

    /// Returns the groups that select a namespace. One that is listed by name is in none.
    pub(crate) fn groups_of(&self, namespace: &str, labels: &BTreeMap<String, String>) -> Vec<&str> {
        if OWN_NAMESPACES.contains(&namespace) || self.namespaces.contains_key(namespace) {
            return Vec::new();
        }
        let selects =
            |group: &NamespaceGroup| group.labels.iter().all(|(key, value)| labels.get(key) == Some(value));
        self.namespace_groups
            .iter()
            .filter(|(_, group)| selects(group))
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// Returns the Charter object of a namespace, or of the cluster.
    pub(crate) fn object(&self, namespace: Option<&str>) -> String {
        let cluster = &self.cluster;
        namespace.map_or_else(|| format!("cluster:{cluster}"), |name| format!("namespace:{cluster}/{name}"))
    }

    /// Whether a Charter scope is this cluster or one of its namespaces.
    pub(crate) fn has_scope(&self, scope: &str) -> bool {
        scope == self.object(None) || scope.starts_with(&self.object(Some("")))
    }

    /// Returns `cluster` or `ns/NAME` for such a scope.
    pub(crate) fn scope_in_cluster(&self, scope: &str) -> String {
        scope_text(scope.strip_prefix(&self.object(Some(""))))
    }

    /// The connector's user in Charter.
    pub(crate) fn own_name(&self) -> String {
        format!("kubernetes-{}", self.cluster)
    }

    pub(crate) fn folder(&self) -> String {
        format!("folder:{}", self.own_name())
    }

    pub(crate) fn group_folder(&self, group: &str) -> String {
        format!("{}/{group}", self.folder())
    }

    /// Whether an eligibility on a scope is one for a target: it is the target's object, or a folder of `register`
    /// above its namespace.
    pub(crate) fn reaches(&self, scope: &str, target: &Target) -> bool {
        let Some(namespace) = &target.namespace else { return scope == target.object };
        let is_its_group =
            self.selected.get(namespace).is_some_and(|group| scope == self.group_folder(group));
        scope == target.object || scope == self.folder() || is_its_group
    }

    pub(crate) fn cluster_user(&self, user: &charter_api_types::User) -> Option<String> {
        self.cluster_name(&UserNames {
            username: user.username.as_deref(),
            external_id: user.external_id.as_deref(),
            login_name: user.login_name.as_deref(),
        })
    }

    /// Returns what the cluster calls a user, unless they lack that name, or Kubernetes reserves it.
    pub(crate) fn cluster_name(&self, names: &UserNames<'_>) -> Option<String> {
        let name = match self.user_name {
            UserName::Username => names.username,
            UserName::ExternalId => names.external_id,
            UserName::LoginName => names.login_name,
        };
        Some(format!("{}{}", self.user_prefix, name?)).filter(|name| !name.starts_with("system:"))
    }
}

#[cfg(test)]
mod tests;
