//! The Job and the binding of an escalation: how they are written, and what is read from them. It is pure.

use crate::{
    names::{self, FINALIZER, MANAGED},
    settings::{BoundRole, Seconds, Settings, scope_text},
};
use k8s_openapi::{
    api::{
        batch::v1::Job,
        rbac::v1::{RoleRef, Subject},
    },
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference},
    jiff::{SignedDuration, Timestamp},
};
use kube::api::DynamicObject;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use uuid::Uuid;

/// What the annotations say about an escalation.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Record {
    /// `None` for a direct escalation, and for a binding of kube-escalate.
    pub(crate) escalation: Option<Uuid>,
    pub(crate) requester: String,
    pub(crate) groups: String,
    pub(crate) role: String,
    /// `cluster` or `ns/NAME`.
    pub(crate) scope: String,
    pub(crate) reason: String,
    pub(crate) began_at: Timestamp,
    pub(crate) expires_at: Timestamp,
}

impl Record {
    pub(crate) fn read(metadata: &ObjectMeta) -> Self {
        let text = |name| annotation(metadata, name).unwrap_or_default();
        Self {
            escalation: annotation(metadata, names::ESCALATION),
            requester: text(names::REQUESTER),
            groups: text(names::GROUPS),
            role: text(names::ROLE),
            scope: text(names::SCOPE),
            reason: text(names::REASON),
            began_at: annotation(metadata, names::BEGAN_AT).unwrap_or_default(),
            // Then the maximum ends it.
            expires_at: annotation(metadata, names::EXPIRES_AT).unwrap_or(Timestamp::MAX),
        }
    }

    pub(crate) fn with_maximum(&self, maximum: Seconds) -> Self {
        Self { expires_at: self.expires_at.min(later(self.began_at, maximum.duration())), ..self.clone() }
    }

    /// `None` for the whole cluster.
    pub(crate) fn namespace(&self) -> Option<&str> {
        self.scope.strip_prefix("ns/")
    }

    pub(crate) fn annotations(&self) -> BTreeMap<&'static str, String> {
        let always = [
            (names::REQUESTER, self.requester.clone()),
            (names::GROUPS, self.groups.clone()),
            (names::ROLE, self.role.clone()),
            (names::SCOPE, self.scope.clone()),
            (names::REASON, self.reason.clone()),
            (names::BEGAN_AT, self.began_at.to_string()),
            (names::EXPIRES_AT, self.expires_at.to_string()),
        ];
        always.into_iter().chain(self.escalation.map(|id| (names::ESCALATION, id.to_string()))).collect()
    }
}

pub(crate) fn later(time: Timestamp, length: SignedDuration) -> Timestamp {
    time.saturating_add(length).unwrap_or(time)
}

pub(crate) fn created_at(metadata: &ObjectMeta) -> Timestamp {
    metadata.creation_timestamp.as_ref().map(|time| time.0).unwrap_or_default()
}

/// Returns how far the cluster's clock was ahead of Charter's when the connector created an object.
fn cluster_ahead_by(metadata: &ObjectMeta) -> Option<SignedDuration> {
    Some(created_at(metadata).duration_since(annotation(metadata, names::CREATED_AT)?))
}

pub(crate) fn is_direct(metadata: &ObjectMeta) -> bool {
    metadata.labels.as_ref().is_some_and(|labels| labels.contains_key(names::DIRECT))
}

pub(crate) fn annotation<T: std::str::FromStr>(metadata: &ObjectMeta, name: &str) -> Option<T> {
    metadata.annotations.as_ref()?.get(name)?.parse().ok()
}

/// Where a Job or a binding is. A ClusterRoleBinding has no namespace.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place {
    pub(crate) namespace: Option<String>,
    pub(crate) name: String,
}

impl Place {
    fn of(metadata: &ObjectMeta) -> Self {
        Self { namespace: metadata.namespace.clone(), name: metadata.name.clone().unwrap_or_default() }
    }

