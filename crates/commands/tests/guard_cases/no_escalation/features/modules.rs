//! Modules in the search.

use crate::{
    agents::{connect, enroll, issue, report},
    catalog::document,
    fixture::{SERVER_KEYS, key},
    modules::host,
    no_escalation::gain_oracle::AcceptedCommand,
    random_commands::{CommandGenerator, MODULE},
};
use charter_commands::*;
use charter_events::{Hash, ModuleActed, ModuleEvent, ModuleRelease, Namespace, Pattern, Scope, UserId};
use charter_policy::UninstallStage;
use charter_testkit::{history::parsed, ids, model::Coverage};

pub(super) const SENT_BY_SYSTEM: &[&str] = &["module.assign", "module.continue_uninstall", "module.report"];

pub(super) fn may_cause(act: &AcceptedCommand<'_>, caller: UserId, event: ModuleEvent<'_>) -> bool {
    match event {
        ModuleEvent::Installed(_) | ModuleEvent::Upgraded(_) => act.has_permanently(caller, "*"),
        ModuleEvent::UninstallRequested(_) | ModuleEvent::UninstallAbandoned(_) => {
            act.before.missing(caller, &[Pattern::all()], Coverage::whole(Scope::Global), act.now).is_empty()
        }
        ModuleEvent::Acted(e) => act.before.check(caller, &e.permission, e.scope, act.now).allowed,
        _ => true,
    }
}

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
    pub(crate) fn connect_node(&mut self) {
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
}
