//! A role in a place, and what it is called in Charter and in the cluster.

use crate::names::{ROLES_NAMESPACE, binding_name, service_account};

/// What the Charter roles begin with that `register` creates.
const ROLE_PREFIX: &str = "kubernetes-";

/// The role that a binding refers to.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct BoundRole {
    /// `Role` or `ClusterRole`.
    pub(crate) kind: String,
    pub(crate) name: String,
}

/// A role that users can escalate to, in one place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) role: String,
    /// `ClusterRole` or `Role`.
    pub(crate) kind: &'static str,
    /// `None` for the whole cluster.
    pub(crate) namespace: Option<String>,
    /// The object in Charter.
    pub(crate) object: String,
    /// Whether a service account has the role, and users impersonate that.
    pub(crate) is_impersonated: bool,
}

impl Target {
    /// The name of the role as a segment of a permission key.
    fn segment(&self) -> String {
        self.role.replace([':', '.'], "_")
    }

    pub(crate) fn permission(&self) -> String {
        format!("kubernetes.role.{}", self.segment())
    }

    /// The role that `register` creates for the permission.
    pub(crate) fn charter_role(&self) -> String {
        format!("{ROLE_PREFIX}{}", self.segment())
    }

    /// `cluster` or `ns/NAME`.
    pub(crate) fn scope(&self) -> String {
        scope_text(self.namespace.as_deref())
    }

    /// The service account that holds a cluster-wide role, and the Role that allows to impersonate it.
    pub(crate) fn account(&self) -> String {
        self.role.replace([':', '.', '_'], "-")
    }

    /// The value of `--as` with which a cluster-wide role is used.
    pub(crate) fn impersonated(&self) -> Option<String> {
        self.is_impersonated.then(|| service_account(ROLES_NAMESPACE, &self.account()))
    }

    /// `None` for a ClusterRoleBinding.
    pub(crate) fn binding_namespace(&self) -> Option<&str> {
        if self.is_impersonated { Some(ROLES_NAMESPACE) } else { self.namespace.as_deref() }
    }

    pub(crate) fn bound_role(&self) -> BoundRole {
        if self.is_impersonated {
            BoundRole { kind: "Role".to_owned(), name: self.account() }
        } else {
            BoundRole { kind: self.kind.to_owned(), name: self.role.clone() }
        }
    }

    /// `KIND/NAME` of a user's binding.
    pub(crate) fn resource(&self, user: &str) -> String {
        let kind = if self.binding_namespace().is_some() { "RoleBinding" } else { "ClusterRoleBinding" };
        format!("{kind}/{}", self.binding_name(user))
    }

    /// One user has one binding for a target, so an extension leaves no gap.
    pub(crate) fn binding_name(&self, user: &str) -> String {
        binding_name(user, &[&self.scope(), &self.role])
    }
}

pub(crate) fn scope_text(namespace: Option<&str>) -> String {
    namespace.map_or_else(|| "cluster".to_owned(), |name| format!("ns/{name}"))
}
