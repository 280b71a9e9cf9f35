//! Inheritance and access against what smbd itself creates and grants.

use crate::{
    fixture::{Lab, TREE, acl, allow, apply, kind_of, set},
    random::{Random, count},
    server::{COMPARED, TIM, sddl, sid, users},
};
use charter_acl::{Affects, ChildTypes, Permission, Right};
use charter_security_descriptor::{Descriptor, rights};

/// For each path of `TREE`: the flags of the entry, `-` for none, and `+` after them if it grants access there.
#[rustfmt::skip]
const FLAG_TABLE: [(Affects, ChildTypes, [&str; 5]); 13] = [
    (Affects::All, ChildTypes::All, ["OICI+", "OICIID+", "OICIID+", "ID+", "ID+"]),
    (Affects::All, ChildTypes::Objects, ["OI+", "OIIOID", "OIIOID", "ID+", "ID+"]),
    (Affects::All, ChildTypes::Containers, ["CI+", "CIID+", "CIID+", "-", "-"]),
    (Affects::SelfOnly, ChildTypes::All, ["+", "-", "-", "-", "-"]),
    (Affects::ChildrenOnly, ChildTypes::All, ["OICIIO", "OICIID+", "OICIID+", "ID+", "ID+"]),
    (Affects::ChildrenOnly, ChildTypes::Objects, ["OIIO", "OIIOID", "OIIOID", "ID+", "ID+"]),
    (Affects::ChildrenOnly, ChildTypes::Containers, ["CIIO", "CIID+", "CIID+", "-", "-"]),
    (Affects::SelfAndDirectChildren, ChildTypes::All, ["OICINP+", "ID+", "-", "-", "ID+"]),
    (Affects::SelfAndDirectChildren, ChildTypes::Objects, ["OINP+", "-", "-", "-", "ID+"]),
    (Affects::SelfAndDirectChildren, ChildTypes::Containers, ["CINP+", "ID+", "-", "-", "-"]),
    (Affects::DirectChildrenOnly, ChildTypes::All, ["OICINPIO", "ID+", "-", "-", "ID+"]),
    (Affects::DirectChildrenOnly, ChildTypes::Objects, ["OINPIO", "-", "-", "-", "ID+"]),
    (Affects::DirectChildrenOnly, ChildTypes::Containers, ["CINPIO", "ID+", "-", "-", "-"]),
];

/// These rows include the eight examples of inheritance in ARM-16.
#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn every_strategy_reaches_existing_and_new_objects_alike() {
    let lab = Lab::start().await;
    let mut target = lab.target().await;
    let tim = lab.client("tim").await;
    for (row, (affects, child_types, expected)) in FLAG_TABLE.into_iter().enumerate() {
        // The first tree gets its entries from the target. In the second one, only the top does.
        let new = TREE.map(|path| path.replace("/temp/", "/new/").replace("/new/", &format!("/new{row}/")));
        let top = format!("/new{row}");
        lab.create(&[&top]).await;
        let permission = Permission { affects, child_types, ..allow("tim", &[Right::Read]) };
        let declared = set([acl("/temp", [permission.clone()]), acl(&top, [permission])]);
        let (plan, _) = apply(&mut target, &declared).await;
        lab.create(&new.iter().skip(1).map(String::as_str).collect::<Vec<_>>()).await;
        for (n, expected) in expected.into_iter().enumerate() {
            let flags = expected.trim_end_matches('+');
            let is_granted = expected.ends_with('+');
            let entry = sddl(&if flags == "-" { "D:".to_owned() } else { format!("D:(A;{flags};FR;;;tim)") });
            for path in [TREE[n], if n == 0 { &top } else { &new[n] }] {
                let mut found = lab.setup.get(path).await.dacl.unwrap().entries.unwrap();
                found.retain(|ace| ace.sid == sid(TIM));
                assert_eq!(found, entry.entries().unwrap(), "{affects} {child_types} {path}");
                assert_eq!(
                    tim.may(path, rights::READ_DATA).await,
                    is_granted,
                    "{affects} {child_types} {path}"
                );
            }
        }
        assert_eq!(plan.lockouts, []);
    }
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn no_propagate_alone_is_the_same_as_self_only() {
    let lab = Lab::start().await;
    lab.setup.set("/temp", sddl("D:AI(A;NP;FR;;;tim)(A;OICIID;FA;;;BA)")).await;
    lab.create(&["/temp/new", "/temp/new.txt"]).await;
    lab.assert_entries("/temp/new", "(A;OICIID;FA;;;BA)").await;
    lab.assert_entries("/temp/new.txt", "(A;ID;FA;;;BA)").await;
    let permission = Permission { affects: Affects::SelfOnly, ..allow("tim", &[Right::Read]) };
    let (_, applied) = apply(&mut lab.target().await, &set([acl("/temp", [permission])])).await;
    assert_eq!(applied.paths, [""; 0]);
}

#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn random_trees_inherit_and_grant_as_computed() {
    let lab = Lab::start().await;
    let mut clients = Vec::new();
    for (name, token) in users() {
        clients.push((lab.client(name).await, token));
    }
    let mut objects = 0;
    for seed in 0..count("trees", 60, 10_000) {
        let top = format!("/{seed}");
        for (path, created) in lab.random_tree(&top, &mut Random(seed)).await {
            let parent = lab.setup.get(path.rsplit_once('/').unwrap().0).await;
            let text = |descriptor: &Descriptor| descriptor.to_sddl(None).unwrap();
            let inherited = created.inherited_from(&parent, kind_of(&path));
            assert!(created.entries() == Some(&inherited), "{path}: {} in {}", text(&created), text(&parent));
            let descriptor = lab.setup.get(&path).await;
            for (client, token) in &clients {
                let computed = descriptor.access_in(Some(&parent), token) & COMPARED;
                let context = || format!("{path}: {} in {} for {token:?}", text(&descriptor), text(&parent));
                assert_eq!(client.granted(&path).await, computed, "{}", context());
            }
            objects += 1;
        }
        std::fs::remove_dir_all(lab.samba.shared_folder().join(seed.to_string())).unwrap();
    }
    eprintln!("{objects} objects");
}
