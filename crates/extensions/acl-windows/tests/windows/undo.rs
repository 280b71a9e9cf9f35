//! Undo, history and the causes of drift, on a real server.

use crate::{
    fixture::{Lab, TOP_FILE, TOP_FOLDER, TREE, acl, allow, apply, assert_fails, changes, set},
    server::sddl,
};
use charter_acl::{Declaration, Right, Target};

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn undo_also_reaches_what_was_created_since() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let before = lab.descriptors(&TREE).await;
    let declared =
        Declaration { owner: Some("bob".into()), ..acl("/temp", [allow("tim", &[Right::Modify])]) };
    let (_, applied) = apply(&mut target, &set([declared.clone()])).await;
    lab.create(&["/temp/new", "/temp/new/new.txt"]).await;
    std::fs::remove_file(lab.samba.shared_folder().join("temp/tempfile.txt")).unwrap();

    let undone = target.undo(&applied.id, Some("a mistake")).await.unwrap();
    assert_eq!(lab.descriptors(&TREE[..4]).await, before[..4]);
    lab.assert_entries("/temp/new/new.txt", "(A;ID;FA;;;BA)").await;
    assert_fails(target.undo(&applied.id, None).await, "the state has moved");
    assert_fails(target.undo("99", None).await, "has no apply 99");

    let plan = target.plan(&set([declared.clone()])).await.unwrap();
    let cause = target.causes(&plan).await.unwrap().remove(0);
    assert_eq!((cause.by.as_deref(), cause.reason.as_deref()), (Some("admin"), Some("a mistake")));
    let history = target.history("test").await.unwrap();
    let summaries: Vec<_> = history.iter().map(|record| &record.summary).collect();
    assert_eq!(summaries, ["undo of 1: 6 objects", "apply: 5 objects"]);

    target.undo(&undone.id, None).await.unwrap();
    assert_eq!(target.plan(&set([declared])).await.unwrap().changes, []);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_direct_change_is_drift_and_no_undo_overrides_it() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let declared = set([acl("/temp", [allow("tim", &[Right::Read])])]);
    let (_, applied) = apply(&mut target, &declared).await;
    lab.setup.set(TOP_FILE, sddl("D:AI(A;ID;FA;;;WD)")).await;
    let changed = lab.descriptors(&TREE).await;
    assert_fails(target.undo(&applied.id, None).await, "/temp/tempfile.txt were changed later");
    assert_eq!(lab.descriptors(&TREE).await, changed);

    let plan = target.plan(&declared).await.unwrap();
    assert_eq!(changes(&plan), ["/temp Set inherited entries of /temp/tempfile.txt"]);
    assert_eq!(plan.access.last().unwrap().user, "any other user");
    let what = "/temp/tempfile.txt was changed by another program, after apply 1";
    let causes = target.causes(&plan).await.unwrap();
    assert!(matches!(&causes[..], [cause] if cause.path == TOP_FOLDER && cause.what.starts_with(what)));
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_deleted_path_is_forgotten() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    apply(&mut target, &set([acl(TOP_FILE, [allow("tim", &[Right::Read])])])).await;
    std::fs::remove_file(lab.samba.shared_folder().join("temp/tempfile.txt")).unwrap();
    let (plan, _) = apply(&mut target, &set([])).await;
    assert_eq!(changes(&plan), ["/temp/tempfile.txt Remove the set's entries (the path no longer exists)"]);
}
