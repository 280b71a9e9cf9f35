//! Escalations in Kubernetes. The connector mirrors each live escalation as a Job that never starts a pod, and a
//! RoleBinding that the Job owns: Kubernetes itself ends the access, whatever happens to Charter or the connector.
//!
//! A client of Charter's API and of the cluster's. Must not contain permission rules: Charter's evaluator confirms
//! every binding but those of direct escalations, which RBAC and admission bound.

mod charter;
mod cluster;
pub mod command;
mod connector;
mod direct;
mod install;
mod names;
mod objects;
pub mod plugin;
mod program;
mod settings;
mod status;
mod webhook;
