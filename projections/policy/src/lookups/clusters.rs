//! Queries for Kubernetes clusters. A *place* is `cluster:NAME` or `namespace:CLUSTER/NAME`.

use crate::{Escalation, Policy};
use charter_events::{NameTag, ObjectId, ObjectReference, Scope, UserId};
use uuid::Uuid;

const CATALOG: &str = "kubernetes";
const CLUSTER: &str = "cluster";
const NAMESPACE: &str = "namespace";

impl Policy {
    /// Whether an object is a Kubernetes cluster.
    pub fn is_cluster(&self, object: ObjectId) -> bool {
        self.has_kubernetes_type(object, CLUSTER)
    }

    /// Whether an object is a namespace of a Kubernetes cluster.
    pub fn is_cluster_namespace(&self, object: ObjectId) -> bool {
        self.has_kubernetes_type(object, NAMESPACE)
    }

    /// Whether a connector has registered the type of clusters.
    #[doc(hidden)]
    pub fn knows_clusters(&self) -> bool {
        self.object_type(CLUSTER).is_some_and(|known| known.namespace.as_str() == CATALOG)
    }

    pub(crate) fn is_in_cluster(&self, scope: Scope) -> bool {
        matches!(scope, Scope::Object(object) if self.is_cluster(object) || self.is_cluster_namespace(object))
    }

    /// Another catalog may have a type of the same name.
    fn has_kubernetes_type(&self, object: ObjectId, name: &str) -> bool {
        self.type_of_object(object).is_some_and(|own| own.as_str() == name)
            && self.object_type(name).is_some_and(|known| known.namespace.as_str() == CATALOG)
    }

    /// Returns the object of a place.
    pub fn object_of_place(&self, place: &str) -> Option<ObjectId> {
        let ObjectReference { object_type, name } = ObjectReference::parse(place)?;
        self.object_by_external_id(object_type, name)
            .filter(|object| self.is_in_cluster(Scope::Object(*object)))
    }

    /// Returns the cluster of a place that is a namespace, which need not have an object.
    pub fn cluster_around(&self, place: &str) -> Option<ObjectId> {
        let name = place.strip_prefix(NAMESPACE)?.strip_prefix(':')?;
        let (cluster, _) = name.split_once('/')?;
        self.object_by_external_id(CLUSTER, cluster).filter(|object| self.is_cluster(*object))
    }

    /// Returns the namespaces of a cluster.
    pub fn namespaces_of_cluster(&self, cluster: ObjectId) -> impl Iterator<Item = ObjectId> {
        let all = self.objects_of_type(NAMESPACE, None).map(|object| object.id);
        all.filter(move |object| {
            self.cluster_around(&self.scope_name(Scope::Object(*object))) == Some(cluster)
        })
    }

    /// Returns where a caller needs the permission to report on an escalation: its object, or the cluster of a deleted
    /// namespace. `None` if it is in no cluster.
    pub fn reporting_object(&self, escalation: &Escalation) -> Option<ObjectId> {
        match escalation.request.scope {
            _ if !escalation.is_in_cluster => None,
            Scope::Object(object) if self.object(object).is_some() => Some(object),
            _ => self.cluster_around(&escalation.scope_name),
        }
    }

    /// Returns the direct escalations whose record has a uid, in any cluster.
    pub fn direct_escalations(&self, record: Uuid) -> impl Iterator<Item = &Escalation> {
        self.escalations.by_record.of(record).filter_map(|id| self.escalation(id.into()))
    }

    /// Returns the tag of the name that a user has linked in a cluster.
    pub fn cluster_link(&self, cluster: ObjectId, user: UserId) -> Option<NameTag> {
        self.escalations.cluster_links.get(&cluster)?.get(&user).copied()
    }
}
