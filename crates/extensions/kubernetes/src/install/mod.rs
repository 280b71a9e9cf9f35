//! Installing: what the cluster needs, what Charter needs, and the check that users can escalate.

mod check;
mod end_all;
mod kubeconfig;
mod manifests;
mod register;

pub(crate) use check::check;
pub(crate) use end_all::end_all;
pub(crate) use kubeconfig::kubeconfig;
pub(crate) use manifests::manifests;
pub(crate) use register::register;
