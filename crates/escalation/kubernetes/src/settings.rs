//! The settings of one cluster: which roles users can escalate to, where, and under which names. It is pure.

use crate::names::{NAMESPACE, ROLES_NAMESPACE, binding_name, service_account};
use anyhow::{Context, ensure};
use k8s_openapi::jiff::SignedDuration;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// The largest file of settings, in bytes. A ConfigMap that `kubectl apply` made has to hold them twice.
pub(crate) const SETTINGS_BYTES_MAX: usize = 100 * 1024;
const LEASE_SECONDS_MIN: u32 = 6;
const LEASE_SECONDS_MAX: u32 = 3_600;
/// What the Charter roles begin with that `register` creates.
pub(crate) const ROLE_PREFIX: &str = "kubernetes-";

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
    /// How long access lasts without a renewal.
    #[serde(default = "one_minute")]
    pub(crate) lease: Seconds,
    #[serde(default)]
    pub(crate) cluster_roles: Vec<String>,
    /// The roles of each namespace: the name of a ClusterRole, or `Role/NAME`.
    #[serde(default, deserialize_with = "unique_keys")]
    pub(crate) namespaces: BTreeMap<String, Vec<String>>,
    pub(crate) deployment: Option<Deployment>,
}

/// Which name of a Charter user the cluster knows them by.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum UserName {
    #[default]
    Username,
    ExternalId,
}

/// How the connector runs inside the cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Deployment {
    pub(crate) image: String,
    /// The URL of Charter, as a pod reaches it.
    pub(crate) server: String,
}

/// A length of time, written as in Go: `90s`, `1h30m` or `1.5h`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Seconds(pub(crate) u32);

const fn one_day() -> Seconds {
    Seconds(86_400)
}

const fn one_minute() -> Seconds {
    Seconds(60)
}

impl std::str::FromStr for Seconds {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // `1:30` could be hours or minutes.
        let duration = text.parse::<SignedDuration>().ok().filter(|_| !text.contains(':'));
        let seconds = duration.and_then(|duration| u32::try_from(duration.as_secs()).ok());
        seconds
            .filter(|seconds| *seconds > 0)
            .map(Self)
            .ok_or("use a length above zero, such as 90s, 30m or 1h30m")
    }
}

impl std::fmt::Display for Seconds {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&format!("{:#}", self.duration()).replace(' ', ""))
    }
}

impl Seconds {
    pub(crate) fn duration(self) -> SignedDuration {
        SignedDuration::from_secs(self.0.into())
    }
}

impl Serialize for Seconds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Seconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(|cause| serde::de::Error::custom(format!("`{text}`: {cause}")))
    }
}

/// A map would silently keep the last of two entries for one namespace.
fn unique_keys<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, Vec<String>>, D::Error> {
    let mapping = serde_norway::Mapping::deserialize(deserializer)?;
    serde_norway::from_value(mapping.into()).map_err(serde::de::Error::custom)
}

/// A role that users can escalate to, in one place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) role: String,
    /// `ClusterRole` or `Role`.
    pub(crate) kind: &'static str,
    /// `None` for the whole cluster.
    pub(crate) namespace: Option<String>,
    /// The object in Charter.
    pub(crate) object: String,
}

impl Target {
    /// The name of the role as a segment of a permission key.
    fn segment(&self) -> String {
        self.role.replace([':', '.'], "_")
    }

    pub(crate) fn permission(&self) -> String {
        format!("kubernetes.role.{}", self.segment())
    }

    /// The role that `register` creates for the permission.
    pub(crate) fn charter_role(&self) -> String {
        format!("{ROLE_PREFIX}{}", self.segment())
    }

    /// `cluster` or `ns/NAME`.
    pub(crate) fn scope(&self) -> String {
        scope_text(self.namespace.as_deref())
    }

    /// The service account that holds a cluster-wide role, and the Role that allows to impersonate it.
    pub(crate) fn account(&self) -> String {
        self.role.replace([':', '.', '_'], "-")
    }

    /// The value of `--as` with which a cluster-wide role is used.
    pub(crate) fn impersonated(&self) -> Option<String> {
        self.namespace.is_none().then(|| service_account(ROLES_NAMESPACE, &self.account()))
    }

    /// The namespace of the binding, and the kind and name of the role that it refers to.
    pub(crate) fn bound_role(&self) -> (&str, &'static str, String) {
        match &self.namespace {
            Some(namespace) => (namespace, self.kind, self.role.clone()),
            None => (ROLES_NAMESPACE, "Role", self.account()),
        }
    }

    /// One user has one binding for a target, so an extension leaves no gap.
    pub(crate) fn binding_name(&self, user: &str) -> String {
        binding_name(user, &[&self.scope(), &self.role])
    }
}

pub(crate) fn scope_text(namespace: Option<&str>) -> String {
    namespace.map_or_else(|| "cluster".to_owned(), |name| format!("ns/{name}"))
}

impl Settings {
    /// Parses YAML or JSON.
    pub(crate) fn parse(bytes: &[u8]) -> anyhow::Result<Self> {
        ensure!(bytes.len() <= SETTINGS_BYTES_MAX, "the settings have more than 100 KiB");
        let text = str::from_utf8(bytes).ok().context("the settings are not UTF-8: save them as that")?;
        let settings: Self = serde_norway::from_str(text.trim_start_matches('\u{feff}'))?;
        settings.validate()?;
        Ok(settings)
    }

