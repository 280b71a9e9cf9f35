//! Generated texts: what is written is read back, and nothing else is accepted.

use crate::{id, seeded};
use charter_deploy_bucket::{AccessRule, Class, Current, Digest, Manifest, Values};
use proptest::{
    collection::{btree_map, btree_set, vec},
    option,
    prelude::*,
    sample::{Index, select},
};

fn rules() -> impl Strategy<Value = AccessRule> {
    let name = "[a-cü:'#]([a-c :]{0,3}[a-c1貉])?".prop_map(|name| name.parse().unwrap());
    prop_oneof![
        Just(AccessRule::Open),
        Just(AccessRule::Internal),
        btree_set(name, 0..4).prop_map(AccessRule::Existing),
        "[a-z]{1,4}(\\.[a-z_]{1,4}){1,2}".prop_map(AccessRule::Permission),
    ]
}

fn manifests() -> impl Strategy<Value = Manifest> {
    let digest = || any::<u8>().prop_map(|byte| Digest::of(&[byte]));
    let class = (digest(), rules(), option::of(digest())).prop_map(|(component, access, config)| Class {
        component,
        access,
        config,
    });
    let name = "[abA1][ab_-]{0,2}".prop_map(|name| name.parse().unwrap());
    (option::of("[0-9a-f]{16}"), btree_map(name, class, 1..4))
        .prop_map(|(previous, classes)| Manifest { previous: previous.as_deref().map(id), classes })
}

fn values() -> impl Strategy<Value = Values> {
    btree_map("[A-Ca_][A-C1_]{0,2}", "[a ='\"#\\\\$\tü“]{0,6}", 0..4)
        .prop_map(|pairs| Values::from_pairs(pairs).unwrap())
}

fn currents() -> impl Strategy<Value = Current> {
    ("[0-9a-f]{16}", any::<u64>(), any::<bool>()).prop_map(|(version, sequence, has_marker)| Current {
        version: id(&version),
        sequence,
        has_marker,
    })
}

/// Changes a text in one or two places, by a byte or by a line.
fn mutated(texts: impl Strategy<Value = String>) -> impl Strategy<Value = Vec<u8>> {
    let byte = select(b" \t\r\n,:='\"#012aA\0\xc3\xff".to_vec());
    (texts, vec((0..7, any::<Index>(), byte), 1..3)).prop_map(|(text, changes)| {
        changes.into_iter().fold(text.into_bytes(), |bytes, (kind, position, byte)| {
            let is_end = |found: &u8| kind < 4 || *found == b'\n';
            let mut parts: Vec<Vec<u8>> = bytes.split_inclusive(is_end).map(Vec::from).collect();
            parts.push(Vec::new());
            let at = position.index(parts.len());
            match kind {
                0 => parts.insert(at, vec![byte]),
                1 => parts[at] = vec![byte],
                2 => parts.truncate(at),
                3 | 4 => parts[at].clear(),
                5 => parts.insert(at, parts[at].clone()),
                _ => parts.swap(at, at.saturating_sub(1)),
            }
            parts.concat()
        })
    })
}

proptest! {
    #![proptest_config(seeded(1_000))]

    #[test]
    fn texts_round_trip(manifest in manifests(), values in values(), current in currents()) {
        prop_assert_eq!(manifest.to_string().parse(), Ok(manifest));
        prop_assert_eq!(Values::from_canonical(values.to_canonical().as_bytes()), Ok(values));
        prop_assert_eq!(current.to_string().parse(), Ok(current));
    }

    #[test]
    fn config_object_is_a_file_with_the_same_values(values in values()) {
        // In a file, a quote before ` #` ends the value.
        let has_comment = |value: &str| value.split('\'').skip(1).any(|rest| {
            rest.starts_with([' ', '\t']) && rest.trim_start().starts_with('#')
        });
        prop_assume!(!values.iter().any(|(_, value)| has_comment(value)));
        prop_assert_eq!(Values::from_file(values.to_canonical().as_bytes()), Ok(values));
    }

    #[test]
    fn manifest_is_accepted_only_if_canonical(bytes in mutated(manifests().prop_map(|found| found.to_string()))) {
        let text = String::from_utf8_lossy(&bytes);
        if let Ok(manifest) = text.parse::<Manifest>() {
            prop_assert_eq!(manifest.to_string(), text);
        }
    }

    #[test]
    fn config_is_accepted_only_if_canonical(bytes in mutated(values().prop_map(|found| found.to_canonical()))) {
        if let Ok(values) = Values::from_canonical(&bytes) {
            prop_assert_eq!(values.to_canonical().into_bytes(), bytes.clone());
        }
        if let Ok(values) = Values::from_file(&bytes) {
            prop_assert_eq!(Values::from_canonical(values.to_canonical().as_bytes()), Ok(values));
        }
    }

    #[test]
    fn current_is_accepted_only_if_canonical(bytes in mutated(currents().prop_map(|found| found.to_string()))) {
        let text = String::from_utf8_lossy(&bytes);
        if let Ok(current) = text.parse::<Current>() {
            prop_assert_eq!(current.to_string(), text.split_whitespace().collect::<Vec<_>>().join(" "));
        }
    }
}
