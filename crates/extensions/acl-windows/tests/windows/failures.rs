//! What goes wrong on a real server: the result is a clear message, and either no change or one that can be continued.

use crate::{
    fixture::{ITEMS_FOLDER, Lab, TOP_FILE, TOP_FOLDER, TREE, acl, allow, apply, assert_fails, deny, set},
    server::sddl,
};
use charter_acl::{
    Affects, Declaration, Error, Permission, Right,
    Right::{Full, Read},
    Target,
};
use charter_acl_windows::{Credential, ShareAddress, WindowsTarget};
use std::{
    io::{Read as _, Write as _},
    net::{Shutdown, TcpListener, TcpStream},
    os::unix::fs::symlink,
    sync::{
        Arc,
        atomic::{AtomicI32, Ordering},
    },
};

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn wrong_declarations_are_refused_with_their_place() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let tim = || [allow("tim", &[Read])];
    let for_children = Permission { affects: Affects::ChildrenOnly, ..allow("tim", &[Read]) };
    for (declaration, message) in [
        (acl("/temp", [allow("tom", &[Read])]), "acl.pp:2:20: unknown identity `tom`"),
        (acl("/temp", [allow(r"OTHER\tim", &[Read])]), "unknown identity"),
        (acl("/temp", [allow("LAB", &[Read])]), "unknown identity"),
        (acl("/temp", [allow("S-1-5-x", &[Read])]), "is not a SID"),
        (acl("/temp", [allow(&"x".repeat(257), &[Read])]), "at most 256 characters"),
        (
            Declaration { owner: Some("未知".into()), ..acl("/temp", tim()) },
            "acl.pp:1:1: unknown identity `未知`",
        ),
        (acl("/temp", [allow("tim", &[Right::Role("x".into())])]), "`role:x` is not a right on Windows"),
        (acl("/temp", [allow("tim", &[Right::Mask(0x100_0000)])]), "is not a mask of rights"),
        (acl("/temp/tempfile.txt", [for_children]), "would apply to nothing on this file"),
        (acl("/temp/missing", tim()), "/temp/missing does not exist"),
        (acl("/temp/tempfile.txt/x", tim()), "does not exist"),
        (acl("/temp/../temp", tim()), "can't contain `.` or `..`"),
        (acl(&"x".repeat(256), tim()), "at most 255 characters"),
        (acl(&"/x".repeat(16_001), tim()), "at most 32000 characters"),
        (acl("c:/temp", tim()), "or use the share `c$`"),
        (acl(r"\\other\files\temp", tim()), "is not in the share"),
        (acl("/", tim()), "its parent is outside the target"),
        (
            acl(r"\\127.0.0.1\FILES\Temp\ITEMS_DIR\", tim()),
            "/temp/items_dir is already declared at acl.pp:1:1",
        ),
    ] {
        assert_fails(target.plan(&set([acl("/temp/items_dir", tim()), declaration])).await, message);
    }
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn wrong_addresses_and_passwords_are_explained() {
    for text in ["smb://host/share", "smb://u@host", "smb://u@host/share/folder", "smb://u:secret@host/share"]
    {
        assert!(!text.parse::<ShareAddress>().unwrap_err().contains("secret"));
    }
    assert_eq!("smb://CORP;a%20b@[::1]/s".parse::<ShareAddress>().unwrap().account(), r"CORP\a b");
    let lab = Lab::start().await;
    let connect = async |share, password| {
        let address = lab.samba.address("admin", share).parse().unwrap();
        WindowsTarget::connect(address, Credential::Password(password), &lab.settings()).await.map(drop)
    };
    assert!(matches!(connect("files", "wrong").await, Err(Error::NotAuthenticated(_))));
    assert_fails(connect("missing", &lab.samba.password).await, "the server has no such share");
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn links_are_neither_changed_nor_followed() {
    let lab = Lab::start().await;
    lab.create(&["/secret", "/secret/key.txt"]).await;
    let folder = lab.samba.shared_folder();
    symlink("../secret", folder.join("temp/link")).unwrap();
    symlink("../secret/key.txt", folder.join("temp/link.txt")).unwrap();
    symlink("..", folder.join("temp/items_dir/loop")).unwrap();
    let before = lab.descriptors(&["/secret", "/secret/key.txt"]).await;
    // Samba resolves links itself on the first two shares, and hides them on the last.
    for (share, user) in [("files", "tim"), ("setup", "зоя"), ("c$", "bob")] {
        let mut target = lab.target_at(&lab.samba.address("admin", share)).await;
        for path in ["/temp/link", "/temp/link/key.txt", "/temp/link.txt"] {
            assert_fails(target.plan(&set([acl(path, [allow(user, &[Read])])])).await, "is a link");
        }
        let (plan, applied) = apply(&mut target, &set([acl("/temp", [allow(user, &[Read])])])).await;
        let warnings: Vec<_> = plan.warnings.iter().map(|warning| warning.message.as_str()).collect();
        assert_eq!(
            warnings,
            Vec::from_iter(
                (share != "c$").then_some("this is a link: it is neither changed nor followed (and 2 more)")
            )
        );
        assert_eq!(applied.paths.len(), TREE.len());
        assert_eq!(lab.descriptors(&["/secret", "/secret/key.txt"]).await, before);
    }
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_file_with_two_names_is_changed_once() {
    let lab = Lab::start().await;
    let folder = lab.samba.shared_folder();
    let tim = || [allow("tim", &[Read])];
    std::fs::hard_link(folder.join("temp/tempfile.txt"), folder.join("temp/twin.txt")).unwrap();
    let mut target = lab.target().await;
    let twice = set([acl("/temp/tempfile.txt", tim()), acl("/temp/twin.txt", tim())]);
    assert_fails(target.plan(&twice).await, "the same object as /temp/tempfile.txt");
    assert_eq!(apply(&mut target, &set([acl("/temp", tim())])).await.0.warnings[0].path, "/temp/twin.txt");
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_plan_is_refused_when_the_state_has_moved() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let declared = set([acl("/temp", [allow("開発", &[Read])])]);
    let plan = target.plan(&declared).await.unwrap();
    lab.setup.set(TOP_FILE, sddl("D:AI(A;;FR;;;bob)(A;ID;FA;;;BA)")).await;
    let before = lab.descriptors(&TREE).await;
    assert_fails(
        target.apply(&plan, None).await,
        "moved: the permissions of /temp/tempfile.txt were changed",
    );

    let plan = target.plan(&declared).await.unwrap();
    lab.create(&["/temp/new.txt"]).await;
    lab.setup.set("/temp/new.txt", sddl("D:AI(A;;FR;;;tim)(A;ID;FA;;;BA)")).await;
    assert_fails(target.apply(&plan, None).await, "moved: /temp/new.txt is new");

    let plan = target.plan(&declared).await.unwrap();
    lab.samba.net(&["sam", "addmem", "開発", "tim"]).unwrap();
    assert_fails(target.apply(&plan, None).await, "moved: who gains and loses");
    assert_eq!(lab.descriptors(&TREE).await, before);

    let (plan, _) = apply(&mut target, &declared).await;
    assert_fails(target.apply(&plan, None).await, "moved: the set `test` was applied");
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_lockout_is_predicted_and_refused() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let permissions = [allow("tim", &[Full]), deny("Administrators", &[Full])];
    let locked = set([Declaration { owner: Some("tim".into()), ..acl(TOP_FILE, permissions) }]);
    let plan = target.plan(&locked).await.unwrap();
    let refusal = charter_acl::apply(&mut target, &plan, None, false).map(drop);
    assert_fails(refusal, r"LAB\admin could no longer change the permissions of /temp/tempfile.txt");
    charter_acl::apply(&mut target, &plan, None, true).unwrap().unwrap().await.unwrap();
    assert_fails(
        target.plan(&locked).await,
        "can't read the permissions of /temp/tempfile.txt: access is denied",
    );
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_user_who_may_change_only_a_part_changes_nothing() {
    let lab = Lab::start().await;
    let for_folders =
        Permission { child_types: charter_acl::ChildTypes::Containers, ..allow("tim", &[Full]) };
    apply(&mut lab.target().await, &set([acl("/temp", [for_folders, allow("tim", &[Read])])])).await;
    let before = lab.descriptors(&TREE).await;
    let mut target = lab.target_at(&lab.samba.address("tim", "files")).await;
    let mut declared = set([acl("/temp", [allow("bob", &[Read])])]);
    declared.name = "other".to_owned();
    assert_fails(target.plan(&declared).await, "/temp is managed by the set `test`");
    declared.declarations[0].target = ITEMS_FOLDER.to_owned();
    let plan = target.plan(&declared).await.unwrap();
    assert!(
        matches!(target.apply(&plan, None).await, Err(Error::Denied(text)) if text.contains("itemfile.txt"))
    );
    assert_eq!(lab.descriptors(&TREE).await, before);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn a_server_that_stores_something_else_is_noticed() {
    let lab = Lab::start().await;
    let mut target = lab.target_at(&lab.samba.address("admin", "posix")).await;
    let plan = target.plan(&set([acl(TOP_FILE, [deny("tim", &[Right::Mask(0x10)])])])).await.unwrap();
    assert_fails(
        target.apply(&plan, None).await,
        "the server stored other permissions on /temp/tempfile.txt",
    );
}

/// Passes connections on to smbd. After each write of a descriptor, `closes` says whether to close the connection.
pub(crate) fn proxy(server: u16, closes: impl Fn() -> bool + Clone + Send + 'static) -> u16 {
    const SET_INFO: u8 = 17;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for mut client in listener.incoming().map(Result::unwrap) {
            let mut server = TcpStream::connect(("127.0.0.1", server)).unwrap();
            [&client, &server].iter().for_each(|stream| stream.set_nodelay(true).unwrap());
            let mut from = server.try_clone().unwrap();
            let mut to = client.try_clone().unwrap();
            let closes = closes.clone();
            std::thread::spawn(move || std::io::copy(&mut client, &mut server));
            std::thread::spawn(move || -> std::io::Result<()> {
                loop {
                    let mut length = [0; 4];
                    from.read_exact(&mut length)?;
                    let mut response = vec![0; u32::from_be_bytes(length) as usize];
                    from.read_exact(&mut response)?;
                    if response[12] == SET_INFO && closes() {
                        return to.shutdown(Shutdown::Both).and(from.shutdown(Shutdown::Both));
                    }
                    to.write_all(&[&length[..], &response].concat())?;
                }
            });
        }
    });
    port
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn after_a_lost_connection_the_plan_resumes_or_is_undone_or_replaced() {
    let lab = Lab::start().await;
    let writes_left = Arc::new(AtomicI32::new(0));
    let counter = writes_left.clone();
    let port = proxy(lab.samba.port, move || counter.fetch_sub(1, Ordering::SeqCst) == 1);
    let address = format!("smb://admin@127.0.0.1:{port}/files");
    let declared = set([acl("/temp", [allow("tim", &[Read])])]);
    let before = lab.descriptors(&TREE).await;
    for way_out in ["resume", "undo", "new plan"] {
        let mut target = lab.target_at(&address).await;
        let plan = target.plan(&declared).await.unwrap();
        // The third write reaches the server, and its response is lost.
        writes_left.store(3, Ordering::SeqCst);
        let result = target.apply(&plan, None).await;
        let Err(Error::Partial { applied, remaining, cause }) = result else { panic!("{result:?}") };
        assert_eq!(
            (applied.paths, remaining.len()),
            (vec![TOP_FOLDER.to_owned(), ITEMS_FOLDER.to_owned()], 3)
        );
        assert!(cause.contains("itemfile.txt: the connection to the server was lost"), "{cause}");

        let mut target = lab.target_at(&address).await;
        assert!(target.history("test").await.unwrap()[0].summary.ends_with("interrupted"));
        if way_out == "resume" {
            let resumed = target.apply(&plan, None).await.unwrap();
            assert_eq!((&resumed.id, resumed.paths.len()), (&applied.id, TREE.len()));
            assert_eq!(target.plan(&declared).await.unwrap().changes, []);
            // An undo is resumed in the same way.
            writes_left.store(2, Ordering::SeqCst);
            assert!(matches!(target.undo(&applied.id, None).await, Err(Error::Partial { .. })));
            lab.target_at(&address).await.undo(&applied.id, None).await.unwrap();
        } else if way_out == "undo" {
            assert_eq!(target.undo(&applied.id, None).await.unwrap().paths.len(), 3);
        } else {
            apply(&mut target, &set([])).await;
        }
        assert_eq!(lab.descriptors(&TREE).await, before, "{way_out}");
    }
}
