//! Generates the commands of modules, agents, apps and escalations. They name what exists, so that many are accepted.

use crate::{
    agents::{certificate, connect, enroll, issue, report, start},
    catalog::document,
    escalation::{act, rules},
    fixture::{SERVER_KEYS, key},
    modules::host,
    random_commands::{CommandGenerator, MODULE},
};
use charter_commands::*;
use charter_events::{
    AgentDisconnected, AgentId, AppSwitch, EscalationRules, Hash, JobOrder, JobOutcome, ModuleActed,
    ModuleRelease, Namespace, Scope, Subject, UserId,
};
use charter_policy::{AppDeploys, Escalation, UninstallStage};
use charter_testkit::{history::parsed, ids};
use uuid::Uuid;

/// The role of most eligibilities.
pub(super) const FIXER: &str = "fixer";
const APP: &str = "acme/chat";

fn release(version: &str) -> ModuleRelease {
    ModuleRelease {
        title: ids::shown("Srv"),
        version: ids::shown(version),
        path: "/m".into(),
        digest: Hash::ZERO,
        needs_data_folder: false,
    }
}

fn install() -> InstallModule {
    InstallModule { catalog: document(), release: release("1"), host: host(1), take_over: true }
}

impl CommandGenerator {
    /// Installs the module, and connects a node that runs it.
    pub(super) fn connect_node(&mut self) {
        self.world.ok("root", install());
        let agent = self.world.ok("root", issue("eu-1")).created.unwrap_or_default().into();
        self.world.ok("root", enroll(agent));
        self.world.ok("system", report(agent, 1, connect()));
    }

    pub(super) fn module_command(&mut self, name: &str) -> Option<Command> {
        let module: Namespace = parsed(MODULE);
        let installed = self.world.policy.module(MODULE).cloned();
        Some(match name {
            "module.install" => install().into(),
            "module.upgrade" => UpgradeModule { catalog: document(), release: release(&self.name()) }.into(),
            "module.assign" => {
                AssignModule { module, from: installed.and_then(|it| it.host), to: host(1) }.into()
            }
            "module.report" => {
                let report = match installed.map(|it| it.uninstall) {
                    Some(UninstallStage::Requested(offset)) => ModuleReport::DataDeleted(offset),
                    _ => ModuleReport::Connected,
                };
                ReportModule { module, server: host(1).server, digest: Hash::ZERO, report }.into()
            }
            "module.record_action" => {
                let permission = key(self.rng.pick::<&str>(SERVER_KEYS));
                let scope = Scope::Object(self.object());
                RecordModuleAction {
                    acted: ModuleActed { module, permission, scope, action: ids::shown("acted") },
                }
                .into()
            }
            "module.request_uninstall" => {
                let previewed_at = self.world.policy.version();
                RequestUninstall { module, previewed_at, force: self.rng.percent(50) }.into()
            }
            "module.abandon_uninstall" => AbandonUninstall { module }.into(),
            "module.continue_uninstall" => ContinueUninstall { module }.into(),
            _ => return None,
        })
    }

    pub(super) fn agent_command(&mut self, name: &str) -> Option<Command> {
        let agents: Vec<AgentId> = self.world.policy.agents().map(|agent| agent.id).collect();
        let agent = self.rng.any(&agents).unwrap_or_else(|| Uuid::nil().into());
        Some(match name {
            "agent.issue_bootstrap_token" => issue(self.rng.pick::<&str>(&["eu-1", "eu-2"])).into(),
            "agent.enroll" => EnrollAgent { certificate: certificate(2), ..enroll(agent) }.into(),
            "agent.request_rotation" => RequestRotation { agent }.into(),
            "agent.revoke" => RevokeAgent { agent, remove: self.rng.percent(50) }.into(),
            "agent.report" => report(agent, 1, self.agent_report(agent)).into(),
            "agent.disconnect" => {
                let disconnected = AgentDisconnected { agent, cause: "it left".to_owned(), last_seen: None };
                DisconnectAgent { connection: Uuid::nil(), disconnected }.into()
            }
            "agent.record_superseded_use" => {
                RecordSupersededUse { agent, fingerprint: certificate(1).fingerprint }.into()
            }
            "agent.queue_job" => {
                let expires_at = self.world.now.plus_seconds(1_800);
                let order = start(agent, "s0", crate::fixture::SOON).order;
                QueueJob { agent, order: JobOrder { object: self.object(), expires_at, ..order } }.into()
            }
            "agent.cancel_job" => {
                let open = self.world.policy.agents().flat_map(|agent| agent.open_jobs());
                let jobs: Vec<_> = open.map(|job| job.id).collect();
                CancelJob { job: self.rng.any(&jobs).unwrap_or_else(|| Uuid::nil().into()) }.into()
            }
            "agent.end_queued_jobs" => EndQueuedJobs { agent }.into(),
            _ => return None,
        })
    }

