//! The check after installing. Each part can be in place while no user can escalate, and that would only show in an
//! emergency.

use super::manifests::policy_names;
use crate::{
    charter::{Charter, CharterError},
    cluster::{Cluster, Identity, dry_run, unless_gone},
    connector::{ROUND_EVERY, gives},
    direct::DirectEscalation,
    names::{CONNECTOR, FINALIZER, NAMESPACE, service_account},
    objects::{Place, Record, Timer, managed_metadata, new_binding, new_job, owned_by},
    program::{describe, print},
    settings::{Settings, Target},
};
use anyhow::{Context, bail, ensure};
use charter_api_types::{Eligibility, List, UserRef, UserStatus};
use charter_events::{CorePermission, suggested_command};
use k8s_openapi::api::{
    admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding},
    batch::v1::Job,
    coordination::v1::Lease,
};
use kube::{
    Api, Config,
    api::{DeleteParams, ObjectMeta, PostParams},
};
use std::time::Duration;

pub(crate) async fn check(config: Config) -> anyhow::Result<()> {
    let cluster = Cluster::new(config.clone())?;
    let settings = cluster.settings().await?;
    let charter = &Charter::from_environment()?;
    let connector_identity = Identity { name: service_account(NAMESPACE, CONNECTOR), groups: Vec::new() };
    let as_connector = acting_as(&config, &connector_identity)?;
    let mut problems = 0;
    let mut report = |what: &str, result: anyhow::Result<String>| match result {
        Ok(text) => print(&format!("ok       {what}: {text}")),
        Err(error) => {
            problems += 1;
            print(&format!("problem  {what}: {}", describe(&error)))
        }
    };
    report("connector", connector(&cluster, &settings).await)?;
    report("admission policies", policies(&cluster, &settings).await)?;
    report("timers", timers(&cluster, &settings).await)?;
    let eligibilities: Vec<Eligibility> =
        if settings.standalone { Vec::new() } else { charter.list("/eligibilities").await? };
    let mut usable = 0;
    for target in settings.targets() {
        let checked = async {
            can_be_bound(&cluster, &as_connector, &settings, &target).await?;
            eligible(charter, &settings, &target, &eligibilities).await
        };
        let checked = checked.await;
        usable += usize::from(checked.is_ok());
        report(&format!("{} in {}", target.role, target.scope()), checked)?;
    }
    for target in settings.direct_targets() {
        let checked = can_be_bound_directly(&cluster, &config, &settings, &target).await;
        usable += usize::from(checked.is_ok());
        report(&format!("{} in {}, directly", target.role, target.scope()), checked)?;
    }
    ensure!(usable > 0, "no user can escalate in this cluster");
    ensure!(problems == 0, "the installation is not complete");
    print(
        "Users can escalate. `kubectl escalate targets` shows each of them whether the cluster knows their name.",
    )
}

async fn connector(cluster: &Cluster, settings: &Settings) -> anyhow::Result<String> {
    let state = wait_for_report(cluster, settings).await?;
    let lease = Api::<Lease>::namespaced(cluster.0.clone(), NAMESPACE).get_opt(CONNECTOR).await?;
    ensure!(
        lease.is_some(),
        "it has no Lease, so every connector leads: apply the current manifests or chart"
    );
    Ok(state)
}

async fn wait_for_report(cluster: &Cluster, settings: &Settings) -> anyhow::Result<String> {
    let first = cluster.status().await?.report;
    let deadline = tokio::time::Instant::now() + ROUND_EVERY * 3;
    while tokio::time::Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let status = cluster.status().await?;
        match status.charter_error {
            _ if status.report == first => {}
            Some(error) => bail!("it runs, but {error}"),
            None if !status.problems.is_empty() => bail!("it runs, but {}", status.problems.join("; ")),
            None if settings.standalone => return Ok("it runs".to_owned()),
            None => return Ok("it runs, and reaches Charter".to_owned()),
        }
    }
    bail!("it does not run: start `charter-kubernetes run`")
}

/// Lets a Job run out, as that of an escalation would. It is not managed, so the connector leaves it alone.
async fn timers(cluster: &Cluster, settings: &Settings) -> anyhow::Result<String> {
    let jobs: Api<Job> = Api::namespaced(cluster.0.clone(), NAMESPACE);
    // A Job without labels gets those of its template, and would be a managed one.
    let labels = Some([("app.kubernetes.io/name".to_owned(), CONNECTOR.to_owned())].into());
    let metadata = ObjectMeta { generate_name: Some("check-".to_owned()), labels, ..ObjectMeta::default() };
    let job = new_job(metadata, 1, settings.job_image())?;
    let name = jobs.create(&PostParams::default(), &job).await?.metadata.name.unwrap_or_default();
    let deadline = tokio::time::Instant::now() + ROUND_EVERY * 3;
    while tokio::time::Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(200)).await;
        if jobs.get_opt(&name).await?.is_none() {
            return Ok("the cluster deletes a Job at its deadline".to_owned());
        }
    }
    unless_gone(jobs.delete(&name, &DeleteParams::background()).await)?;
    bail!("the cluster did not delete a Job at its deadline: is its controller manager running?")
}