    pub(crate) const fn binding_kind(&self) -> &'static str {
        if self.namespace.is_some() { "RoleBinding" } else { "ClusterRoleBinding" }
    }
}

/// A managed RoleBinding or ClusterRoleBinding.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Binding {
    pub(crate) place: Place,
    pub(crate) uid: String,
    pub(crate) record: Record,
    /// The kind and the name of its role.
    pub(crate) role: BoundRole,
    /// Its only subject, if that is a user.
    pub(crate) user: Option<String>,
    pub(crate) owners: Vec<String>,
    /// A finalizer keeps a deleted binding in force.
    pub(crate) has_finalizers: bool,
    pub(crate) is_deleted: bool,
    pub(crate) is_direct: bool,
    pub(crate) version: String,
    pub(crate) cluster_ahead_by: Option<SignedDuration>,
}

impl Binding {
    pub(crate) fn new(metadata: ObjectMeta, role: RoleRef, subjects: Option<Vec<Subject>>) -> Self {
        let user = match subjects.as_deref() {
            Some([only]) if only.kind == "User" => Some(only.name.clone()),
            _ => None,
        };
        let mut record = Record::read(&metadata);
        if record.escalation.is_none() || is_direct(&metadata) {
            // The requester wrote the annotations of such a binding themselves.
            record.escalation = None;
            record.requester = user.clone().unwrap_or(record.requester);
            record.role.clone_from(&role.name);
            record.scope = scope_text(metadata.namespace.as_deref());
            record.began_at = created_at(&metadata);
        }
        Self {
            place: Place::of(&metadata),
            is_direct: is_direct(&metadata),
            cluster_ahead_by: cluster_ahead_by(&metadata),
            version: metadata.resource_version.unwrap_or_default(),
            uid: metadata.uid.unwrap_or_default(),
            record,
            role: BoundRole { kind: role.kind, name: role.name },
            user,
            owners: metadata.owner_references.into_iter().flatten().map(|owner| owner.uid).collect(),
            has_finalizers: metadata.finalizers.is_some_and(|all| !all.is_empty()),
            is_deleted: metadata.deletion_timestamp.is_some(),
        }
    }

    /// Returns its record with the end that counts. Charter's escalations have been shortened already.
    pub(crate) fn effective_record(&self, settings: &Settings) -> Record {
        match self.record.escalation {
            Some(_) => self.record.clone(),
            None if self.is_direct => self.record.with_maximum(settings.direct_maximum()),
            None => self.record.with_maximum(settings.max_duration),
        }
    }