    fn validate(&self) -> anyhow::Result<()> {
        for name in self.namespaces.keys().chain([&self.cluster]) {
            ensure!(is_name(name, "-"), "`{name}` is no name: use up to 63 of `a-z`, `0-9` and `-`");
        }
        for own in [NAMESPACE, ROLES_NAMESPACE] {
            ensure!(!self.namespaces.contains_key(own), "a role in `{own}` would give every other role");
        }
        ensure!(
            (LEASE_SECONDS_MIN..=LEASE_SECONDS_MAX).contains(&self.lease.0),
            "`lease` must be from 6s to 1h"
        );
        ensure!(!self.user_prefix.starts_with("system:"), "Kubernetes reserves the prefix `system:`");
        let targets = self.targets();
        let mut roles = BTreeMap::new();
        let mut places = BTreeSet::new();
        ensure!(!targets.is_empty(), "the settings name no role: add `cluster_roles` or `namespaces`");
        for target in &targets {
            let role = &target.role;
            ensure!(is_name(role, "-_:."), "`{role}` is no role: use up to 63 of `a-z`, `0-9` and `-_:.`");
            let other = *roles.entry(target.account()).or_insert(role);
            ensure!(other == role, "the roles `{other}` and `{role}` differ only in punctuation");
            ensure!(places.insert((&target.namespace, role)), "{} has `{role}` twice", target.scope());
        }
        Ok(())
    }

    pub(crate) fn targets(&self) -> Vec<Target> {
        let cluster_wide = self.cluster_roles.iter().map(|role| Target {
            role: role.clone(),
            kind: "ClusterRole",
            namespace: None,
            object: self.object(None),
        });
        let namespaced = self.namespaces.iter().flat_map(|(namespace, roles)| {
            roles.iter().map(|text| {
                let (kind, role) =
                    text.strip_prefix("Role/").map_or(("ClusterRole", &**text), |name| ("Role", name));
                let object = self.object(Some(namespace));
                Target { role: role.to_owned(), kind, namespace: Some(namespace.clone()), object }
            })
        });
        cluster_wide.chain(namespaced).collect()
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

    /// The folder of the cluster's objects, and the connector's user in Charter.
    pub(crate) fn own_name(&self) -> String {
        format!("kubernetes-{}", self.cluster)
    }

    /// Returns what the cluster calls a user, unless they lack that name, or Kubernetes reserves it.
    pub(crate) fn cluster_user(&self, user: &charter_api_types::User) -> Option<String> {
        let name = match self.user_name {
            UserName::Username => user.username.as_ref(),
            UserName::ExternalId => user.external_id.as_ref(),
        };
        Some(format!("{}{}", self.user_prefix, name?)).filter(|name| !name.starts_with("system:"))
    }
}

fn is_name(text: &str, inside: &str) -> bool {
    let is_plain = |char: char| char.is_ascii_lowercase() || char.is_ascii_digit();
    text.len() <= 63
        && text.starts_with(is_plain)
        && text.ends_with(is_plain)
        && text.chars().all(|char| is_plain(char) || inside.contains(char))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_is_read_as_editors_save_it() {
        let text = "cluster: prod\nlease: 1.5m\nnamespaces:\n  shop: [edit, Role/db.admin]\n";
        let settings = Settings::parse(text.as_bytes()).unwrap();
        let saved = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        assert_eq!(Settings::parse(saved.as_bytes()).unwrap(), settings);
        assert_eq!(Settings::parse(&serde_json::to_vec(&settings).unwrap()).unwrap(), settings);
        assert_eq!(settings.lease, Seconds(90));
        let target = settings.targets().pop().unwrap();
        assert_eq!((target.kind, &*target.permission()), ("Role", "kubernetes.role.db_admin"));
        assert!(settings.has_scope("namespace:prod/x") && !settings.has_scope("namespace:prod2/x"));
        assert!(target.binding_name(&"Ä@".repeat(99)).len() <= 63);
    }

    #[test]
    fn wrong_settings_are_refused_with_their_cause() {
        for (text, cause) in [
            ("", "name no role"),
            ("cluster_role: [view]", "unknown field `cluster_role`"),
            ("cluster_roles: [View]", "`View` is no role"),
            ("cluster_roles: [Role/view]", "`Role/view` is no role"),
            ("cluster_roles: [a.b, 'a:b']", "differ only in punctuation"),
            ("namespaces: {a: [view, Role/view]}", "ns/a has `view` twice"),
            ("namespaces: {a: [view], a: [edit]}", "duplicate entry"),
            ("namespaces: {kube-escalate: [view]}", "would give every other role"),
            ("namespaces: {'*': [view]}", "`*` is no name"),
            ("lease: 1s", "from 6s to 1h"),
            ("lease: 60", "`60`: use a length above zero"),
            ("max_duration: -1h", "use a length above zero"),
            ("user_prefix: 'system:'", "reserves"),
        ] {
            let error = Settings::parse(format!("cluster: prod\n{text}").as_bytes()).unwrap_err().to_string();
            assert!(error.contains(cause), "{text}: {error}");
        }
        assert!(Settings::parse(b"\xff\xfec\0").unwrap_err().to_string().contains("not UTF-8"));
    }
}
