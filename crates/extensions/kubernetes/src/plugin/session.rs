//! What every command of the plug-in needs: the cluster, its settings, and who the user is there.

use crate::{
    cluster::{Cluster, ClusterArgs, Identity, has_code, list_managed},
    connector::gives,
    names::{ROLES_NAMESPACE, service_account},
    objects::Binding,
    settings::{Settings, Target, scope_text},
    status::Status,
};
use charter_api_types::Escalation;
use std::{collections::BTreeSet, time::Duration};

/// How long the connector may take to begin or end access.
const WAIT_MAX: Duration = Duration::from_secs(15);

pub(super) struct Session {
    pub(super) cluster: Cluster,
    pub(super) settings: Settings,
    /// The value of `--namespace`.
    pub(super) namespace: Option<String>,
    pub(super) user: Identity,
}

/// Whose escalations a command is about.
pub(super) enum Whose {
    All,
    /// By their name in the cluster.
    User(String),
}

impl Whose {
    pub(super) fn includes(&self, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::User(user) => user == name,
        }
    }
}

/// The managed bindings that the user may list.
pub(super) struct VisibleBindings {
    pub(super) bindings: Vec<Binding>,
    pub(super) is_complete: bool,
}

impl Session {
    pub(super) async fn open(cluster: &ClusterArgs, namespace: Option<String>) -> anyhow::Result<Self> {
        let mut config = cluster.config().await?;
        // Within `kubectl escalate shell`, the plug-in still speaks for the user.
        config.auth_info.impersonate.take_if(|name| name.starts_with(&service_account(ROLES_NAMESPACE, "")));
        let cluster = Cluster::new(config)?;
        let settings = cluster.settings().await?;
        let user = cluster.own_identity().await?;
        Ok(Self { cluster, settings, namespace, user })
    }

    pub(super) fn is_only_own(&self, whose: &Whose) -> bool {
        matches!(whose, Whose::User(name) if *name == self.user.name)
    }

    /// Whether a scope, such as `ns/payments`, is the one of `--namespace`. Without that flag, all are.
    pub(super) fn selects(&self, scope: &str) -> bool {
        self.namespace.is_none() || scope_text(self.namespace.as_deref()) == scope
    }

    /// Administrators may list all, and users of direct escalation those where it is offered.
    pub(super) async fn visible_bindings(&self, whose: &Whose) -> kube::Result<VisibleBindings> {
        let mut visible = match self.cluster.managed_bindings().await {
            Err(error) if has_code(&error, 403) => {
                VisibleBindings { bindings: self.bindings_in_direct_places().await?, is_complete: false }
            }
            all => VisibleBindings { bindings: all?, is_complete: true },
        };
        visible.bindings.retain(|binding| {
            self.selects(&binding.record.scope) && whose.includes(&binding.record.requester)
        });
        Ok(visible)
    }

    async fn bindings_in_direct_places(&self) -> kube::Result<Vec<Binding>> {
        let places: BTreeSet<_> =
            self.settings.direct_targets().into_iter().map(|target| target.namespace).collect();
        let mut bindings = Vec::new();
        for namespace in places {
            match list_managed(&self.cluster.bindings(namespace.as_deref())).await {
                Err(error) if has_code(&error, 403) => {}
                list => bindings.extend(list?.bindings),
            }
        }
        Ok(bindings)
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

    /// Waits until the connector reports what `read` looks for.
    pub(super) async fn wait_for<T>(
        &self,
        mut read: impl FnMut(Status) -> Option<T>,
    ) -> anyhow::Result<Option<T>> {
        let deadline = tokio::time::Instant::now() + WAIT_MAX;
        loop {
            let found = read(self.cluster.status().await?);
            if found.is_some() || tokio::time::Instant::now() >= deadline {
                return Ok(found);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}
