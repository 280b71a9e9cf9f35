//! Cerbos over HTTP. It stores no grants, so each request carries the data of its question, which is selected before
//! anything is timed.
//!
//! Two models give Charter's decisions. In the exact one, Cerbos follows the chain of scopes. In the other the caller
//! does that, and Cerbos only looks whether a role contains the permission: its fastest use.

use super::{
    client::{Client, request},
    process::Process,
};
use crate::{
    facts::{Grant, Grantee},
    peers::{Index, name},
    questions::Question,
    report::Report,
    world::Options,
};
use anyhow::{Context, ensure};
use charter_events::Timestamp;
use charter_policy::Policy;
use serde_json::{Value, json};
use std::{path::Path, process::Command};
use tempfile::TempDir;

const CONFLICT_QUESTIONS: usize = 2_000;

/// How much of a decision is left to Cerbos.
#[derive(Debug, Clone, Copy)]
pub(super) enum Model {
    Exact,
    RolesByCaller,
}

impl Model {
    pub(super) const ALL: [Self; 2] = [Self::Exact, Self::RolesByCaller];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Exact => "Cerbos, exact",
            Self::RolesByCaller => "Cerbos, roles by the caller",
        }
    }

    /// Returns the request for a question.
    pub(super) fn request(self, index: &Index<'_>, question: &Question) -> Vec<u8> {
        let id = name(Grantee::User(question.user));
        let (principal, resource) = match self {
            Self::Exact => {
                let groups = &index.facts.groups_of[question.user as usize];
                let groups: Vec<_> = groups.iter().map(|group| name(Grantee::Group(*group))).collect();
                let attr = json!({"groups": groups, "active": index.facts.is_active[question.user as usize]});
                let slice = index.slice(question);
                let levels: Vec<_> = slice.levels.iter().map(|level| subjects(&level.grants)).collect();
                let chain = json!({"administrators": subjects(&slice.wild), "levels": levels});
                (
                    json!({"id": id, "roles": ["user"], "attr": attr}),
                    json!({"kind": "exact", "id": "object", "attr": chain}),
                )
            }
            Self::RolesByCaller => {
                let role = deciding_grant(index, question).filter(|grant| !grant.denies);
                let role = role.map_or_else(|| "user".to_owned(), |grant| format!("role{}", grant.content));
                (json!({"id": id, "roles": [role]}), json!({"kind": "by_role", "id": "object"}))
            }
        };
        let resources = json!([{"resource": resource, "actions": [question.request.key]}]);
        request("/api/check/resources", "", Some(&json!({"principal": principal, "resources": resources})))
    }
}

/// A running Cerbos with the policies of both models.
pub(super) struct Cerbos {
    process: Process,
    _folder: TempDir,
}

impl Cerbos {
    /// Writes the policies for a world, and starts the program.
    pub(super) fn start(program: &Path, index: &Index<'_>) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let policies = folder.path().join("policies");
        std::fs::create_dir(&policies)?;
        for (kind, rules) in [("exact", exact_rules(index.chain_max())), ("by_role", role_rules(index))] {
            let policy = json!({"resource": kind, "version": "default", "rules": rules});
            let file = json!({"apiVersion": "api.cerbos.dev/v1", "resourcePolicy": policy});
            std::fs::write(policies.join(format!("{kind}.json")), file.to_string())?;
        }
        let port = charter_test_services::free_port()?;
        let grpc_port = charter_test_services::free_port()?;
        let http = format!("127.0.0.1:{port}");
        let grpc = format!("127.0.0.1:{grpc_port}");
        let settings = json!({
            "server": {"httpListenAddr": http, "grpcListenAddr": grpc},
            "storage": {"driver": "disk", "disk": {"directory": policies}},
            "telemetry": {"disabled": true},
        });
        let path = folder.path().join("cerbos.yaml");
        std::fs::write(&path, settings.to_string())?;
        let mut command = Command::new(program);
        command.env_clear().env("HOME", folder.path()).env("CERBOS_NO_TELEMETRY", "1");
        command.args(["server", "--log-level=error", "--config"]).arg(path);
        let process = Process::start(&mut command, port, &request("/api/server_info", "", None))?;
        Ok(Self { process, _folder: folder })
    }

    /// Returns the port on loopback.
    pub(super) const fn port(&self) -> u16 {
        self.process.port
    }