async fn policies(cluster: &Cluster, settings: &Settings) -> anyhow::Result<String> {
    for name in &policy_names(settings)? {
        Api::<ValidatingAdmissionPolicy>::all(cluster.0.clone()).get(name).await?;
        Api::<ValidatingAdmissionPolicyBinding>::all(cluster.0.clone()).get(name).await?;
    }
    Ok("all are installed".to_owned())
}

/// Tries what the connector would do, in its name and without storing it: RBAC, quotas and policies all have a say.
async fn can_be_bound(
    cluster: &Cluster,
    as_connector: &Cluster,
    settings: &Settings,
    target: &Target,
) -> anyhow::Result<()> {
    require_role(cluster, target).await?;
    let namespace = target.binding_namespace();
    let place = Place { namespace: namespace.map(str::to_owned), name: target.binding_name("check") };
    let metadata = managed_metadata(&place, &Record::default());
    let mut owners = None;
    if let Some(namespace) = namespace {
        let of_job = ObjectMeta { finalizers: Some(vec![FINALIZER.to_owned()]), ..metadata.clone() };
        let job = new_job(of_job, 60, settings.job_image())?;
        let created = as_connector.jobs(namespace).create(&dry_run(), &job).await;
        owners = Some(owned_by(&Timer::from(created.context("the cluster refuses the Job")?)));
    }
    let binding = new_binding(metadata, owners, &target.bound_role(), "check")?;
    let created = as_connector.bindings(namespace).create(&dry_run(), &binding).await;
    created.map(drop).context("the cluster refuses the binding")
}

/// Does the same for the plug-in, as the first of the users, or as a member of the groups.
async fn can_be_bound_directly(
    cluster: &Cluster,
    config: &Config,
    settings: &Settings,
    target: &Target,
) -> anyhow::Result<String> {
    require_role(cluster, target).await?;
    let direct = settings.direct.as_ref().context("direct escalation is off")?;
    let name = direct.users.first().map_or("check", String::as_str);
    let user = Identity { name: name.to_owned(), groups: direct.groups.clone() };
    let now = cluster.now().await?;
    let escalation = DirectEscalation::new(settings, target, &user, "check", now, settings.direct_maximum());
    escalation.rehearse(&acting_as(config, &user)?).await?;
    let groups = direct.groups.iter().map(|group| format!("group:{group}"));
    let subjects: Vec<String> = direct.users.iter().cloned().chain(groups).collect();
    Ok(format!("{} can escalate", subjects.join(", ")))
}

async fn require_role(cluster: &Cluster, target: &Target) -> anyhow::Result<()> {
    ensure!(cluster.role(target).await?.is_some(), "the cluster has no {} of this name", target.kind);
    Ok(())
}

fn acting_as(config: &Config, user: &Identity) -> anyhow::Result<Cluster> {
    let mut config = config.clone();
    config.auth_info.impersonate = Some(user.name.clone());
    config.auth_info.impersonate_groups = Some(user.groups.clone());
    Cluster::new(config)
}

async fn eligible(
    charter: &Charter,
    settings: &Settings,
    target: &Target,
    eligibilities: &[Eligibility],
) -> anyhow::Result<String> {
    let connector = charter.user(&settings.own_name()).await.context("run `charter-kubernetes register`")?;
    let sees = [
        (CorePermission::EscalationRead.as_str().to_owned(), target.object.clone()),
        (target.permission(), target.object.clone()),
    ];
    let decisions =
        charter.check(&connector, sees.into_iter()).await.context("run `charter-kubernetes register`")?;
    ensure!(
        decisions.first().is_some_and(|decision| decision.allowed),
        "the connector may not read escalations there"
    );
    let mut subjects = Vec::new();
    for eligibility in eligibilities.iter().filter(|eligibility| settings.reaches(&eligibility.scope, target))
    {
        let role = charter.role(&eligibility.role).await?;
        if gives(&role.permissions.iter().map(ToString::to_string).collect::<Vec<_>>(), target) {
            subjects.extend(usable_subject(charter, settings, eligibility).await?);
        }
    }
    ensure!(
        !subjects.is_empty(),
        "no user with a name in the cluster is eligible: run `{}`",
        suggested_command!(
            "charter request eligibility give group:NAME --role {} --on {} --approvers GROUP",
            target.charter_role(),
            target.object
        )
    );
    subjects.sort();
    subjects.dedup();
    Ok(format!("{} can escalate", subjects.join(", ")))
}

/// Returns the subject of an eligibility, if it is a user who can get a binding, or a group with one.
async fn usable_subject(
    charter: &Charter,
    settings: &Settings,
    eligibility: &Eligibility,
) -> Result<Option<String>, CharterError> {
    let (group, users) = match &eligibility.subject.group {
        Some(group) => {
            // The first page shows whether the names fit.
            let members: List<UserRef> = charter.get(&format!("/groups/{}/members", group.id)).await?;
            (Some(format!("group:{}", group.slug)), members.items)
        }
        None => (None, Vec::from_iter(eligibility.subject.user.clone())),
    };
    for user in users {
        let user = charter.user(&user.id.to_string()).await?;
        if let Some(name) = settings.cluster_user(&user).filter(|_| user.status == UserStatus::Active) {
            return Ok(Some(group.unwrap_or(name)));
        }
    }
    Ok(None)
}
