//! A server with the tree of ARM-16's examples, and short ways to declare and apply.

use crate::{
    random::Random,
    server::{Client, sddl},
};
use charter_acl::{Applied, Declaration, Effect, Location, Permission, Plan, Right, Set, Target};
use charter_acl_windows::{Credential, Settings, WindowsTarget};
use charter_security_descriptor::{Descriptor, ObjectKind};
use charter_test_services::Samba;
use tempfile::TempDir;

pub(crate) const TOP_FOLDER: &str = "/temp";
pub(crate) const ITEMS_FOLDER: &str = "/temp/items_dir";
pub(crate) const ITEM_FILE: &str = "/temp/items_dir/itemfile.txt";
pub(crate) const TOP_FILE: &str = "/temp/tempfile.txt";
pub(crate) const TREE: [&str; 5] =
    [TOP_FOLDER, ITEMS_FOLDER, "/temp/items_dir/specific_dir", ITEM_FILE, TOP_FILE];

pub(crate) struct Lab {
    /// May do everything.
    pub(crate) setup: Client,
    pub(crate) samba: Samba,
    pub(crate) state: TempDir,
}

pub(crate) fn kind_of(path: &str) -> ObjectKind {
    if path.ends_with(".txt") { ObjectKind::File } else { ObjectKind::Folder }
}

impl Lab {
    pub(crate) async fn start() -> Self {
        let samba = Samba::start().unwrap();
        let setup = Client::connect(&samba, "admin", "setup").await;
        setup.set("/", sddl("O:BAD:PAI(A;OICI;FA;;;BA)(A;;0x1200a9;;;WD)")).await;
        let lab = Self { setup, samba, state: tempfile::tempdir().unwrap() };
        lab.create(&TREE).await;
        lab
    }

    pub(crate) async fn create(&self, paths: &[&str]) {
        for path in paths {
            self.setup.create(path, kind_of(path)).await;
        }
    }

    pub(crate) async fn client(&self, user: &str) -> Client {
        Client::connect(&self.samba, user, "files").await
    }

    pub(crate) fn settings(&self) -> Settings {
        Settings { state: self.state.path().to_owned(), accounts: None }
    }

    pub(crate) async fn target_at(&self, address: &str) -> WindowsTarget {
        WindowsTarget::connect(
            address.parse().unwrap(),
            Credential::Password(&self.samba.password),
            &self.settings(),
        )
        .await
        .unwrap()
    }

    pub(crate) async fn target(&self) -> WindowsTarget {
        self.target_at(&self.samba.address("admin", "files")).await
    }

    pub(crate) async fn descriptors(&self, paths: &[impl AsRef<str>]) -> Vec<Descriptor> {
        let mut descriptors = Vec::new();
        for path in paths {
            descriptors.push(self.setup.get(path.as_ref()).await);
        }
        descriptors
    }

    /// Asserts that a path has exactly these entries.
    pub(crate) async fn assert_entries(&self, path: &str, entries: &str) {
        let found = self.setup.get(path).await;
        let expected = sddl(&format!("D:{entries}"));
        assert_eq!(found.entries(), expected.entries(), "{path} has {:?}", found.to_sddl(None));
    }

    /// Creates two to seven objects, from `top` down. Some get random entries, an owner or protection, before the
    /// server creates their children. Returns each path with the descriptor that it was created with.
    pub(crate) async fn random_tree(&self, top: &str, random: &mut Random) -> Vec<(String, Descriptor)> {
        let mut created = Vec::new();
        let mut folders = Vec::<String>::new();
        for n in 0..2 + random.below(6) {
            let path = match folders.as_slice() {
                [] => top.to_owned(),
                folders => format!("{}/{n}{}", random.pick(folders), random.pick(&["", ".txt"])),
            };
            let mut descriptor = self.setup.create(&path, kind_of(&path)).await;
            created.push((path.clone(), descriptor.clone()));
            if n == 0 || random.one_in(2) {
                let dacl = descriptor.dacl.as_mut().unwrap();
                dacl.protected = random.one_in(5);
                // Where there is nothing to inherit, a server gives a default list instead.
                let kept =
                    if dacl.protected { sddl("D:(A;OICI;FA;;;BA)").dacl.unwrap() } else { dacl.clone() };
                dacl.entries = Some([random.entries(5), kept.entries.unwrap()].concat());
                descriptor.owner = Some(random.account());
                self.setup.set(&path, descriptor).await;
            }
            folders.extend((kind_of(&path) == ObjectKind::Folder).then_some(path));
        }
        created
    }
}

pub(crate) fn allow(identity: &str, rights: &[Right]) -> Permission {
    let location = Location { file: "acl.pp".to_owned(), line: 2, column: 20 };
    Permission { identity: identity.to_owned(), rights: rights.to_vec(), location, ..Permission::default() }
}

pub(crate) fn deny(identity: &str, rights: &[Right]) -> Permission {
    Permission { effect: Effect::Deny, ..allow(identity, rights) }
}

pub(crate) fn acl(target: &str, permissions: impl Into<Vec<Permission>>) -> Declaration {
    Declaration {
        title: target.to_owned(),
        target: target.to_owned(),
        permissions: permissions.into(),
        inherit_parent_permissions: Some(true),
        is_dialect_stated: true,
        location: Location { file: "acl.pp".to_owned(), line: 1, column: 1 },
        ..Declaration::default()
    }
}

pub(crate) fn parsed(text: &str) -> Set {
    set(charter_acl::parse("a.pp", text).unwrap())
}

pub(crate) fn set(declarations: impl Into<Vec<Declaration>>) -> Set {
    Set { name: "test".to_owned(), declarations: declarations.into() }
}

/// Plans and applies, and asserts that a second run would change nothing.
pub(crate) async fn apply(target: &mut WindowsTarget, set: &Set) -> (Plan, Applied) {
    let plan = target.plan(set).await.unwrap();
    let applied = charter_acl::apply(target, &plan, Some("a test"), false).unwrap().unwrap().await.unwrap();
    assert_eq!(target.plan(set).await.unwrap().changes, []);
    (plan, applied)
}

pub(crate) fn changes(plan: &Plan) -> Vec<String> {
    plan.changes.iter().map(|change| format!("{} {:?} {}", change.path, change.action, change.what)).collect()
}

pub(crate) fn access(plan: &Plan, path: &str) -> Vec<String> {
    let rows = plan.access.iter().filter(|row| row.path == path);
    rows.map(|row| format!("{} +{} -{}", row.user, row.gains.join(","), row.loses.join(","))).collect()
}

#[track_caller]
pub(crate) fn assert_fails<T: std::fmt::Debug>(result: Result<T, charter_acl::Error>, text: &str) {
    let error = result.unwrap_err().to_string();
    assert!(error.contains(text), "`{error}` lacks `{text}`");
}
