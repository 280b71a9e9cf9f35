//! The connection to the cluster, and what every command reads from it.

use crate::{
    names::{DESCRIPTION, MANAGED, NAMESPACE, SETTINGS_KEY, SETTINGS_MAP},
    objects::Binding,
    settings::{Settings, Target},
};
use anyhow::Context;
use k8s_openapi::api::{
    authentication::v1::SelfSubjectReview,
    core::v1::ConfigMap,
    rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding},
};
use kube::{
    Api, Client, Config,
    api::{ApiResource, DynamicObject, ListParams, PostParams},
    config::{KubeConfigOptions, Kubeconfig},
};
use std::{path::PathBuf, time::Duration};

const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);

/// Which cluster.
#[derive(Debug, clap::Args)]
pub(crate) struct ClusterArgs {
    /// The kubeconfig file [default: that of kubectl, or the service account of the pod]
    #[arg(long, global = true, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// The context of the kubeconfig
    #[arg(long, global = true, value_name = "NAME")]
    context: Option<String>,
}

impl ClusterArgs {
    pub(crate) async fn config(&self) -> anyhow::Result<Config> {
        let options = KubeConfigOptions { context: self.context.clone(), ..KubeConfigOptions::default() };
        let mut config = match &self.kubeconfig {
            Some(file) => Config::from_custom_kubeconfig(Kubeconfig::read_from(file)?, &options).await?,
            None if self.context.is_some() => Config::from_kubeconfig(&options).await?,
            None => Config::infer().await?,
        };
        (config.connect_timeout, config.read_timeout) = (Some(REQUEST_TIME_MAX), Some(REQUEST_TIME_MAX));
        // The connector tries again by itself, with what is true then.
        config.default_retry = false;
        Ok(config)
    }

    pub(crate) async fn connect(&self) -> anyhow::Result<Cluster> {
        Cluster::new(self.config().await?)
    }
}

#[derive(Clone)]
pub(crate) struct Cluster(pub(crate) Client);

/// A Role or a ClusterRole.
pub(crate) struct RoleContent {
    pub(crate) rules: Vec<PolicyRule>,
    pub(crate) description: Option<String>,
}

impl Cluster {
    pub(crate) fn new(config: Config) -> anyhow::Result<Self> {
        Ok(Self(Client::try_from(config)?))
    }

    pub(crate) fn config_maps(&self) -> Api<ConfigMap> {
        Api::namespaced(self.0.clone(), NAMESPACE)
    }

    /// Returns the RoleBindings of a namespace, or else the ClusterRoleBindings.
    pub(crate) fn bindings(&self, namespace: Option<&str>) -> Api<DynamicObject> {
        match namespace {
            Some(name) => Api::namespaced_with(self.0.clone(), name, &ApiResource::erase::<RoleBinding>(&())),
            None => Api::all_with(self.0.clone(), &ApiResource::erase::<ClusterRoleBinding>(&())),
        }
    }

    pub(crate) async fn settings(&self) -> anyhow::Result<Settings> {
        let map = self.config_maps().get(SETTINGS_MAP).await;
        let hint = "`charter-kubernetes manifests` installs them";
        let map = map.map_err(|error| match &error {
            _ if has_code(&error, 403) || has_code(&error, 404) => anyhow::Error::from(error).context(hint),
            _ => error.into(),
        });
        let text = map
            .context("can't read the settings in the cluster")?
            .data
            .unwrap_or_default()
            .remove(SETTINGS_KEY);
        let text = text.with_context(|| format!("the cluster has no settings of Charter: {hint}"))?;
        Settings::parse(text.as_bytes()).context("the settings in the cluster are wrong")
    }

    /// Returns the name that the API server has verified for the caller.
    pub(crate) async fn own_name(&self) -> anyhow::Result<String> {
        let reviews: Api<SelfSubjectReview> = Api::all(self.0.clone());
        let review = reviews.create(&PostParams::default(), &SelfSubjectReview::default()).await?;
        review
            .status
            .and_then(|status| status.user_info?.username)
            .context("the cluster does not say who you are")
    }

    pub(crate) async fn managed_bindings(&self) -> kube::Result<Vec<Binding>> {
        let namespaced = Api::<RoleBinding>::all(self.0.clone()).list(&managed()).await?;
        let cluster_wide = Api::<ClusterRoleBinding>::all(self.0.clone()).list(&managed()).await?;
        let all = namespaced
            .into_iter()
            .map(|binding| Binding::new(binding.metadata, binding.role_ref, binding.subjects));
        Ok(all
            .chain(
                cluster_wide
                    .into_iter()
                    .map(|binding| Binding::new(binding.metadata, binding.role_ref, binding.subjects)),
            )
            .collect())
    }

    /// Returns the role of a target, if it exists.
    pub(crate) async fn role(&self, target: &Target) -> kube::Result<Option<RoleContent>> {
        let found = match target.namespace.as_deref().filter(|_| target.kind == "Role") {
            Some(namespace) => {
                let role = Api::<Role>::namespaced(self.0.clone(), namespace).get_opt(&target.role).await?;
                role.map(|role| (role.metadata, role.rules))
            }
            None => {
                let role = Api::<ClusterRole>::all(self.0.clone()).get_opt(&target.role).await?;
                role.map(|role| (role.metadata, role.rules))
            }
        };
        Ok(found.map(|(metadata, rules)| RoleContent {
            rules: rules.unwrap_or_default(),
            description: metadata.annotations.and_then(|mut all| all.remove(DESCRIPTION)),
        }))
    }
}

pub(crate) fn managed() -> ListParams {
    ListParams::default().labels(&format!("{MANAGED}=true"))
}

pub(crate) fn has_code(error: &kube::Error, code: u16) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == code)
}

/// What is gone needs no change.
pub(crate) fn unless_gone<T>(result: kube::Result<T>) -> kube::Result<()> {
    match result {
        Err(error) if !has_code(&error, 404) => Err(error),
        _ => Ok(()),
    }
}
