//! What declarations mean on a real server: the examples of ARM-16, the two dialects, and names.

use crate::{
    fixture::{ITEM_FILE, Lab, TREE, access, acl, allow, apply, assert_fails, changes, deny, parsed, set},
    server::{BOB, sddl, sid},
};
use charter_acl::{
    Action, Declaration, Dialect, Ensure, Right,
    Right::{Execute, Full, List, Modify, Read, Write},
    Target, WarningKind,
};
use charter_acl_windows::{Credential, Settings, WindowsTarget};
use charter_security_descriptor::rights::{FILE_READ, FILE_WRITE, READ_DATA};

const RXL: &[Right] = &[Read, Execute, List];
const FILE: &str = "/temp/tempfile.txt";
const FOLDER: &str = "/temp/items_dir";

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_plan_names_people_and_touches_only_what_is_declared() {
    let lab = Lab::start().await;
    lab.setup.set("/temp", sddl("O:bobD:AI(A;;FR;;;SY)(D;;SD;;;BG)(A;OICIID;FA;;;BA)")).await;
    lab.setup.set(FOLDER, sddl("D:P(A;;FA;;;BA)")).await;
    let before = lab.descriptors(&TREE).await;
    let declared = set([acl(r"c:\TEMP", [allow("staff", &[Modify]), deny("tim", &[Full])])]);
    let mut target = lab.target_at(&lab.samba.address("admin", "c$")).await;
    let (plan, applied) = apply(&mut target, &declared).await;
    assert_eq!(
        changes(&plan),
        [
            r"/temp Add allow LAB\staff modify",
            r"/temp Add deny LAB\tim full",
            "/temp Set inherited entries of /temp/tempfile.txt"
        ]
    );
    assert_eq!(access(&plan, FILE), [r"LAB\bob +modify -"]);
    assert_eq!(applied.paths, ["/temp", FILE]);
    let entries = "(D;OICI;FA;;;tim)(D;;SD;;;BG)(A;OICI;0x1301bf;;;staff)(A;;FR;;;SY)(A;OICIID;FA;;;BA)";
    lab.assert_entries("/temp", entries).await;
    let after = lab.descriptors(&TREE).await;
    assert_eq!(
        (after[0].owner, after[0].group, &after[1..4]),
        (Some(sid(BOB)), before[0].group, &before[1..4])
    );

    let (plan, _) = apply(&mut target, &set([])).await;
    assert_eq!(plan.warnings[0].kind, WarningKind::Undeclared);
    lab.assert_entries("/temp", "(D;;SD;;;BG)(A;;FR;;;SY)(A;OICIID;FA;;;BA)").await;
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn an_explicit_allow_wins_over_an_inherited_deny() {
    let lab = Lab::start().await;
    let declared = set([acl(FILE, [allow("tim", &[Read, Execute])]), acl("/temp", [deny("tim", &[Modify])])]);
    apply(&mut lab.target().await, &declared).await;
    let tim = lab.client("tim").await;
    assert_eq!([tim.granted(FILE).await, tim.granted(FOLDER).await], [0x12_0029, 0]);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn absent_and_purge_leave_inherited_entries() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let parent = acl("/temp", [allow("tim", &[Modify])]);
    let inherited = "(A;OICIID;0x1301bf;;;tim)(A;OICIID;FA;;;BA)";
    lab.setup.set(FOLDER, sddl("D:AI(D;;FW;;;tim)(A;;FR;;;tim)(A;;FR;;;bob)(A;OICIID;FA;;;BA)")).await;

    let absent = Declaration { ensure: Ensure::Absent, ..acl(FOLDER, [allow("tim", &[])]) };
    let (plan, _) = apply(&mut target, &set([parent.clone(), absent])).await;
    assert_eq!(plan.warnings[0].kind, WarningKind::StillInherited);
    lab.assert_entries(FOLDER, &format!("(A;;FR;;;bob){inherited}")).await;

    let narrower = Declaration { purge: true, ..acl(FOLDER, [allow("tim", RXL)]) };
    let (plan, _) = apply(&mut target, &set([parent.clone(), narrower.clone()])).await;
    assert!(plan.warnings[0].message.contains(r"cannot be set: LAB\tim keeps write, delete"), "{plan:?}");
    lab.assert_entries(FOLDER, inherited).await;

    // The Puppet module writes such an entry, and so the warning does not claim otherwise.
    let of_puppet = Declaration { dialect: Dialect::PuppetlabsAcl, ..acl(FOLDER, [allow("tim", &[Read])]) };
    let plan = target.plan(&set([parent.clone(), of_puppet])).await.unwrap();
    let warning = plan.warnings.iter().find(|warning| warning.kind == WarningKind::Narrowing).unwrap();
    assert!(warning.message.starts_with("the entry is set") && !plan.changes.is_empty(), "{plan:?}");

    let wider = Declaration { purge: true, ..acl(FOLDER, [allow("tim", &[Full])]) };
    assert_eq!(apply(&mut target, &set([parent.clone(), wider])).await.0.warnings, []);
    lab.assert_entries(FOLDER, &format!("(A;OICI;FA;;;tim){inherited}")).await;

    let mut protected = Declaration { inherit_parent_permissions: Some(false), ..narrower };
    protected.permissions.push(allow("Administrators", &[Full]));
    apply(&mut target, &set([parent, protected])).await;
    lab.assert_entries(ITEM_FILE, "(A;ID;0x1200a9;;;tim)(A;ID;FA;;;BA)").await;
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn dialects_differ_in_write_deny_order_and_protection() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let tim = lab.client("tim").await;
    let declared = |dialect| {
        let permissions = [allow("admin", &[Full]), deny("tim", &[Read]), allow("staff", &[Write])];
        set([Declaration { dialect, inherit_parent_permissions: Some(false), ..acl(FILE, permissions) }])
    };
    let (plan, applied) = apply(&mut target, &declared(Dialect::Arm16)).await;
    lab.assert_entries(FILE, "(D;;0x89;;;tim)(A;;FA;;;admin)(A;;0x1201bf;;;staff)").await;
    assert!(plan.warnings.is_empty() && tim.may(FILE, FILE_WRITE).await && !tim.may(FILE, FILE_READ).await);
    target.undo(&applied.id, None).await.unwrap();

    let (plan, _) = apply(&mut target, &declared(Dialect::PuppetlabsAcl)).await;
    lab.assert_entries(FILE, "(A;;FA;;;admin)(D;;FR;;;tim)(A;;FW;;;staff)(A;;FA;;;BA)").await;
    assert!(!tim.may(FILE, FILE_WRITE).await);
    let warnings: Vec<_> = plan.warnings.iter().map(|warning| &warning.message).collect();
    assert!(
        warnings[0].contains("can't open it at all") && warnings[1].contains("an allow comes before a deny")
    );
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn list_does_not_allow_reading_files() {
    let lab = Lab::start().await;
    apply(&mut lab.target().await, &set([acl("/temp", [allow("tim", &[List])])])).await;
    let tim = lab.client("tim").await;
    assert!(tim.may(FOLDER, READ_DATA).await && !tim.may(FILE, READ_DATA).await);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn names_in_other_scripts_and_long_paths_work() {
    let lab = Lab::start().await;
    let mut paths = vec!["/temp/Отчёты 📁".to_owned()];
    for _ in 0..12 {
        paths.push(format!("{}/{}", paths.last().unwrap(), "long".repeat(50)));
    }
    paths.push(format!("{}/報告.txt", paths.last().unwrap()));
    lab.create(&paths.iter().map(String::as_str).collect::<Vec<_>>()).await;
    let file = paths.last().unwrap();
    // The folder is written in another case, and with a combining mark.
    let declared =
        [acl("/temp/отче\u{308}ты 📁", [allow("開発", &[Read])]), acl(file, [deny("ЗОЯ", &[Full])])];
    let (plan, _) = apply(&mut lab.target().await, &set(declared)).await;
    let gain = "+read,read permissions,synchronize -";
    assert_eq!(access(&plan, &paths[0]), [format!(r"LAB\bob {gain}"), format!(r"LAB\зоя {gain}")]);
    assert!(
        lab.client("bob").await.may(file, READ_DATA).await
            && !lab.client("зоя").await.may(file, READ_DATA).await
    );
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_file_of_accounts_adds_the_members_of_a_domain() {
    let lab = Lab::start().await;
    lab.samba.net(&["groupmap", "addmem", "S-1-5-21-1-2-3-2001", "S-1-5-21-9-9-9-700"]).unwrap();
    let declared = set([acl(FILE, [allow("開発", &[Modify])])]);
    let users = async |target: &mut WindowsTarget| -> Vec<String> {
        target.plan(&declared).await.unwrap().access.into_iter().map(|row| row.user).collect()
    };
    assert_eq!(users(&mut lab.target().await).await, [r"LAB\bob", r"LAB\зоя", "S-1-5-21-9-9-9-700"]);

    let file = lab.state.path().join("accounts.csv");
    let rows = "name,sid,type,member_of\nCORP\\ops,S-1-5-21-9-9-9-700,group,\nCORP\\ann,S-1-5-21-9-9-9-701,user,ops\n";
    std::fs::write(&file, rows).unwrap();
    let address = lab.samba.address("admin", "files");
    let settings = Settings { accounts: Some(file), ..lab.settings() };
    let mut target = WindowsTarget::connect(
        address.parse().unwrap(),
        Credential::Password(&lab.samba.password),
        &settings,
    )
    .await
    .unwrap();
    assert_eq!(users(&mut target).await, [r"CORP\ann", r"LAB\bob", r"LAB\зоя"]);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn what_is_pulled_only_needs_adopting() {
    let lab = Lab::start().await;
    let entries = "D:PAI(D;OI;SD;;;bob)(A;OICI;FA;;;BA)(A;CINPIO;0x1200a9;;;staff)(A;OICIIO;FA;;;CO)";
    lab.create(&["/pulled"]).await;
    lab.setup.set("/pulled", sddl(entries)).await;
    lab.create(&["/pulled/a", "/pulled/a/b.txt"]).await;
    let mut target = lab.target().await;
    apply(&mut target, &set([acl("/pulled/a/b.txt", [allow("S-1-5-21-7-7-7-7", &[Write])])])).await;

    let pulled = target.pull("/").await.unwrap().declarations;
    let permissions = pulled.iter().skip(1).flat_map(|declaration| &declaration.permissions);
    assert_eq!(
        permissions.map(ToString::to_string).collect::<Vec<_>>(),
        [
            r"deny LAB\bob 0x10000 (all, objects)",
            r"allow BUILTIN\Administrators full",
            r"allow LAB\staff read, execute (direct_children_only, containers)",
            "allow CREATOR OWNER full (children_only)",
            "allow S-1-5-21-7-7-7-7 write",
        ]
    );
    let (plan, applied) = apply(&mut target, &set(pulled)).await;
    assert!(plan.changes.iter().all(|change| change.action == Action::Adopt) && applied.paths.is_empty());
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn only_an_owner_and_only_what_is_inherited_can_be_declared() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let own = "(A;OICI;FA;;;BA)(A;;FR;;;tim)";
    lab.setup.set(FOLDER, sddl(&format!("D:PAI{own}"))).await;

    apply(&mut target, &parsed("acl { '/temp/items_dir': owner => 'bob' }")).await;
    assert_eq!(lab.setup.get(FOLDER).await.owner, Some(sid(BOB)));
    lab.assert_entries(FOLDER, own).await;

    apply(&mut target, &parsed("acl { '/temp/items_dir': purge => true }")).await;
    lab.assert_entries(FOLDER, "(A;OICIID;FA;;;BA)").await;
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn resources_of_the_puppet_module_for_one_path_are_joined() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let manifest = |resources: &str| parsed(&format!("# dialect: puppetlabs-acl\n{resources}"));
    let removal =
        "acl { old: target => temp, purge => listed_permissions, permissions => { identity => bob } }";
    let staff = "acl { temp: permissions => { identity => staff, rights => [read] } }";
    let others = "
        acl { '/TEMP': permissions => { identity => tim, rights => [full], perm_type => deny } }
        acl { '/temp/tempfile.txt': permissions => { identity => 'CREATOR GROUP', rights => [read] } }";
    let staying = "(A;;FR;;;bob)(A;OICIID;FA;;;BA)";
    lab.setup.set("/temp", sddl(&format!("D:AI(A;OICI;FA;;;bob){staying}"))).await;
    let alone = target.plan(&manifest(removal)).await.unwrap();
    assert_eq!(changes(&alone), [r"/temp Remove allow LAB\bob full"]);

    let (plan, _) = apply(&mut target, &manifest(&[removal, staff, others].concat())).await;

    lab.assert_entries("/temp", &format!("(D;OICI;FA;;;tim)(A;OICI;FR;;;staff){staying}")).await;
    assert!(plan.warnings[0].message.contains("CREATOR GROUP read` is left out"), "{plan:?}");
    for (parameter, cause) in [
        ("purge => true", "would remove the entries of the other"),
        ("purge => listed_permissions", "adds the entry that this one removes"),
        ("inherit_parent_permissions => false", "with another"),
    ] {
        let second = staff.replace("temp:", &format!("'/temp': {parameter},"));
        assert_fails(target.plan(&manifest(&format!("{staff}{second}"))).await, cause);
    }
}
