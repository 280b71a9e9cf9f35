//! Files of descriptors and of accounts, as people save them. These tests need no server.

use crate::{
    fixture::{access, acl, allow, apply, assert_fails, set},
    random::Random,
    server::sddl,
};
use charter_acl::{Declaration, Error, Right, Target};
use charter_acl_windows::{Settings, WindowsTarget};
use charter_security_descriptor::{AceType, Descriptor};
use std::{fs, path::Path};

const ACCOUNTS: &str = "#TYPE System.Management.Automation.PSCustomObject
\"name\",\"sid\",\"type\",\"member_of\"
CORP\\ann,S-1-5-21-9-9-9-1,user,leads
CORP\\Jörg,S-1-5-21-9-9-9-2,user,
CORP\\leads,S-1-5-21-9-9-9-3,group,CORP\\staff;leads
CORP\\staff,S-1-5-21-9-9-9-4,group,
OTHER\\ann,S-1-5-21-8-8-8-1,user,
";
const JOERG: &str = "S-1-5-21-9-9-9-2";
const SAVED: &str = "папка
D:PAI(A;OICI;0x1f01ff;;;BA)S:AI(AU;SA;FA;;;WD)
папка\\a.txt
D:AI(A;ID;FA;;;BA)
other\\
D:(A;;0x001F01FF;;;BA)
";

pub(crate) fn open(folder: &Path, descriptors: &[u8], accounts: &[u8]) -> Result<WindowsTarget, Error> {
    fs::write(folder.join("acls"), descriptors).unwrap();
    fs::write(folder.join("accounts.csv"), accounts).unwrap();
    let settings = Settings { state: folder.join("state"), accounts: Some(folder.join("accounts.csv")) };
    WindowsTarget::open(&folder.join("acls"), "ann", &settings)
}

fn staff_may_modify(path: &str) -> charter_acl::Set {
    set([Declaration { inherit_parent_permissions: None, ..acl(path, [allow("staff", &[Right::Modify])]) }])
}

