//! The commands of modules.

use crate::{catalog::document, fixture::*};
use charter_commands::*;
use charter_events::{Hash, ModuleActed, ModuleHost, ModuleRelease};
use charter_policy::Policy;
use charter_testkit::{history::parsed, ids};
use uuid::Uuid;

pub(crate) fn host(number: u128) -> ModuleHost {
    ModuleHost { server: Uuid::from_u128(number), address: None }
}

fn release() -> ModuleRelease {
    ModuleRelease {
        title: ids::shown("Srv"),
        version: ids::shown("1"),
        path: "/m".into(),
        digest: Hash::ZERO,
        needs_data_folder: false,
    }
}

/// A world with two servers and their module. `a` has the keys for modules, and is no administrator.
pub(crate) fn installed() -> World {
    let mut w = World::with(|h| {
        allow(
            server_of_b(h).object("server", "p", None, Some("c")),
            "a",
            &["core.module.install", "core.module.uninstall"],
        )
    });
    let install = InstallModule { catalog: document(), release: release(), host: host(1), take_over: true };
    w.refused("a", RemoveNamespace { namespace: parsed("srv") }, Code::NotHeld);
    w.refused("root", RemoveNamespace { namespace: parsed("srv") }, Code::InUse);
    w.refused("a", install.clone(), Code::NotHeld);
    w.ok("root", install);
    w.refused("a", UpgradeModule { catalog: document(), release: release() }, Code::NotHeld);
    w
}

fn report(server: u128, report: ModuleReport) -> ReportModule {
    ReportModule { module: parsed("srv"), server: host(server).server, digest: Hash::ZERO, report }
}

fn uninstall(w: &World) -> RequestUninstall {
    RequestUninstall { module: parsed("srv"), previewed_at: w.policy.version(), force: false }
}

cases! {
    fn module_takes_no_container_type_over() {
        let mut w = World::with(with_rack_type);
        let install = InstallModule { catalog: document(), release: release(), host: host(1), take_over: true };
        w.refused("root", install, Code::InUse);
    }

    fn one_server_takes_a_module_over() {
        let mut w = installed();
        let assign = |to| AssignModule { module: parsed("srv"), from: Some(host(1)), to: host(to) };
        w.refused("root", assign(2), Code::SystemOnly);
        w.ok("system", assign(2));
        w.refused("system", assign(3), Code::Stale);
        w.refused("system", report(1, ModuleReport::Connected), Code::Stale);
        w.refused("root", report(2, ModuleReport::Connected), Code::SystemOnly);
        w.accepts("system", report(2, ModuleReport::Connected));
    }

    fn undo_deletes_no_object_of_a_module_with_files() {
        let mut w = installed();
        let name = ids::shown("new");
        let create = CreateObject { object_type: parsed("server"), external_id: None, name, parent: None };
        let created = crate::undo::execute(&mut w, "root", create);
        w.accepts("root", created.undo());
        let release = ModuleRelease { needs_data_folder: true, ..w.policy.module("srv").unwrap().release.clone() };
        w.ok("root", UpgradeModule { catalog: document(), release });
        assert_eq!(crate::undo::current_reasons(&w, &created.undo()), [NotUndoableReason::InUse]);
    }

    fn action_is_recorded_only_with_its_permission() {
        let mut w = installed();
        let module = parsed("srv");
        let permission = key("srv.server.start");
        let action = ids::shown("started");
        let record = RecordModuleAction { acted: ModuleActed { module, permission, scope: on_server("o"), action } };
        w.accepts("b", record.clone());
        w.accepts("module:srv", record.clone());
        w.refused("c", record.clone(), Code::NotFound);
        w.refused("module:other", record, Code::ForeignNamespace);
    }

    fn uninstallation_resumes_from_a_snapshot_of_every_step() {
        let mut w = installed();
        w.limits.uninstall_step_events = 1;
        let next = ContinueUninstall { module: parsed("srv") };
        let abandon = AbandonUninstall { module: parsed("srv") };
        w.refused("a", uninstall(&w), Code::NotHeld);
        w.ok("root", uninstall(&w));
        let first = w.policy.version();
        w.refused("system", next.clone(), Code::InvalidState);
        w.refused("a", abandon.clone(), Code::NotHeld);
        w.ok("root", abandon.clone());
        w.ok("root", uninstall(&w));
        w.refused("system", report(1, ModuleReport::DataDeleted(first)), Code::Stale);
        w.ok("system", report(1, ModuleReport::DataDeleted(w.policy.version())));
        w.refused("root", next.clone(), Code::SystemOnly);
        for objects_left in [2, 1, 0] {
            w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();
            assert_eq!(w.policy.object_count_of_type("server"), objects_left);
            w.accepts("root", abandon.clone());
            w.ok("system", next.clone());
        }
        assert!(w.policy.module("srv").is_none() && w.policy.object_type("server").is_none());
    }

    fn module_stays_while_another_namespace_uses_its_type() {
        let mut w = installed();
        w.given(|h| h.keys(&["other.server.watch"], &["server"]));
        w.refused("root", uninstall(&w), Code::InUse);
    }
}
