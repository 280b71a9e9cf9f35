//! "Who gains and loses" against what smbd grants before and after random plans.

use crate::{
    fixture::{Lab, acl, allow, kind_of},
    random::{Random, count},
    server::{COMPARED, Client, users},
};
use charter_acl::{Affects, ChildTypes, Declaration, Dialect, Effect, Ensure, Plan, Right, Set, Target};
use charter_security_descriptor::ObjectKind;

#[rustfmt::skip]
const BITS: [(&str, u32); 18] = [
    ("full", 0x1F_01FF), ("modify", 0x13_01BF), ("read", 0x89), ("write", 0x116), ("read data", 1), ("write data", 2),
    ("append data", 4), ("read extended attributes", 8), ("write extended attributes", 0x10), ("execute", 0x20),
    ("delete children", 0x40), ("read attributes", 0x80), ("write attributes", 0x100), ("delete", 0x1_0000),
    ("read permissions", 0x2_0000), ("change permissions", 0x4_0000), ("take ownership", 0x8_0000),
    ("synchronize", 0x10_0000),
];

fn declaration(path: &str, random: &mut Random) -> Declaration {
    let identities = ["tim", "BOB", r"LAB\зоя", "staff", "開発", "Everyone", "OWNER RIGHTS", "S-1-5-11"];
    let mut permissions = Vec::new();
    for _ in 0..=random.below(3) {
        let mask = Right::Mask(random.mask() | 0x100);
        let rights = [Right::Full, Right::Modify, Right::Write, Right::Read, Right::Execute, mask];
        let mut permission = allow(random.pick(&identities), &[random.pick(&rights)]);
        permission.rights.extend(random.one_in(4).then_some(Right::List));
        permission.effect = random.pick(&[Effect::Allow, Effect::Allow, Effect::Deny]);
        if kind_of(path) == ObjectKind::Folder {
            permission.affects = random.pick(Affects::WORDS).1;
            permission.child_types = random.pick(ChildTypes::WORDS).1;
        }
        permissions.push(permission);
    }
    let ensure = if random.one_in(6) { Ensure::Absent } else { Ensure::Present };
    Declaration {
        ensure,
        purge: ensure == Ensure::Present && random.one_in(3),
        owner: random.one_in(5).then(|| random.pick(&["tim", "bob", "staff"]).to_owned()),
        inherit_parent_permissions: random.pick(&[Some(true), Some(true), Some(false), None]),
        dialect: random.pick(Dialect::WORDS).1,
        ..acl(path, permissions)
    }
}

/// Returns what each user is granted on each path.
async fn granted(clients: &[(String, Client)], paths: &[String]) -> Vec<(String, String, u32)> {
    let mut granted = Vec::new();
    for (user, client) in clients {
        for path in paths {
            granted.push((user.clone(), path.clone(), client.granted(path).await));
        }
    }
    granted
}

fn predicted(plan: &Plan, user: &str, path: &str) -> [u32; 2] {
    let bits = |name: &String| BITS.iter().find(|(known, _)| known == name).unwrap().1;
    let row = plan.access.iter().find(|row| row.user == user && row.path == path);
    row.map_or([0, 0], |row| {
        [&row.gains, &row.loses].map(|names| names.iter().map(bits).sum::<u32>() & COMPARED)
    })
}

/// Each tree gets two plans of one set, so the second one also removes what the first one managed. Both are undone.
#[tokio::test]
#[ignore = "needs Samba: make test SUITE=file-servers"]
async fn plans_predict_what_the_server_grants() {
    let lab = Lab::start().await;
    // On this share no random deny can lock the administrator out.
    let mut target = lab.target_at(&lab.samba.address("admin", "setup")).await;
    let mut clients = Vec::new();
    let mut differences = 0;
    for (name, _) in users() {
        clients.push((format!(r"LAB\{name}"), lab.client(name).await));
    }
    for seed in 0..count("plans", 24, 1000) / 2 {
        let mut random = Random(seed);
        let tree = lab.random_tree(&format!("/{seed}"), &mut random).await;
        let paths: Vec<String> = tree.into_iter().map(|(path, _)| path).collect();
        let mut applies = Vec::new();
        for _ in 0..2 {
            let first = random.below(paths.len());
            let chosen: Vec<_> =
                paths.iter().filter(|path| **path == paths[first] || random.one_in(3)).collect();
            let declarations = chosen.iter().rev().map(|path| declaration(path, &mut random)).collect();
            let set = Set { name: "random".to_owned(), declarations };
            let descriptors = lab.descriptors(&paths).await;
            let before = granted(&clients, &paths).await;
            let plan = target.plan(&set).await.unwrap();
            if let Some(apply) = charter_acl::apply(&mut target, &plan, None, true).unwrap() {
                applies.push((apply.await.unwrap().id, descriptors));
            }
            for ((user, path, before), (.., after)) in before.iter().zip(granted(&clients, &paths).await) {
                assert_eq!(
                    predicted(&plan, user, path),
                    [after & !before, before & !after],
                    "{user} {path} {plan:#?}"
                );
                differences += u64::from(*before != after);
            }
            assert_eq!(target.plan(&set).await.unwrap().changes, [], "seed {seed}: {plan:#?}");
        }
        for (id, descriptors) in applies.into_iter().rev() {
            target.undo(&id, None).await.unwrap();
            assert_eq!(lab.descriptors(&paths).await, descriptors, "seed {seed}");
        }
    }
    eprintln!("{differences} gains and losses");
    assert!(differences > 40);
}