#[tokio::test]
async fn every_encoding_gives_the_same_result_and_is_kept() {
    let encodings: [fn(&str) -> Vec<u8>; 5] = [
        |text| text.into(),
        |text| format!("\u{feff}{}", text.replace('\n', "\r\n")).into(),
        |text| text.replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| format!("\u{feff}{text}\n").encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    let expected = SAVED
        .replace("(A;OICI;0x1f01ff;;;BA)", "(A;OICI;0x1301bf;;;S-1-5-21-9-9-9-4)(A;OICI;FA;;;BA)")
        .replace("D:AI(A;ID", "D:AI(A;ID;0x1301bf;;;S-1-5-21-9-9-9-4)(A;ID");
    for encode in encodings {
        let folder = tempfile::tempdir().unwrap();
        let mut target = open(folder.path(), &encode(SAVED), &encode(ACCOUNTS)).unwrap();
        let (plan, applied) = apply(&mut target, &staff_may_modify("Папка")).await;
        assert_eq!(access(&plan, "/папка/a.txt"), [r"CORP\ann +modify -"]);
        assert_eq!(fs::read(folder.path().join("acls")).unwrap(), encode(&expected));
        target.undo(&applied.id, None).await.unwrap();
        assert_eq!(fs::read(folder.path().join("acls")).unwrap(), encode(&SAVED.replace("0x1f01ff", "FA")));
    }
}

#[tokio::test]
async fn a_binary_descriptor_keeps_its_conditions_and_audit_entries() {
    let mut before = sddl("O:SYD:P(A;;FR;;;WD)(A;;FA;;;BA)S:(AU;SA;FA;;;WD)");
    let conditional = &mut before.dacl.as_mut().unwrap().entries.as_mut().unwrap()[0];
    (conditional.kind, conditional.data) = (AceType::new(9).unwrap(), b"artx".to_vec());
    let bytes = before.to_bytes().unwrap();
    let folder = tempfile::tempdir().unwrap();
    for (is_text, saved) in [(true, format!("0x{}\n", hex::encode(&bytes)).into()), (false, bytes)] {
        let mut target = open(folder.path(), &saved, ACCOUNTS.as_bytes()).unwrap();
        let (plan, _) = apply(&mut target, &staff_may_modify("/")).await;
        assert!(plan.warnings[0].message.starts_with("conditional entries are not evaluated"));
        let read = fs::read(folder.path().join("acls")).unwrap();
        let read = if is_text { hex::decode(read[2..].trim_ascii()).unwrap() } else { read };
        let after = Descriptor::from_bytes(&read).unwrap();
        assert_eq!((&after.entries().unwrap()[1..], &after.sacl), (before.entries().unwrap(), &before.sacl));
    }
}

#[tokio::test]
async fn wrong_files_and_names_are_explained() {
    let folder = tempfile::tempdir().unwrap();
    let open = |descriptors: &[u8], accounts: &str| open(folder.path(), descriptors, accounts.as_bytes());
    for (descriptors, message) in [
        (&b""[..], "the file is empty"),
        (b"a\nD:(A;;FA;;;XX)\n", "line 2: invalid SDDL at character 4"),
        (b"a\nD:\nb\n", "line 3: no descriptor follows"),
        (b"a\n\nb\nD:\n", "line 2: the descriptor is empty"),
        (b"a\nD:\na\\\nD:\n", "line 4: /a is listed twice"),
        (b"a\nD:\nA\\b\nD:\n", "another spelling"),
        (b"a\nD:\na\\b\\c\nD:\n", "/a/b is missing"),
        (b"J\xf6rg\nD:\n", "neither UTF-8 nor UTF-16"),
        (b"a\0b\nD:P\n", "a NUL character"),
        (b"a\rD:\r", "CR alone"),
        (b"\x01\x00\x04\x80", "cut off"),
    ] {
        assert_fails(open(descriptors, ACCOUNTS).map(drop), message);
    }
    assert_fails(open(b"D:", "name;sid\na;b\n").map(drop), "the columns are name, sid, type and member_of");
    assert_fails(open(b"D:", &ACCOUNTS.replace("user,leads", "user,x")).map(drop), "`x`, which has no row");

    let mut target = open(SAVED.as_bytes(), ACCOUNTS).unwrap();
    for (identity, message) in [("ann", "add the domain"), ("tom", "add it to the file of accounts")] {
        assert_fails(target.plan(&set([acl("other", [allow(identity, &[Right::Read])])])).await, message);
    }
    let many = (0..2000).map(|rid| allow(&format!("S-1-5-21-1-1-1-{rid}"), &[Right::Read]));
    assert_fails(target.plan(&set([acl("other", many.collect::<Vec<_>>())])).await, "Windows allows 65,535");
    let exact = Declaration { purge: true, ..acl("other", [allow("jörg", &[Right::Full])]) };
    assert_eq!(target.plan(&set([exact])).await.unwrap().lockouts[0].user, r"BUILTIN\Administrators");
}

#[tokio::test]
async fn rows_that_repeat_their_folder_are_left_out_first() {
    let files = (0..10_050).map(|n| format!("c:\\top\\{n}\nD:AI(A;ID;FA;;;BA)\n"));
    let last = "c:\\top\\last\nD:AI(D;;SD;;;WD)(A;ID;FA;;;BA)\n";
    let saved = format!("c:\\top\nD:P(A;OICI;FA;;;BA)\n{}{last}", files.collect::<String>());
    let folder = tempfile::tempdir().unwrap();
    let mut target = open(folder.path(), saved.as_bytes(), ACCOUNTS.as_bytes()).unwrap();
    let plan = target.plan(&staff_may_modify("C:/top")).await.unwrap();
    assert_eq!(
        (plan.access.len(), plan.access_omitted, &*plan.access[9999].path),
        (10_000, 52, "c:/top/last")
    );
}

#[tokio::test]
async fn damaged_files_are_refused_or_can_be_planned() {
    let folder = tempfile::tempdir().unwrap();
    let mut planned = 0;
    for seed in 0..1000 {
        let mut random = Random(seed);
        let mut files = [SAVED, ACCOUNTS].map(Vec::from);
        let file = &mut files[random.below(2)];
        let position = random.below(file.len());
        let any = random.below(256) as u8;
        file[position] = random.pick(&[0, b'\n', b'\\', b';', b'"', b'.', any, any]);
        let Ok(mut target) = open(folder.path(), &files[0], &files[1]) else { continue };
        let pulled = target.pull("/").await.unwrap().declarations;
        match target.plan(&set(pulled)).await {
            Ok(plan) => {
                assert!(!plan.changes.is_empty(), "seed {seed}");
                planned += 1;
            }
            Err(error) => assert!(!error.to_string().contains("does not show"), "seed {seed}: {error}"),
        }
    }
    assert!(planned > 150, "{planned}");
}

#[tokio::test]
async fn accounts_are_read_as_spreadsheets_save_them() {
    let saved =
        "Name;SID;Type;Member Of\nann;S-1-5-21-7-8-9-1104;User;staff\nstaff;S-1-5-21-7-8-9-1201;Group;\n";
    let folder = tempfile::tempdir().unwrap();
    for text in [
        saved.to_owned(),
        saved.replace(';', "\t"),
        saved.replace('\n', "\r"),
        saved.replace('\n', "\n  \n;;;\n# a comment\n"),
        format!("sep=;\n{saved}"),
    ] {
        let mut target = open(folder.path(), ORDERS, text.as_bytes()).unwrap();
        let plan = target.plan(&staff_may_modify("orders")).await.unwrap();
        assert_eq!(access(&plan, "/orders"), ["ann +modify -"], "{text}");
    }
    let wrong = saved.replace("Group", "Team");
    assert_fails(open(folder.path(), ORDERS, wrong.as_bytes()).map(drop), "line 3: `type` is neither");
}

#[tokio::test]
async fn an_undo_restores_no_entry_that_the_parent_has_lost_since() {
    let saved = format!(
        "lab/\nO:BAD:PAI(A;OICI;FA;;;BA)(A;OICI;FA;;;{JOERG})\nlab/sub/\nO:BAD:AI(A;OICIID;FA;;;BA)(A;OICIID;FA;;;{JOERG})\n"
    );
    let folder = tempfile::tempdir().unwrap();
    let mut target = open(folder.path(), saved.as_bytes(), ACCOUNTS.as_bytes()).unwrap();
    let only_administrators = |path| Declaration {
        purge: true,
        inherit_parent_permissions: Some(false),
        ..acl(path, [allow("S-1-5-32-544", &[Right::Full])])
    };
    let (_, first) = apply(&mut target, &set([only_administrators("lab/sub")])).await;
    apply(&mut target, &charter_acl::Set::new("other", vec![only_administrators("lab")]).unwrap()).await;
    assert_fails(target.undo(&first.id, None).await, "the permissions of /lab were changed later");
}

const ORDERS: &[u8] = b"orders/\nO:BAG:BAD:AI(A;OICIID;FA;;;BA)\n";

#[tokio::test]
async fn a_heading_is_read_in_any_spelling_or_named() {
    let folder = tempfile::tempdir().unwrap();
    let with = |heading| open(folder.path(), ORDERS, ACCOUNTS.replace("member_of", heading).as_bytes());
    for heading in ["MemberOf", "Member Of"] {
        let plan = with(heading).unwrap().plan(&staff_may_modify("orders")).await.unwrap();
        assert_eq!(access(&plan, "/orders"), [r"CORP\ann +modify -"]);
    }
    assert_fails(with("groups").map(drop), "no column `groups`");
}

#[tokio::test]
async fn a_group_without_rows_of_members_and_a_primary_group_are_not_taken_for_known() {
    let folder = tempfile::tempdir().unwrap();
    let rows = "name,sid,type,member_of\nann,S-1-5-21-9-9-9-1104,user,Domain Users\n\
                Domain Users,S-1-5-21-9-9-9-513,group,\nstaff,S-1-5-21-9-9-9-1201,group,\n";
    let mut target = open(folder.path(), ORDERS, rows.as_bytes()).unwrap();
    for (group, expected) in [
        ("staff", &["members of staff +full -"][..]),
        ("Domain Users", &["ann +full -", "members of Domain Users +full -"]),
    ] {
        let plan = target.plan(&set([acl("orders", [allow(group, &[Right::Full])])])).await.unwrap();
        assert_eq!(access(&plan, "/orders"), expected);
    }
}

#[tokio::test]
async fn a_file_without_a_dialect_is_warned_of_where_the_two_differ() {
    let folder = tempfile::tempdir().unwrap();
    let mut target = open(folder.path(), ORDERS, b"").unwrap();
    let users = |rest: &str| format!("permissions => [{{ identity => 'Users', {rest} }}]");
    let deny_last = users("rights => [read] }, { identity => 'Guests', rights => [full], type => deny");
    for (first_line, parameters, difference) in [
        ("", users("rights => [write]"), Some("the rights of `allow Users write`")),
        ("", users("rights => [read], type => deny"), Some("the rights of `deny Users read`")),
        ("", deny_last, Some("the order")),
        (
            "",
            users("rights => [full]") + ", inherit_parent_permissions => false",
            Some("inherited entries stay"),
        ),
        ("", users("rights => [modify]"), None),
        ("# dialect: arm16", users("rights => [write]"), None),
    ] {
        let text = format!("{first_line}\nacl {{ orders: {parameters} }}");
        let plan = target.plan(&set(charter_acl::parse("a.pp", &text).unwrap())).await.unwrap();
        match (plan.warnings.as_slice(), difference) {
            ([warning], Some(difference)) => assert!(warning.message.contains(difference), "{warning:?}"),
            (warnings, difference) => assert_eq!((warnings, difference), (&[][..], None), "{text}"),
        }
    }
    apply(&mut target, &set([acl("orders", [allow("Users", &[Right::Write])])])).await;
    let pulled = target.pull("orders").await.unwrap().declarations;
    assert!(charter_acl::write(charter_acl::Notation::Puppet, &pulled).starts_with("# dialect: arm16"));
}

/// None of these changes gives anything today, so the list of who gains and loses is the same with them.
#[tokio::test]
async fn steps_that_the_plan_does_not_show_are_refused() {
    let saved = "lab/\nO:BAG:BAD:PAI(A;OICI;FA;;;BA)\nlab/new/\nO:BAG:BAD:AI(A;OICIID;FA;;;BA)\n";
    let folder = tempfile::tempdir().unwrap();
    let mut target = open(folder.path(), saved.as_bytes(), b"").unwrap();
    let honest = target.plan(&set([acl("lab/new", [allow("Users", &[Right::Read])])])).await.unwrap();
    let read = "(A;OICI;FR;;;BU)";
    let later = "(A;OICI;FR;;;BU)(A;OICIIO;FA;;;BU)";
    let inherited = "FR;;;BU)(A;OICIID;FA;;;BA)";
    for (from, to) in [
        (read.to_owned(), later.to_owned()),
        (format!("AI{read}"), format!("AI{later}")),
        (inherited.to_owned(), format!("{inherited}(A;OICIIOID;FA;;;BU)")),
        (format!("G:BAD:AI{read}"), format!("G:BUD:AI{read}")),
        (r#"["lab",0,0]"#.to_owned(), r#"["lab",0,1]"#.to_owned()),
    ] {
        let steps = honest.steps.to_string();
        assert!(steps.contains(&from), "{from} in {steps}");
        let steps = serde_json::from_str(&steps.replace(&from, &to)).unwrap();
        let refusal = target.apply(&charter_acl::Plan { steps, ..honest.clone() }, None).await;
        assert_fails(refusal, "the plan does not show what it would do");
    }
    assert_eq!(fs::read_to_string(folder.path().join("acls")).unwrap(), saved);
    target.apply(&honest, None).await.unwrap();
}
