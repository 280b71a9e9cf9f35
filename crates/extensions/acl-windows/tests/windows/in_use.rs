//! Files that come and go on a real server, between a plan and the end of its apply.

use crate::{
    failures::proxy,
    fixture::{ITEMS_FOLDER, Lab, TOP_FILE, TREE, acl, allow, assert_fails, set},
    server::sddl,
};
use charter_acl::{Affects, Error, Permission, Right, Set, Target};
use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
};

const AS_CREATED: &str = "(A;ID;FA;;;BA)";
const AS_APPLIED: &str = "(A;ID;FR;;;WD)(A;ID;FA;;;BA)";

fn everyone_may_read() -> Set {
    set([acl("/temp", [allow("Everyone", &[Right::Read])])])
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_plan_and_its_undo_survive_files_that_come_go_and_are_replaced() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let plan = target.plan(&everyone_may_read()).await.unwrap();
    fs::remove_dir_all(lab.samba.shared_folder().join("temp/items_dir")).unwrap();
    lab.create(&["/temp/~$a.txt", "/temp/new", "/temp/new/b.txt"]).await;
    lab.setup.set(TOP_FILE, sddl(&format!("O:bobD:AI{AS_CREATED}"))).await;

    let applied = target.apply(&plan, None).await.unwrap();

    assert_eq!(applied.paths, ["/temp", "/temp/new", "/temp/new/b.txt", TOP_FILE, "/temp/~$a.txt"]);
    assert!(applied.warnings[0].starts_with("new since the plan"), "{applied:?}");
    assert!(applied.warnings[1].starts_with("deleted meanwhile: /temp/items_dir, "), "{applied:?}");
    lab.assert_entries("/temp/new/b.txt", AS_APPLIED).await;
    assert!(target.plan(&everyone_may_read()).await.unwrap().confirms_the_files());

    lab.setup.set(TOP_FILE, sddl(&format!("O:timD:AI{AS_APPLIED}"))).await;
    target.undo(&applied.id, None).await.unwrap();
    for path in ["/temp/new/b.txt", TOP_FILE, "/temp/~$a.txt"] {
        lab.assert_entries(path, AS_CREATED).await;
    }
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn an_apply_passes_over_what_is_deleted_while_it_writes_and_resumes_with_new_files() {
    let lab = Lab::start().await;
    let doomed = lab.samba.shared_folder().join("temp/tempfile.txt");
    let writes = Arc::new(AtomicU32::new(0));
    let port = proxy(lab.samba.port, move || {
        let number = writes.fetch_add(1, Ordering::SeqCst) + 1;
        if number == 3 {
            fs::remove_file(&doomed).unwrap();
        }
        number == 2
    });
    let address = format!("smb://admin@127.0.0.1:{port}/files");
    let mut target = lab.target_at(&address).await;
    let plan = target.plan(&everyone_may_read()).await.unwrap();
    lab.create(&["/temp/a", "/temp/a/early.txt"]).await;
    assert!(matches!(target.apply(&plan, None).await, Err(Error::Partial { .. })));
    lab.create(&["/temp/a/late.txt"]).await;

    let mut target = lab.target_at(&address).await;
    let applied = target.apply(&plan, None).await.unwrap();

    assert_eq!(applied.id, "1");
    assert_eq!(applied.warnings, ["deleted meanwhile: /temp/tempfile.txt"]);
    assert!(target.plan(&everyone_may_read()).await.unwrap().confirms_the_files());
    target.undo(&applied.id, None).await.unwrap();
    for path in ["/temp/a/early.txt", "/temp/a/late.txt"] {
        lab.assert_entries(path, AS_CREATED).await;
    }

    // What is renamed is not gone.
    let temp = lab.samba.shared_folder().join("temp");
    let port = proxy(lab.samba.port, move || {
        if temp.join("a").exists() {
            fs::rename(temp.join("a"), temp.join("renamed")).unwrap();
        }
        false
    });
    let mut target = lab.target_at(&format!("smb://admin@127.0.0.1:{port}/files")).await;
    let plan = target.plan(&everyone_may_read()).await.unwrap();
    assert!(matches!(target.apply(&plan, None).await, Err(Error::Partial { .. })));
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn what_no_reviewer_could_expect_still_voids_the_plan() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let before = lab.descriptors(&TREE[..1]).await;
    lab.create(&["/empty"]).await;
    let for_children = Permission { affects: Affects::ChildrenOnly, ..allow("tim", &[Right::Full]) };
    let plan = target.plan(&set([acl("/empty", [for_children])])).await.unwrap();
    assert_eq!(plan.access, []);
    lab.create(&["/empty/secret.txt"]).await;
    assert_fails(target.apply(&plan, None).await, r"on /empty/secret.txt, LAB\tim would gain");
    fs::remove_dir_all(lab.samba.shared_folder().join("empty")).unwrap();
    assert_fails(target.apply(&plan, None).await, "/empty is gone");

    // A file that was moved in has the inherited entries of another folder.
    let plan = target.plan(&everyone_may_read()).await.unwrap();
    lab.create(&["/temp/moved.txt"]).await;
    lab.setup.set("/temp/moved.txt", sddl("D:AI(D;ID;FA;;;tim)(A;ID;FA;;;BA)")).await;
    assert_fails(target.apply(&plan, None).await, "/temp/moved.txt is new");

    let plan = target.plan(&everyone_may_read()).await.unwrap();
    lab.setup.set(ITEMS_FOLDER, sddl("O:timD:P(A;OICI;FA;;;tim)")).await;
    assert_fails(target.apply(&plan, None).await, "can't read the permissions of /temp/items_dir");
    assert_eq!(lab.descriptors(&TREE[..1]).await, before);
}
