//! What every command of the plug-in needs: both connections, and who the user is in each.

use crate::{
    charter::{Charter, CharterError},
    cluster::{Cluster, ClusterArgs, has_code},
    connector::{gives, with_ceiling},
    objects::Binding,
    program::warn,
    settings::{Settings, Target, UserName, scope_text},
    status::Status,
};
use anyhow::ensure;
use charter_api_types::{CurrentUser, Escalation, Explanation, UserRef};
use serde_json::json;
use std::time::Duration;

/// How long the connector may take to begin or end access.
const WAIT_MAX: Duration = Duration::from_secs(15);

pub(super) struct Session {
    pub(super) cluster: Cluster,
    pub(super) charter: Charter,
    pub(super) settings: Settings,
    /// The value of `--namespace`.
    pub(super) namespace: Option<String>,
    /// The name that the API server has verified.
    pub(super) cluster_user: String,
    charter_user: UserRef,
}

impl Session {
    pub(super) async fn open(cluster: &ClusterArgs, namespace: Option<String>) -> anyhow::Result<Self> {
        let cluster = cluster.connect().await?;
        let charter = Charter::from_environment()?;
        let settings = cluster.settings().await?;
        let cluster_user = cluster.own_name().await?;
        let charter_user = charter.get::<CurrentUser>("/user/me").await?.user;
        Ok(Self { cluster, charter, settings, namespace, cluster_user, charter_user })
    }

    /// The connector binds the name of the Charter user. That has to be the name that the cluster has verified.
    pub(super) async fn require_same_user(&self) -> anyhow::Result<()> {
        let username = self.charter_user.username.as_deref().unwrap_or_default();
        let is_same =
            match (self.cluster_user.strip_prefix(&self.settings.user_prefix), self.settings.user_name) {
                (None, _) => false,
                (Some(name), UserName::Username) => name == username,
                (Some(name), UserName::ExternalId) => name != username && self.is_own_name(name).await?,
            };
        ensure!(
            is_same,
            "the cluster knows you as `{}`, and that is not the name of the Charter user `{username}`: \
             use the same account for both, or have `user_name` and `user_prefix` of the connector corrected",
            self.cluster_user
        );
        Ok(())
    }

    /// Users may not read their own external id, but may ask about themselves by it.
    async fn is_own_name(&self, name: &str) -> Result<bool, CharterError> {
        let question = json!({"user": name, "permission": "core.user.read"});
        match self.charter.post::<Explanation>("/explain", question).await {
            Ok(explanation) => Ok(explanation.user.is_some_and(|user| user.id == self.charter_user.id)),
            Err(CharterError::Refused { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Whether a scope, such as `ns/payments`, is the one of `--namespace`. Without that flag, all are.
    pub(super) fn selects(&self, scope: &str) -> bool {
        self.namespace.is_none() || scope_text(self.namespace.as_deref()) == scope
    }

    /// Returns `cluster` or `ns/NAME` for a scope in Charter.
    pub(super) fn scope_of(&self, escalation: &Escalation) -> String {
        scope_text(escalation.scope.strip_prefix(&self.settings.object(Some(""))))
    }

    /// Lists the escalations that have not ended, the oldest first.
    pub(super) async fn open_escalations(&self, of_all: bool) -> anyhow::Result<Vec<Escalation>> {
        let filter = if of_all { String::new() } else { format!("&user={}", self.charter_user.id) };
        let mut found: Vec<Escalation> =
            self.charter.list(&format!("/escalations?state=open{filter}")).await?;
        found.retain(|escalation| {
            ["pending", "approved", "active"].contains(&&*escalation.state)
                && self.settings.has_scope(&escalation.scope)
        });
        found.retain(|escalation| self.selects(&self.scope_of(escalation)));
        found.reverse();
        Ok(found)
    }

    /// Lists the bindings that kube-escalate made, if the user may. Its users could.
    pub(super) async fn taken_over(&self, of_all: bool) -> anyhow::Result<Vec<Binding>> {
        let mut found = match self.cluster.managed_bindings().await {
            Err(error) if has_code(&error, 403) => {
                if Status::read(&self.cluster).await?.has_taken_over {
                    warn(
                        "warning: bindings of kube-escalate are left, and only an administrator can list and end them",
                    );
                }
                Vec::new()
            }
            found => found?,
        };
        found.retain(|binding| binding.record.escalation.is_none() && self.selects(&binding.record.scope));
        found.retain(|binding| of_all || binding.record.requester == self.cluster_user);
        found.iter_mut().for_each(|binding| binding.record = with_ceiling(&self.settings, &binding.record));
        Ok(found)
    }

    pub(super) fn targets_of(&self, escalation: &Escalation) -> Vec<Target> {
        let mut targets = self.settings.targets();
        targets.retain(|target| {
            target.object == escalation.scope && gives(&escalation.role_permissions, target)
        });
        targets
    }

    /// Returns the roles of the cluster that an escalation gives, or else its role in Charter.
    pub(super) fn roles_of(&self, escalation: &Escalation) -> String {
        let roles: Vec<String> = self.targets_of(escalation).into_iter().map(|target| target.role).collect();
        if roles.is_empty() { escalation.role.clone() } else { roles.join(",") }
    }

    /// Returns what the cluster calls the requester. The external id of another user is not known here.
    pub(super) fn cluster_name_of(&self, escalation: &Escalation) -> Option<String> {
        match self.settings.user_name {
            UserName::Username => {
                Some(format!("{}{}", self.settings.user_prefix, escalation.user.username.as_ref()?))
            }
            UserName::ExternalId => {
                (escalation.user.id == self.charter_user.id).then(|| self.cluster_user.clone())
            }
        }
    }

    pub(super) fn requester_of(&self, escalation: &Escalation) -> String {
        let name = self.cluster_name_of(escalation).or_else(|| escalation.user.username.clone());
        name.unwrap_or_else(|| escalation.user.id.to_string())
    }

    /// Waits until the connector reports what `read` looks for.
    pub(super) async fn wait_for<T>(
        &self,
        mut read: impl FnMut(Status) -> Option<T>,
    ) -> anyhow::Result<Option<T>> {
        let deadline = tokio::time::Instant::now() + WAIT_MAX;
        loop {
            let found = read(Status::read(&self.cluster).await?);
            if found.is_some() || tokio::time::Instant::now() >= deadline {
                return Ok(found);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}
