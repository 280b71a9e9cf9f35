//! The check after installing. Each part can be in place while no user can escalate, and that would only show in an
//! emergency.

use crate::{
    charter::{Charter, CharterError},
    cluster::{Cluster, unless_gone},
    connector::{ROUND_EVERY, gives},
    names::{CONNECTOR, NAMESPACE, service_account},
    objects::{BoundRole, Place, Record, Timer, new_binding, new_job},
    program::{describe, print},
    settings::{Settings, Target},
    status::Status,
};
use anyhow::{Context, bail, ensure};
use charter_api_types::{Eligibility, List, UserRef, UserStatus};
use k8s_openapi::api::{
    admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding},
    batch::v1::Job,
};
use kube::{
    Api, Config,
    api::{DeleteParams, ObjectMeta, PostParams},
};
use std::time::Duration;

pub(crate) async fn check(charter: &Charter, mut config: Config) -> anyhow::Result<()> {
    let cluster = Cluster::new(config.clone())?;
    let settings = cluster.settings().await?;
    config.auth_info.impersonate = Some(service_account(NAMESPACE, CONNECTOR));
    let as_connector = Cluster::new(config)?;
    let mut problems = 0;
    let mut report = |what: &str, result: anyhow::Result<String>| match result {
        Ok(text) => print(&format!("ok       {what}: {text}")),
        Err(error) => {
            problems += 1;
            print(&format!("problem  {what}: {}", describe(&error)))
        }
    };
    report("connector", connector(&cluster).await)?;
    report("admission policies", policies(&cluster).await)?;
    report("timers", timers(&cluster).await)?;
    let eligibilities: Vec<Eligibility> = charter.list("/eligibilities").await?;
    let mut usable = 0;
    for target in settings.targets() {
        let checked = async {
            can_be_bound(&cluster, &as_connector, &target).await?;
            eligible(charter, &settings, &target, &eligibilities).await
        };
        let checked = checked.await;
        usable += usize::from(checked.is_ok());
        report(&format!("{} in {}", target.role, target.scope()), checked)?;
    }
    ensure!(usable > 0, "no user can escalate in this cluster");
    ensure!(problems == 0, "the installation is not complete");
    print(
        "Users can escalate. `kubectl escalate targets` shows each of them whether the cluster knows their name.",
    )
}

async fn connector(cluster: &Cluster) -> anyhow::Result<String> {
    let first = Status::read(cluster).await?.report;
    let deadline = tokio::time::Instant::now() + ROUND_EVERY * 3;
    while tokio::time::Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let status = Status::read(cluster).await?;
        match status.charter_error {
            _ if status.report == first => {}
            Some(error) => bail!("it runs, but {error}"),
            None => return Ok("it runs, and reaches Charter".to_owned()),
        }
    }
    bail!("it does not run, so no user can escalate: start `charter-kubernetes run`")
}

/// Lets a Job run out, as that of an escalation would. It is not managed, so the connector leaves it alone.
async fn timers(cluster: &Cluster) -> anyhow::Result<String> {
    let jobs: Api<Job> = Api::namespaced(cluster.0.clone(), NAMESPACE);
    // A Job without labels gets those of its template, and would be a managed one.
    let labels = Some([("app.kubernetes.io/name".to_owned(), CONNECTOR.to_owned())].into());
    let metadata = ObjectMeta { generate_name: Some("check-".to_owned()), labels, ..ObjectMeta::default() };
    let job = Job { metadata, ..new_job(&Place::default(), &Record::default(), 1)? };
    let name = jobs.create(&PostParams::default(), &job).await?.metadata.name.unwrap_or_default();
    let deadline = tokio::time::Instant::now() + ROUND_EVERY * 3;
    while tokio::time::Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(200)).await;
        if jobs.get_opt(&name).await?.is_none() {
            return Ok("the cluster deletes a Job at its deadline".to_owned());
        }
    }
    unless_gone(jobs.delete(&name, &DeleteParams::background()).await)?;
    bail!(
        "the cluster did not delete a Job at its deadline, so no user can escalate: is its controller manager running?"
    )
}

async fn policies(cluster: &Cluster) -> anyhow::Result<String> {
    for name in ["charter-kubernetes-limits", "charter-kubernetes-protection"] {
        Api::<ValidatingAdmissionPolicy>::all(cluster.0.clone()).get(name).await?;
        Api::<ValidatingAdmissionPolicyBinding>::all(cluster.0.clone()).get(name).await?;
    }
    Ok("both are installed".to_owned())
}

/// Tries what the connector would do, in its name and without storing it: RBAC, quotas and policies all have a say.
async fn can_be_bound(cluster: &Cluster, as_connector: &Cluster, target: &Target) -> anyhow::Result<()> {
    ensure!(cluster.role(target).await?.is_some(), "the cluster has no {} of this name", target.kind);
    let (namespace, kind, role) = target.bound_role();
    let place = Place { namespace: Some(namespace.to_owned()), name: target.binding_name("check") };
    let record = Record { requester: "check".to_owned(), ..Record::default() };
    let dry_run = PostParams { dry_run: true, ..PostParams::default() };
    let jobs: Api<Job> = Api::namespaced(as_connector.0.clone(), namespace);
    let job =
        jobs.create(&dry_run, &new_job(&place, &record, 60)?).await.context("the cluster refuses the Job")?;
    let role = BoundRole { kind: kind.to_owned(), name: role };
    let binding = serde_json::from_value(new_binding(&Timer::from(job), &record, &role))?;
    let created = as_connector.bindings(Some(namespace)).create(&dry_run, &binding).await;
    created.map(drop).context("the cluster refuses the binding")
}

async fn eligible(
    charter: &Charter,
    settings: &Settings,
    target: &Target,
    eligibilities: &[Eligibility],
) -> anyhow::Result<String> {
    let connector = charter.user(&settings.own_name()).await.context("run `charter-kubernetes register`")?;
    let sees = [
        ("core.escalation.read".to_owned(), target.object.clone()),
        (target.permission(), target.object.clone()),
    ];
    let decisions =
        charter.check(&connector, sees.into_iter()).await.context("run `charter-kubernetes register`")?;
    ensure!(
        decisions.first().is_some_and(|decision| decision.allowed),
        "the connector may not read escalations there"
    );
    let mut subjects = Vec::new();
    for eligibility in eligibilities.iter().filter(|eligibility| eligibility.scope == target.object) {
        let role = charter.role(&eligibility.role).await?;
        if gives(&role.permissions.iter().map(ToString::to_string).collect::<Vec<_>>(), target) {
            subjects.extend(usable_subject(charter, settings, eligibility).await?);
        }
    }
    ensure!(
        !subjects.is_empty(),
        "no user with a name in the cluster is eligible: run `charter eligibility give group:NAME --role {} --on {}`",
        target.charter_role(),
        target.object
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
