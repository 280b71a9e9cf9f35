//! The connection to the cluster, and what every command reads from it.

use crate::{
    names::{DESCRIPTION, MANAGED, NAMESPACE, SETTINGS_KEY, SETTINGS_MAP, STATUS_MAP},
    objects::{Binding, later},
    settings::{Settings, Target},
    status::{self, Status},
};
use anyhow::Context;
use axum::http::{Request, header};
use k8s_openapi::api::{
    authentication::v1::SelfSubjectReview,
    batch::v1::Job,
    core::v1::ConfigMap,
    rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::{
    Api, Client, Config,
    api::{
        ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams, Preconditions,
    },
    client::Body,
    config::{KubeConfigOptions, Kubeconfig},
};
use serde_json::{Value, json};
use std::{path::PathBuf, time::Duration};
use uuid::Uuid;

const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
/// An admission webhook that hangs holds a Job for up to 30 seconds. Access that needs no Job does not wait for that.
pub(crate) const OPTIONAL_JOB_TIME_MAX: Duration = Duration::from_secs(3);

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
        config.connect_timeout = Some(REQUEST_TIME_MAX);
        config.read_timeout = Some(REQUEST_TIME_MAX);
        // The connector tries again by itself, with what is true then.
        config.default_retry = false;
        Ok(config)
    }

    /// Returns the kubeconfig, with the chosen context as its current one.
    pub(crate) fn kubeconfig(&self) -> anyhow::Result<Kubeconfig> {
        let mut kubeconfig = self.kubeconfig.as_ref().map_or_else(Kubeconfig::read, Kubeconfig::read_from)?;
        kubeconfig.current_context = self.context.clone().or(kubeconfig.current_context);
        Ok(kubeconfig)
    }

    pub(crate) async fn connect(&self) -> anyhow::Result<Cluster> {
        Cluster::new(self.config().await?)
    }
}

#[derive(Clone)]
pub(crate) struct Cluster(pub(crate) Client);

/// What the API server has verified about a caller.
pub(crate) struct Identity {
    pub(crate) name: String,
    pub(crate) groups: Vec<String>,
}

/// Managed bindings of one kind, and the version from which a watch continues.
pub(crate) struct BindingList {
    pub(crate) bindings: Vec<Binding>,
    pub(crate) version: String,
}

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

    pub(crate) fn jobs(&self, namespace: &str) -> Api<Job> {
        Api::namespaced(self.0.clone(), namespace)
    }

    /// Returns the time by the API server's clock. That tells only seconds, so the local clock counts if it agrees.
    pub(crate) async fn now(&self) -> anyhow::Result<Timestamp> {
        let sent_at = Timestamp::now();
        let response = self.0.send(Request::get("/version").body(Body::empty())?).await?;
        let date = response.headers().get(header::DATE).context("the cluster does not tell its time")?;
        let told: charter_events::Timestamp = date.to_str()?.parse()?;
        let told = Timestamp::from_microsecond(told.as_micros())?;
        // The connection is used again only after its response was read.
        response.into_body().collect_bytes().await?;
        let now = Timestamp::now();
        let agrees = told <= now && sent_at <= later(told, SignedDuration::from_secs(1));
        Ok(if agrees { now } else { told })
    }

    pub(crate) async fn status(&self) -> anyhow::Result<Status> {
        let map = self.config_maps().get(STATUS_MAP).await.context("can't read the connector's status")?;
        Ok(Status::from_data(&map.data.unwrap_or_default())?)
    }

    /// Changes only the keys that `data` has.
    pub(crate) async fn change_status(&self, data: Value) -> kube::Result<()> {
        let patch = Patch::Merge(json!({"data": data}));
        self.config_maps().patch(STATUS_MAP, &PatchParams::default(), &patch).await.map(drop)
    }

    /// From now on, the connector makes no binding for these escalations, whatever Charter says.
    pub(crate) async fn mark_ended(&self, escalations: &[Uuid]) -> kube::Result<()> {
        self.change_status(status::ended_marks(escalations, Some("true"))).await
    }

    /// Returns the settings, with the namespaces that the connector has found by their labels.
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
        let mut settings =
            Settings::parse(text.as_bytes()).context("the settings in the cluster are wrong")?;
        if !settings.namespace_groups.is_empty() {
            settings.selected = self.status().await?.selected;
        }
        Ok(settings)
    }

    pub(crate) async fn own_identity(&self) -> anyhow::Result<Identity> {
        let reviews: Api<SelfSubjectReview> = Api::all(self.0.clone());
        let review = reviews.create(&PostParams::default(), &SelfSubjectReview::default()).await?;
        let user = review.status.and_then(|status| status.user_info).unwrap_or_default();
        let name = user.username.context("the cluster does not say who you are")?;
        Ok(Identity { name, groups: user.groups.unwrap_or_default() })
    }

    /// Returns the RoleBindings of all namespaces, and the ClusterRoleBindings.
    pub(crate) fn all_bindings(&self) -> [Api<DynamicObject>; 2] {
        [Api::all_with(self.0.clone(), &ApiResource::erase::<RoleBinding>(&())), self.bindings(None)]
    }

    pub(crate) async fn managed_bindings(&self) -> kube::Result<Vec<Binding>> {
        let mut all = Vec::new();
        for api in self.all_bindings() {
            all.extend(list_managed(&api).await?.bindings);
        }
        Ok(all)
    }

    /// Kubernetes lets the connector change finalizers and owners of a binding whose role it may not bind.
    pub(crate) async fn patch_binding(
        &self,
        binding: &Binding,
        member: &str,
        value: Value,
    ) -> kube::Result<()> {
        let patch = Patch::Merge(json!({"metadata": {"uid": binding.uid, member: value}}));
        let bindings = self.bindings(binding.place.namespace.as_deref());
        unless_gone(bindings.patch(&binding.place.name, &PatchParams::default(), &patch).await)
    }

    /// Returns whether this call has ended the binding. One that has changed since it was read may have been extended,
    /// so that is a conflict.
    pub(crate) async fn delete_binding(&self, binding: &Binding) -> kube::Result<bool> {
        if binding.has_finalizers {
            self.patch_binding(binding, "finalizers", Value::Null).await?;
        }
        let resource_version = Some(binding.version.clone()).filter(|_| !binding.has_finalizers);
        let exactly = Preconditions { uid: Some(binding.uid.clone()), resource_version };
        let bindings = self.bindings(binding.place.namespace.as_deref());
        match bindings.delete(&binding.place.name, &DeleteParams::background().preconditions(exactly)).await {
            Err(error) if has_code(&error, 404) => Ok(binding.is_deleted),
            deleted => deleted.map(|_| true),
        }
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

pub(crate) async fn list_managed(api: &Api<DynamicObject>) -> kube::Result<BindingList> {
    let list = api.list(&managed()).await?;
    let mut bindings = Vec::new();
    for object in list.items {
        // Both kinds have the same members.
        let members: RoleBinding = serde_json::from_value(object.data).map_err(kube::Error::SerdeError)?;
        bindings.push(Binding::new(object.metadata, members.role_ref, members.subjects));
    }
    Ok(BindingList { bindings, version: list.metadata.resource_version.unwrap_or_default() })
}

pub(crate) fn managed() -> ListParams {
    ListParams::default().labels(&format!("{MANAGED}=true"))
}

pub(crate) fn dry_run() -> PostParams {
    PostParams { dry_run: true, ..PostParams::default() }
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