    /// Fails unless both models give the expected decisions. Returns the sentence that says so.
    pub(super) fn agree(
        &self,
        index: &Index<'_>,
        questions: &[Question],
        expected: &[bool],
    ) -> anyhow::Result<String> {
        let mut client = Client::connect(self.port())?;
        for model in Model::ALL {
            for (question, expected) in questions.iter().zip(expected) {
                let answer = client.ask(&model.request(index, question))?;
                let effect = answer["results"][0]["actions"][question.request.key.as_str()].as_str();
                let allowed = effect.context("Cerbos gave no decision")? == "EFFECT_ALLOW";
                ensure!(allowed == *expected, "{} says {allowed} to {:?}", model.name(), question.request);
            }
        }
        let version = client.ask(&request("/api/server_info", "", None))?;
        Ok(format!(
            "Both models of Cerbos {} agree with Charter on all of {} questions.",
            version["version"].as_str().unwrap_or_default(),
            expected.len()
        ))
    }
}

/// Compares Cerbos with Charter's evaluator on the world with conflicting grants.
pub(crate) fn agree_on_conflicts(
    report: &mut Report,
    options: &Options,
    policy: &Policy,
    index: &Index<'_>,
    questions: &[Question],
    now: Timestamp,
) -> anyhow::Result<()> {
    let Some(program) = &options.cerbos else { return Ok(()) };
    let asked = questions.iter().take(CONFLICT_QUESTIONS).map(|question| &question.request);
    let expected: Vec<_> = asked.map(|q| policy.check(q.user, &q.key, q.scope, now).allowed()).collect();
    report.paragraph(&Cerbos::start(program, index)?.agree(index, questions, &expected)?);
    Ok(())
}

/// Returns the subjects of grants, by kind and effect.
fn subjects(grants: &[&Grant]) -> Value {
    let list = |of_group: bool, denies: bool| -> Vec<String> {
        let chosen =
            grants.iter().filter(|g| g.denies == denies && matches!(g.to, Grantee::Group(_)) == of_group);
        chosen.map(|grant| name(grant.to)).collect()
    };
    json!({
        "denied_users": list(false, true),
        "allowed_users": list(false, false),
        "denied_groups": list(true, true),
        "allowed_groups": list(true, false),
    })
}

/// Returns the rule that follows the chain, with the evaluation unrolled for each scope.
fn exact_rules(depth: usize) -> Vec<Value> {
    let mut rest = "false".to_owned();
    for level in (0..depth).rev() {
        let at = format!("R.attr.levels[{level}]");
        rest = format!(
            "size(R.attr.levels) > {level} && !(P.id in {at}.denied_users) && (P.id in {at}.allowed_users || \
             !hasIntersection(P.attr.groups, {at}.denied_groups) && \
             (hasIntersection(P.attr.groups, {at}.allowed_groups) || {rest}))"
        );
    }
    let expr = format!(
        "P.attr.active && (P.id in R.attr.administrators.allowed_users || \
         hasIntersection(P.attr.groups, R.attr.administrators.allowed_groups) || {rest})"
    );
    let condition = json!({"match": {"expr": expr}});
    vec![json!({"actions": ["*"], "effect": "EFFECT_ALLOW", "roles": ["user"], "condition": condition})]
}

/// Returns one rule for each role, and for each set of permissions that a grant allows.
fn role_rules(index: &Index<'_>) -> Vec<Value> {
    let facts = index.facts;
    let allowing = facts.grants.iter().filter(|grant| !grant.denies);
    let contents: std::collections::BTreeSet<u32> = allowing.map(|grant| grant.content).collect();
    let rule = |content: u32| {
        let held = (0..).zip(&facts.keys).filter(|(key, _)| facts.holds(content, *key));
        let actions: Vec<_> = held.map(|(_, key)| key).collect();
        let roles = [format!("role{content}")];
        (!actions.is_empty()).then(|| json!({"actions": actions, "effect": "EFFECT_ALLOW", "roles": roles}))
    };
    contents.into_iter().filter_map(rule).collect()
}

/// Returns the grant that decides a question, as a caller who resolves roles has to find it.
fn deciding_grant<'a>(index: &Index<'a>, question: &Question) -> Option<&'a Grant> {
    let user = question.user as usize;
    let applies = |grant: &&Grant| match grant.to {
        Grantee::User(user) => user == question.user,
        Grantee::Group(group) => index.facts.groups_of[user].contains(&group),
    };
    let strongest = |grants: &[&'a Grant]| {
        grants.iter().copied().filter(applies).min_by_key(|g| (matches!(g.to, Grantee::Group(_)), !g.denies))
    };
    let slice = index.slice(question);
    let found =
        strongest(&slice.wild).or_else(|| slice.levels.iter().find_map(|level| strongest(&level.grants)));
    found.filter(|_| index.facts.is_active[user])
}
