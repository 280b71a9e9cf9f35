//! What a server lists in another spelling, or not at all: it is planned, or the plan says that it may be missing.

use crate::{
    fixture::{Lab, acl, allow, apply, assert_fails, set},
    server::sddl,
};
use charter_acl::{Right::Read, Target, WarningKind};
use std::fs;

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn an_object_is_opened_by_the_name_that_the_server_lists() {
    let lab = Lab::start().await;
    let temp = lab.samba.shared_folder().join("temp");
    // One name keeps the private character by which clients send a last dot. The other gets the dot itself.
    lab.create(&["/temp/Acme", "/temp/Acme/deal.txt", "/temp/Zeta Inc."]).await;
    let before = lab.descriptors(&["/temp/Acme/deal.txt", "/temp/Zeta Inc."]).await;
    fs::rename(temp.join("Acme"), temp.join("Acme Inc.")).unwrap();
    let address = lab.samba.address("admin", "unmangled");
    let declared = set([acl("/temp", [allow("tim", &[Read])])]);

    let (_, applied) = apply(&mut lab.target_at(&address).await, &declared).await;

    for path in ["/temp/Acme Inc.", "/temp/Acme Inc./deal.txt", "/temp/Zeta Inc."] {
        assert!(applied.paths.iter().any(|changed| changed == path), "{path}: {applied:?}");
    }
    // A new connection has listed nothing yet.
    lab.target_at(&address).await.undo(&applied.id, None).await.unwrap();
    fs::rename(temp.join("Acme Inc."), temp.join("Acme")).unwrap();
    assert_eq!(lab.descriptors(&["/temp/Acme/deal.txt", "/temp/Zeta Inc."]).await, before);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_listed_object_that_does_not_open_is_named() {
    let lab = Lab::start().await;
    let temp = lab.samba.shared_folder().join("temp");
    let mut target = lab.target_at(&lab.samba.address("admin", "unmangled")).await;
    let declared = set([acl("/temp", [allow("tim", &[Read])])]);
    fs::write(temp.join("tempfile.txt:old"), "").unwrap();
    let plan = target.plan(&declared).await.unwrap();
    assert!(plan.warns_of(WarningKind::Incomplete));
    assert!(plan.warnings[0].message.contains("/temp/tempfile.txt:old: the server lists it"));

    fs::write(temp.join("tempfile.txt\u{f022}old"), "").unwrap();
    assert_fails(target.plan(&declared).await, "two objects are listed as /temp/tempfile.txt:old");
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_share_that_hides_what_is_unreadable_never_confirms_the_files() {
    let lab = Lab::start().await;
    let declared = set([acl("/temp", [allow("tim", &[Read])])]);
    let mut plain = lab.target().await;
    apply(&mut plain, &declared).await;
    assert!(plain.plan(&declared).await.unwrap().confirms_the_files());
    // Each share has its own journal.
    let mut hiding = lab.target_at(&lab.samba.address("admin", "hiding")).await;
    apply(&mut hiding, &declared).await;
    lab.setup.set("/temp/items_dir", sddl("O:bobD:AI(A;OICIID;FA;;;bob)")).await;

    let plan = hiding.plan(&declared).await.unwrap();

    assert!(plan.changes.is_empty() && plan.warns_of(WarningKind::Incomplete), "{plan:?}");
    assert!(!plan.confirms_the_files());
    let pulled = hiding.pull("/temp").await.unwrap();
    assert!(pulled.warnings[0].contains("access-based enumeration"));
    let from_a_node = charter_acl::remote::read_pulled(&charter_acl::remote::write_pulled(&pulled)).unwrap();
    assert_eq!((from_a_node.warnings, from_a_node.declarations.len()), (pulled.warnings, 1));
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_folder_with_several_pages_of_children_is_listed_to_its_end() {
    let lab = Lab::start().await;
    let paths: Vec<_> = (0..150).map(|number| format!("/temp/items_dir/{number:0200}.txt")).collect();
    lab.create(&paths.iter().map(String::as_str).collect::<Vec<_>>()).await;
    let plan =
        lab.target().await.plan(&set([acl("/temp/items_dir", [allow("tim", &[Read])])])).await.unwrap();
    assert_eq!(plan.access.len(), paths.len() + 3);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn what_cannot_be_read_is_passed_over_and_named() {
    let lab = Lab::start().await;
    lab.create(&["/temp/bob", "/temp/tim"]).await;
    lab.setup.set("/temp/bob", sddl("O:bobD:AI(D;;0x1;;;BA)(A;OICIID;FA;;;BA)")).await;
    lab.setup.set("/temp/tim", sddl("O:timD:P(A;OICI;FA;;;tim)")).await;
    let expected = [
        "passed over: can't list /temp/bob: access is denied",
        "passed over: can't read the permissions of /temp/tim: access is denied",
    ];
    let mut target = lab.target().await;
    let declared = set([acl("/temp", [allow("staff", &[Read])])]);
    assert_eq!(target.pull("/").await.unwrap().warnings, expected);

    let (plan, applied) = apply(&mut target, &declared).await;

    assert_eq!(Vec::from_iter(plan.warnings.iter().map(|warning| &warning.message)), expected);
    assert_eq!(applied.warnings, expected);
    lab.assert_entries("/temp/tempfile.txt", "(A;ID;FR;;;staff)(A;ID;FA;;;BA)").await;
    assert!(!target.plan(&declared).await.unwrap().confirms_the_files());
    assert_eq!(target.undo(&applied.id, None).await.unwrap().warnings, expected);
    assert_fails(target.pull("/temp/tim").await, "access is denied");
}
