//! Random declarations and damaged files. The seed is fixed, so a failure can be repeated.

use crate::stated;
use charter_acl::{
    Affects, ChildTypes, Declaration, Dialect, Effect, Ensure, Error, Notation, Permission, Right, format,
    parse, write,
};
use proptest::{
    collection::{btree_set, vec},
    option,
    prelude::*,
    sample::{Index, select},
    test_runner::RngSeed,
};

const FILES: [(&str, Notation); 2] = [("a.pp", Notation::Puppet), ("a.yaml", Notation::Yaml)];
const PIECES: [&str; 28] = [
    "{",
    "}",
    "[",
    "]",
    ",",
    ";",
    ":",
    "=>",
    "'",
    "\"",
    "\\",
    "#",
    " #c\n",
    "/*",
    "*/",
    "/* c */",
    "\n",
    "\n# c\n\n",
    " ",
    "\t",
    "- ",
    "? ",
    "&a ",
    "*a",
    "|",
    "é",
    "\u{1b}",
    "acl",
];

fn text() -> impl Strategy<Value = String> {
    let piece =
        select(&["a", "Z", " ", "\\", "'", "\"", "#", "$", ":", ",", "/*", "ë", "日", "🙂", "\u{2028}"][..]);
    let text = (vec(piece, 1..8), prop_oneof![30 => Just(1), 1 => Just(30)]);
    text.prop_map(|(pieces, times)| pieces.concat().repeat(times))
        .prop_filter("it needs a visible character", |text| {
            !text.trim().is_empty() && text.chars().count() <= 256
        })
}

fn one_of<T: Copy + std::fmt::Debug>(words: &'static [(&str, T)]) -> impl Strategy<Value = T> {
    select(words).prop_map(|(_, value)| value)
}

fn permission(dialect: Dialect) -> impl Strategy<Value = Permission> {
    let named: Vec<_> =
        Right::NAMED.into_iter().filter(|right| dialect == Dialect::Arm16 || *right != Right::List).collect();
    let right = prop_oneof![
        5 => select(named),
        1 => (1..=u32::MAX).prop_map(Right::Mask),
        1 => Just(Right::Role("game-operator".to_owned())),
        2 => (0..9).prop_map(|n| Right::Key(format!("minecraft.server{n}.*"))),
    ];
    (text(), btree_set(right, 1..8), one_of(Effect::WORDS), one_of(Affects::WORDS), one_of(ChildTypes::WORDS))
        .prop_map(|(identity, rights, effect, affects, child_types)| Permission {
            identity,
            rights: rights.into_iter().collect(),
            effect,
            affects,
            child_types: if affects == Affects::SelfOnly { ChildTypes::All } else { child_types },
            ..Permission::default()
        })
}

fn declarations() -> impl Strategy<Value = Vec<Declaration>> {
    one_of(Dialect::WORDS).prop_flat_map(|dialect| {
        let names =
            (text(), prop_oneof![20 => Just(1), 1 => Just(100)], [(); 3].map(|()| option::of(text())));
        let switches = (one_of(Ensure::WORDS), any::<bool>(), any::<Option<bool>>());
        let declaration = (names, switches, vec(permission(dialect), 1..4)).prop_map(
            move |((title, times, [target, owner, group]), (ensure, purge, inherits), permissions)| {
                Declaration {
                    target: target.unwrap_or_else(|| title.repeat(times)),
                    title: title.repeat(times),
                    ensure,
                    purge: purge && ensure == Ensure::Present,
                    permissions,
                    owner,
                    group,
                    inherit_parent_permissions: inherits.or((ensure == Ensure::Present).then_some(true)),
                    dialect,
                    is_dialect_stated: dialect != Dialect::default(),
                    ..Declaration::default()
                }
            },
        );
        vec(declaration, 0..3)
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 1_500, rng_seed: RngSeed::Fixed(16), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn what_is_written_is_read_again_in_both_notations(declarations in declarations()) {
        for (file, notation) in FILES {
            let text = write(notation, &declarations);
            prop_assert_eq!(&stated(file, &text), &declarations);
            prop_assert_eq!(format(file, &text).unwrap(), text);
        }
    }

    #[test]
    fn damaged_file_is_refused_at_a_position_or_formats_to_the_same(
        declarations in declarations(),
        edits in vec((any::<Index>(), 0..3_usize, select(&PIECES[..])), 1..4),
    ) {
        for (file, notation) in FILES {
            let mut characters: Vec<char> = write(notation, &declarations).chars().collect();
            for (index, removed, piece) in &edits {
                let start = index.index(characters.len() + 1);
                characters.splice(start..(start + removed).min(characters.len()), piece.chars());
            }
            let text = String::from_iter(characters);
            match parse(file, &text) {
                Ok(_) => {
                    let formatted = format(file, &text).unwrap();
                    prop_assert_eq!(stated(file, &formatted), stated(file, &text));
                    prop_assert_eq!(format(file, &formatted).unwrap(), formatted, "{}", text);
                }
                Err(Error::Invalid { location, cause }) => {
                    prop_assert!((1..=text.lines().count() + 1).contains(&location.line), "{location}\n{text}");
                    prop_assert!(location.column >= 1 && !cause.contains(char::is_control), "{cause:?}");
                }
                Err(other) => prop_assert!(false, "{other}"),
            }
        }
    }
}
