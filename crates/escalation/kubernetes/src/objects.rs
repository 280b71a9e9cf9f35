//! The Job and the binding of an escalation: how they are written, and what is read from them. It is pure.

use crate::{
    names::{self, FINALIZER, MANAGED},
    settings::scope_text,
};
use k8s_openapi::{
    api::{
        batch::v1::Job,
        rbac::v1::{RoleRef, Subject},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
    jiff::Timestamp,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use uuid::Uuid;

/// The role that a binding refers to.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct BoundRole {
    /// `Role` or `ClusterRole`.
    pub(crate) kind: String,
    pub(crate) name: String,
}

/// What the annotations say about an escalation.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Record {
    /// `None` for a binding of kube-escalate.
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
    fn read(metadata: &ObjectMeta) -> Self {
        let text = |name| annotation(metadata, name).unwrap_or_default();
        Self {
            escalation: annotation(metadata, names::ESCALATION),
            requester: text(names::REQUESTER),
            groups: text(names::GROUPS),
            role: text(names::ROLE),
            scope: text(names::SCOPE),
            reason: text(names::REASON),
            began_at: annotation(metadata, names::BEGAN_AT).unwrap_or_default(),
            // Then the ceiling ends it.
            expires_at: annotation(metadata, names::EXPIRES_AT).unwrap_or(Timestamp::MAX),
        }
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

fn annotation<T: std::str::FromStr>(metadata: &ObjectMeta, name: &str) -> Option<T> {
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
}

impl Binding {
    pub(crate) fn new(metadata: ObjectMeta, role: RoleRef, subjects: Option<Vec<Subject>>) -> Self {
        let user = match subjects.as_deref() {
            Some([only]) if only.kind == "User" => Some(only.name.clone()),
            _ => None,
        };
        let mut record = Record::read(&metadata);
        if record.escalation.is_none() {
            // The requester wrote the annotations of such a binding themselves.
            record.requester = user.clone().unwrap_or(record.requester);
            record.role.clone_from(&role.name);
            record.scope = scope_text(metadata.namespace.as_deref());
            record.began_at = metadata.creation_timestamp.as_ref().map(|time| time.0).unwrap_or_default();
        }
        Self {
            place: Place::of(&metadata),
            uid: metadata.uid.unwrap_or_default(),
            record,
            role: BoundRole { kind: role.kind, name: role.name },
            user,
            owners: metadata.owner_references.into_iter().flatten().map(|owner| owner.uid).collect(),
            has_finalizers: metadata.finalizers.is_some_and(|all| !all.is_empty()),
            is_deleted: metadata.deletion_timestamp.is_some(),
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
    pub(crate) started_at: Option<Timestamp>,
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
        let state = match (
            has_ended || is_reported || !counts || metadata.deletion_timestamp.is_some(),
            status.start_time,
        ) {
            (true, _) => TimerState::Ended,
            (false, Some(_)) => TimerState::Running,
            (false, None) => TimerState::Waiting,
        };
        Self {
            place: Place::of(&metadata),
            record: Record::read(&metadata),
            started_at: annotation(&metadata, names::TIMER_STARTED_AT),
            uid: metadata.uid.unwrap_or_default(),
            state,
            deadline: spec.active_deadline_seconds.unwrap_or(i64::MAX),
            is_reported,
        }
    }
}

fn metadata(place: &Place, record: &Record, member: &str, value: Value) -> Value {
    json!({
        "namespace": place.namespace, "name": place.name, "labels": {MANAGED: "true"},
        "annotations": record.annotations(), member: value,
    })
}

/// The finalizer is on the Job, so that the record survives an absent connector, and the access does not.
pub(crate) fn new_job(place: &Place, record: &Record, deadline: i64) -> serde_json::Result<Job> {
    // Pod Security warns about a template that is not restricted, although it is never used.
    let container = json!({"name": "none", "image": "none", "securityContext": restricted()});
    serde_json::from_value(json!({
        "metadata": metadata(place, record, "finalizers", json!([FINALIZER])),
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

pub(crate) fn owned_by(timer: &Timer) -> Value {
    json!([{"apiVersion": "batch/v1", "kind": "Job", "name": timer.place.name, "uid": timer.uid}])
}

pub(crate) fn new_binding(timer: &Timer, record: &Record, role: &BoundRole) -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
        "metadata": metadata(&timer.place, record, "ownerReferences", owned_by(timer)),
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": role.kind, "name": role.name},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": record.requester}],
    })
}