    fn agent_report(&mut self, agent: AgentId) -> AgentReport {
        let Some(known) = self.world.policy.agent(agent) else { return connect() };
        let jobs: Vec<_> = known.open_jobs().map(|job| job.id).collect();
        let is_rotation_due = known.credential.as_ref().is_some_and(|held| held.rotation_requested);
        match self.rng.any(&jobs) {
            _ if is_rotation_due => AgentReport::Rotated(certificate(3)),
            Some(job) if self.rng.percent(75) => AgentReport::Claimed(job),
            Some(job) => AgentReport::Finished(job, JobOutcome::Failed, String::new()),
            None => connect(),
        }
    }

    pub(super) fn app_command(&mut self, name: &str) -> Option<Command> {
        let sequence = self.world.policy.app(APP).map_or(0, AppDeploys::sequence) + 1;
        let version = format!("v{sequence}");
        Some(match name {
            "app.start_deploy" => {
                let switch = PlannedSwitch { version, previous: None, sequence, rollback: false };
                StartDeploy { app: parsed(APP), switch: Some(switch) }.into()
            }
            "app.record_switch" => {
                let switch = AppSwitch {
                    version,
                    previous: None,
                    sequence,
                    started: None,
                    requested_by: None,
                    classes: Vec::new(),
                    differences: Vec::new(),
                    omitted_differences: 0,
                };
                RecordSwitch { app: parsed(APP), switch }.into()
            }
            _ => return None,
        })
    }

    pub(super) fn escalation_command(&mut self, name: &str, caller: UserId) -> Option<Command> {
        Some(match name {
            "escalation.give_eligibility" => self.eligibility(caller).into(),
            "escalation.withdraw_eligibility" => {
                let all: Vec<_> = self.world.policy.eligibilities().map(|it| it.id).collect();
                WithdrawEligibility { eligibility: self.rng.any(&all).unwrap_or_else(|| Uuid::nil().into()) }
                    .into()
            }
            "escalation.request" => self.escalation_request(caller).into(),
            "escalation.act" => {
                use EscalationAction::{Activate, Approve, Deny, Review, Revoke};
                let is_waiting = |it: &&Escalation| it.state(self.world.now).is_open() || it.needs_review();
                let all: Vec<_> =
                    self.world.policy.escalations().filter(is_waiting).map(|it| it.id).collect();
                let action = *self.rng.pick(&[Approve, Approve, Approve, Activate, Deny, Revoke, Review]);
                let escalation = self.rng.any(&all).unwrap_or_else(|| Uuid::nil().into());
                let seconds = (all.len() % 2 == 0).then_some(600);
                ActOnEscalation { seconds, ..act(escalation, action) }.into()
            }
            "escalation.expire" => ExpireEscalations {}.into(),
            "escalation.record_notified" => RecordNotified { through: self.world.policy.version() }.into(),
            _ => return None,
        })
    }

    /// Mostly on an object of the caller's, because an owner may give any role there.
    pub(super) fn eligibility(&mut self, caller: UserId) -> GiveEligibility {
        let owned = self.world.policy.objects().filter(|object| object.owner == Some(caller));
        let owned: Vec<_> = owned.map(|object| object.id).collect();
        let scope = self.rng.any(&owned).map_or(Scope::Global, Scope::Object);
        let is_administrator = scope == Scope::Global && self.rng.percent(40);
        let subject = match self.rng.below(10) {
            0..4 => Subject::User(caller),
            4..7 => Subject::User(self.person()),
            _ => Subject::Group(self.any_group()),
        };
        let approvals = *self.rng.pick(&[0, 1]);
        let rules = EscalationRules {
            approvers: (approvals > 0).then(|| self.any_group()),
            approvals,
            pending_seconds: 3_600,
            activation_seconds: approvals * self.rng.pick(&[0, 3_600]),
            break_glass: approvals == 0 && self.rng.percent(20),
            ..rules()
        };
        GiveEligibility {
            subject,
            role: ids::role(if is_administrator { "administrator" } else { FIXER }),
            scope,
            rules,
        }
    }

    fn escalation_request(&mut self, caller: UserId) -> RequestEscalation {
        let policy = &self.world.policy;
        let by_role = policy.eligibilities_of(caller).map(|it| EscalationTarget::Role {
            role: it.role,
            scope: Some(it.scope),
            break_glass: it.rules.break_glass,
        });
        let running = policy.escalations_of(caller).filter(|it| it.state(self.world.now).is_open());
        let targets: Vec<_> = by_role.chain(running.map(|it| EscalationTarget::Extension(it.id))).collect();
        let any = crate::escalation::ask(*self.rng.pick(&[1_800, 9_000]));
        RequestEscalation { target: self.rng.any(&targets).unwrap_or(any.target), ..any }
    }
}
