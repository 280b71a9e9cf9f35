//! A direct escalation: a user creates their own binding, without Charter and the connector.
//!
//! Each has a *record*, which its user can't change or delete, and admission refuses a binding without one. Admission
//! can't look other objects up, but it can ask RBAC about a service account. So a record is a RoleBinding to a role
//! that allows nothing, and the names of its subjects spell out its user, its role, and its place and end.

use crate::{
    cluster::{Cluster, Identity, dry_run},
    names::{DIRECT, RECORD_ROLE, RECORDS_NAMESPACE},
    objects::{Place, Record, annotation, created_at, later, managed_metadata, new_binding},
    settings::{BoundRole, Seconds, Settings, Target},
};
use anyhow::Context;
use k8s_openapi::{
    api::rbac::v1::RoleBinding, apimachinery::pkg::apis::meta::v1::OwnerReference, jiff::Timestamp,
};
use kube::{
    Api,
    api::{DynamicObject, ObjectMeta},
};
use serde_json::{Value, json};
use uuid::Uuid;

/// The label of a record: `open` until its end is reported, and then `closed`.
pub(crate) const RECORD: &str = "charter/record";
/// Only the connector may write annotations with this prefix.
pub(crate) const ANNOUNCED: &str = "connector.charter/announced";
pub(crate) const ENDED_AT: &str = "connector.charter/ended-at";
/// A connector has found the binding after its end.
pub(crate) const OUTLASTED: &str = "connector.charter/outlasted";
const CLAMPED: &str = "charter/clamped";
/// The name of a service account has at most 253 characters.
const FACT_BYTES_MAX: usize = 100;
/// Admission limits the length of an annotation.
const GROUPS_BYTES_MAX: usize = 1_900;

fn groups_text(groups: &[String]) -> String {
    let text = groups.join(",");
    if text.len() <= GROUPS_BYTES_MAX {
        return text;
    }
    format!("the first of {} groups: {text:.GROUPS_BYTES_MAX$}…", groups.len())
}

pub(crate) fn records(cluster: &Cluster) -> Api<RoleBinding> {
    Api::namespaced(cluster.0.clone(), RECORDS_NAMESPACE)
}

/// One that is about to begin. Its record, its Job and its binding have one name.
pub(crate) struct DirectEscalation {
    pub(crate) place: Place,
    pub(crate) record: Record,
    role: BoundRole,
    is_clamped: bool,
}

impl DirectEscalation {
    /// `now` is the cluster's time, by which admission judges the end.
    pub(crate) fn new(
        settings: &Settings,
        target: &Target,
        user: &Identity,
        reason: &str,
        now: Timestamp,
        requested: Seconds,
    ) -> Self {
        let length = requested.min(settings.direct_maximum());
        let began_at = Timestamp::from_second(now.as_second()).unwrap_or(now);
        let record = Record {
            escalation: None,
            requester: user.name.clone(),
            groups: groups_text(&user.groups),
            role: target.role.clone(),
            scope: target.scope(),
            reason: reason.to_owned(),
            began_at,
            expires_at: later(began_at, length.duration()),
        };
        let name = format!("kube-escalate-direct-{:.20}", hex::encode(Uuid::new_v4()));
        let place = Place { namespace: target.namespace.clone(), name };
        Self { place, record, role: target.bound_role(), is_clamped: length < requested }
    }

    pub(crate) fn metadata(&self) -> ObjectMeta {
        let mut metadata = managed_metadata(&self.place, &self.record);
        metadata.labels.get_or_insert_default().insert(DIRECT.to_owned(), "true".to_owned());
        metadata
    }

    pub(crate) fn binding(&self, owners: Option<Vec<OwnerReference>>) -> serde_json::Result<DynamicObject> {
        new_binding(self.metadata(), owners, &self.role, &self.record.requester)
    }

    pub(crate) fn new_record(&self) -> serde_json::Result<RoleBinding> {
        let Record { requester, role, scope, expires_at, .. } = &self.record;
        let facts = [format!("{requester} user"), format!("{role} role"), format!("{scope} {expires_at}")];
        let subjects = facts.map(|fact| self.subject_for(&fact));
        let mut annotations = self.record.annotations();
        annotations.insert(CLAMPED, self.is_clamped.to_string());
        serde_json::from_value(json!({
            "metadata": {"name": self.place.name, "labels": {RECORD: "open"}, "annotations": annotations},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": RECORD_ROLE},
            "subjects": subjects,
        }))
    }

    /// Long names of users, such as those of EKS, differ at their end.
    fn subject_for(&self, fact: &str) -> Value {
        let (_, end) = fact.as_bytes().split_at(fact.len().saturating_sub(FACT_BYTES_MAX));
        let name = format!("{}.{}", self.place.name, hex::encode(end));
        json!({"kind": "ServiceAccount", "namespace": RECORDS_NAMESPACE, "name": name})
    }

    /// Tries it without storing anything: a record raises the alarm, even if its binding is refused.
    pub(crate) async fn rehearse(&self, cluster: &Cluster) -> anyhow::Result<()> {
        let bindings = cluster.bindings(self.place.namespace.as_deref());
        bindings.create(&dry_run(), &self.binding(None)?).await.context("the cluster refuses the binding")?;
        records(cluster)
            .create(&dry_run(), &self.new_record()?)
            .await
            .context("the cluster refuses the record")?;
        Ok(())
    }
}

/// A record, as the cluster has it.
pub(crate) struct StoredRecord {
    pub(crate) uid: String,
    /// Where its binding is, or was.
    pub(crate) place: Place,
    /// With the end that counts.
    pub(crate) record: Record,
    pub(crate) is_clamped: bool,
    pub(crate) is_announced: bool,
    pub(crate) has_outlasted: bool,
    pub(crate) ended_at: Option<Timestamp>,
}

impl StoredRecord {
    pub(crate) fn read(settings: &Settings, metadata: &ObjectMeta) -> Self {
        let requested = Record { escalation: None, began_at: created_at(metadata), ..Record::read(metadata) };
        let record = requested.with_maximum(settings.direct_maximum());
        let name = metadata.name.clone().unwrap_or_default();
        Self {
            uid: metadata.uid.clone().unwrap_or_default(),
            place: Place { namespace: record.namespace().map(str::to_owned), name },
            is_clamped: record != requested || annotation(metadata, CLAMPED).unwrap_or(false),
            is_announced: annotation(metadata, ANNOUNCED).unwrap_or(false),
            has_outlasted: annotation(metadata, OUTLASTED).unwrap_or(false),
            ended_at: annotation(metadata, ENDED_AT),
            record,
        }
    }
}
