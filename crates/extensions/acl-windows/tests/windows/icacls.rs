//! What `icacls /save` writes: abbreviations, no owners, and conditions. These tests need no server.

use crate::{
    files::open,
    fixture::{access, acl, allow, apply, assert_fails, changes, parsed, set},
};
use charter_acl::{Action, Right, Target};
use std::fs;

const ACCOUNTS: &str = r"name,sid,type,member_of
CORP\ann,S-1-5-21-7-8-9-1104,user,Domain Admins
CORP\Domain Admins,S-1-5-21-7-8-9-512,group,
CORP\Administrator,S-1-5-21-7-8-9-500,user,
";
const WITH_CREATORS: &str = r"orders
D:AI(A;OICIIO;FA;;;CO)(A;OICIID;FA;;;BA)
orders\by-administrators.txt
D:AI(A;ID;FA;;;BA)
orders\march
D:AI(A;ID;FA;;;S-1-5-21-7-8-9-1104)(A;OICIIOID;FA;;;CO)(A;OICIID;FA;;;BA)
orders\march\a.txt
D:AI(A;ID;FA;;;LA)(A;ID;FA;;;BA)
";

#[tokio::test]
async fn what_a_plan_does_not_change_is_written_back_as_it_was() {
    let letters = "RO LA LG DA DU DG DC DD CA SA EA PA CN AP KA EK RS S-1-5-21-4-5-6-513".split(' ');
    let abbreviated: String = letters.map(|account| format!("(A;OICI;FR;;;{account})")).collect();
    let conditional =
        r#"(XA;OICI;FR;;;BU;(WIN://SYSAPPID Contains "a)"))S:AI(RA;ID;;;;WD;("IMAGELOAD",TU,0x0,1))"#;
    for saved in [
        format!("orders\nO:LAG:DUD:AI{abbreviated}\n"),
        format!(".\\orders\nD:AI{conditional}\n"),
        WITH_CREATORS.to_owned(),
        WITH_CREATORS.replace('\n', "  \n"),
        WITH_CREATORS.replace("FA;;;CO", "GA;;;CO"),
    ] {
        for accounts in [ACCOUNTS, ""] {
            let folder = tempfile::tempdir().unwrap();
            let read = || fs::read_to_string(folder.path().join("acls")).unwrap();
            let mut target = open(folder.path(), saved.as_bytes(), accounts.as_bytes()).unwrap();
            let pulled = target.pull("/").await.unwrap().declarations;
            let plan = target.plan(&set(pulled)).await.unwrap();
            assert!(plan.changes.iter().all(|change| change.action == Action::Adopt), "{plan:?}");

            let (_, applied) =
                apply(&mut target, &set([acl("orders", [allow("Guests", &[Right::Full])])])).await;

            let added = ["(A;OICI;FA;;;BG)", "(A;OICIID;FA;;;BG)", "(A;ID;FA;;;BG)"];
            assert_eq!(added.iter().fold(read(), |text, entry| text.replace(entry, "")), saved);
            let mut without_accounts = open(folder.path(), read().as_bytes(), b"").unwrap();
            without_accounts.undo(&applied.id, None).await.unwrap();
            assert_eq!(read(), saved);
        }
    }
}

#[tokio::test]
async fn an_abbreviation_is_an_account_of_the_table_only_if_nothing_else_fits() {
    let plan = async |accounts: &str, identity: &str| {
        let folder = tempfile::tempdir().unwrap();
        let saved = b"orders\nD:(A;;FA;;;DA)(A;;FA;;;LA)\n";
        let mut target = open(folder.path(), saved, accounts.as_bytes()).unwrap();
        let file =
            format!("acl {{ orders: ensure => absent, permissions => [{{ identity => '{identity}' }}] }}");
        target.plan(&parsed(&file)).await.unwrap()
    };
    for identity in ["Domain Admins", "S-1-5-21-7-8-9-512", "Domain Admins (DA)"] {
        assert_eq!(access(&plan(ACCOUNTS, identity).await, "/orders"), [r"CORP\ann + -full"]);
    }
    let two_domains = format!("{ACCOUNTS}OTHER\\Admins,S-1-5-21-4-5-6-512,group,\n");
    for identity in ["Domain Admins", "Administrator"] {
        let plan = plan(&two_domains, identity).await;
        assert!(plan.changes.is_empty() && plan.warnings[0].message.contains("count as two accounts"));
    }
    let stated = plan(&ACCOUNTS.replace("S-1-5-21-7-8-9-500", "LA"), "Administrator").await;
    assert_eq!(changes(&stated), [r"/orders Remove allow CORP\Administrator full"]);
    let by_sid = plan(&ACCOUNTS.replace("S-1-5-21-7-8-9-500", "LA"), "S-1-5-21-7-8-9-500").await;
    assert!(by_sid.warnings.iter().any(|one| one.message.contains("count as two accounts")));
}

#[tokio::test]
async fn the_rights_of_creators_change_only_where_the_creator_is_known() {
    let folder = tempfile::tempdir().unwrap();
    let narrower = set([acl("orders", [allow("CREATOR OWNER", &[Right::Modify])])]);
    let mut target = open(folder.path(), WITH_CREATORS.as_bytes(), ACCOUNTS.as_bytes()).unwrap();
    assert_fails(target.plan(&narrower).await, "/orders/by-administrators.txt would inherit a new entry");
    let removal = target.plan(&parsed("acl { orders: purge => true }")).await.unwrap();
    assert_eq!(access(&removal, "/orders/march"), [r"CORP\ann + -full"]);

    let with_owner = WITH_CREATORS.replace("administrators.txt\n", "administrators.txt\nO:BA");
    let mut target = open(folder.path(), with_owner.as_bytes(), ACCOUNTS.as_bytes()).unwrap();
    let (plan, _) = apply(&mut target, &narrower).await;
    assert!(plan.warnings[0].message.contains("does not name its creator"));
    let saved = fs::read_to_string(folder.path().join("acls")).unwrap();
    assert!(saved.ends_with("D:AI(A;ID;0x1301bf;;;LA)(A;ID;FA;;;BA)\n"), "{saved}");

    // The creator of a new file is in no table, and the plan did not show them.
    let folder = tempfile::tempdir().unwrap();
    let saved = "orders\nO:BAD:AI(A;OICI;FA;;;BA)\n";
    let mut target = open(folder.path(), saved.as_bytes(), b"").unwrap();
    let plan = target.plan(&narrower).await.unwrap();
    let with_new_file = format!("{saved}orders\\n.txt\nO:S-1-5-21-7-8-9-1105D:AI(A;ID;FA;;;BA)\n");
    fs::write(folder.path().join("acls"), with_new_file).unwrap();
    assert_fails(target.apply(&plan, None).await, "would gain or lose");
}