    /// Returns its end by the cluster's clock. If a stored binding lacks the clock's offset, only its Job knows that.
    pub(crate) fn ends_at(&self, settings: &Settings) -> Option<Timestamp> {
        let end = self.effective_record(settings).expires_at;
        match self.record.escalation.and(self.cluster_ahead_by) {
            Some(ahead_by) => Some(later(end, ahead_by)),
            None if self.record.escalation.is_some() && !self.owners.is_empty() => None,
            None => Some(end),
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum TimerState {
    /// The cluster's Job controller has not begun to count.
    #[default]
    Waiting,
    Running,
    /// Its deadline has passed, or it was deleted or changed so that it does not count.
    Ended,
}

/// A managed Job. It starts no pod, so it only waits for its deadline.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Timer {
    pub(crate) place: Place,
    pub(crate) uid: String,
    pub(crate) record: Record,
    pub(crate) state: TimerState,
    /// By Charter's clock, it started no later than this.
    pub(crate) started_at: Option<Timestamp>,
    /// Its start by Charter's clock, to within a second. While it waits, that is its creation.
    pub(crate) counts_from: Option<Timestamp>,
    /// Its deadline by the cluster's clock, once it runs.
    pub(crate) ends_at: Option<Timestamp>,
    /// In seconds from its start.
    pub(crate) deadline: i64,
    /// Its finalizer is removed once its end is reported.
    pub(crate) is_reported: bool,
}

impl From<Job> for Timer {
    fn from(job: Job) -> Self {
        let metadata = job.metadata;
        let spec = job.spec.unwrap_or_default();
        let status = job.status.unwrap_or_default();
        let is_reported = !metadata.finalizers.iter().flatten().any(|name| name == FINALIZER);
        let has_ended = status.conditions.iter().flatten().any(|condition| condition.status == "True");
        let counts = spec.suspend != Some(true) && spec.ttl_seconds_after_finished == Some(0);
        let start = status.start_time.map(|time| time.0);
        let state = match start {
            _ if has_ended || is_reported || !counts || metadata.deletion_timestamp.is_some() => {
                TimerState::Ended
            }
            Some(_) => TimerState::Running,
            None => TimerState::Waiting,
        };
        let deadline = spec.active_deadline_seconds.unwrap_or(i64::MAX);
        let by_charter = |ahead_by: SignedDuration| later(start.unwrap_or(created_at(&metadata)), -ahead_by);
        Self {
            place: Place::of(&metadata),
            record: Record::read(&metadata),
            started_at: annotation(&metadata, names::TIMER_STARTED_AT),
            counts_from: cluster_ahead_by(&metadata).map(by_charter),
            ends_at: start.map(|start| later(start, SignedDuration::from_secs(deadline))),
            uid: metadata.uid.unwrap_or_default(),
            state,
            deadline,
            is_reported,
        }
    }
}

/// What a Job and its binding have in common.
pub(crate) fn managed_metadata(place: &Place, record: &Record) -> ObjectMeta {
    let annotations = record.annotations().into_iter().map(|(name, value)| (name.to_owned(), value));
    ObjectMeta {
        namespace: place.namespace.clone(),
        name: Some(place.name.clone()),
        labels: Some([(MANAGED.to_owned(), "true".to_owned())].into()),
        annotations: Some(annotations.collect()),
        ..ObjectMeta::default()
    }
}

pub(crate) fn new_job(metadata: ObjectMeta, deadline: i64, image: &str) -> serde_json::Result<Job> {
    // Pod Security warns about a template that is not restricted, although it is never used.
    let container = json!({"name": "none", "image": image, "securityContext": restricted()});
    serde_json::from_value(json!({
        "metadata": metadata,
        "spec": {
            "parallelism": 0, "activeDeadlineSeconds": deadline, "ttlSecondsAfterFinished": 0,
            // A Job does not end while it has a pod, and adopts every pod that it selects. The admission policy refuses
            // pods with this label.
            "manualSelector": true, "selector": {"matchLabels": {MANAGED: "true"}},
            "template": {
                "metadata": {"labels": {MANAGED: "true"}},
                "spec": {"restartPolicy": "Never", "containers": [container]},
            },
        },
    }))
}

/// The security context of a container that Pod Security's level `restricted` accepts.
pub(crate) fn restricted() -> Value {
    json!({
        "runAsNonRoot": true, "runAsUser": 65_532, "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
        "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"},
    })
}

pub(crate) fn owned_by(timer: &Timer) -> Vec<OwnerReference> {
    vec![OwnerReference {
        api_version: "batch/v1".to_owned(),
        kind: "Job".to_owned(),
        name: timer.place.name.clone(),
        uid: timer.uid.clone(),
        // Otherwise the cluster can finish with the Job first. It then takes one that our finalizer keeps for a live
        // owner, and leaves the binding. The Job of a direct escalation has no finalizer.
        block_owner_deletion: (!timer.is_reported).then_some(true),
        ..OwnerReference::default()
    }]
}

pub(crate) fn new_binding(
    mut metadata: ObjectMeta,
    owners: Option<Vec<OwnerReference>>,
    role: &BoundRole,
    user: &str,
) -> serde_json::Result<DynamicObject> {
    metadata.owner_references = owners;
    serde_json::from_value(json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": Place::of(&metadata).binding_kind(),
        "metadata": metadata,
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": role.kind, "name": role.name},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user}],
    }))
}
