//! SDDL and the binary form: what is written can be read, and nothing that is read can panic.

use crate::sddl;
use charter_security_descriptor::{Ace, AceFlags, AceType, Acl, Descriptor, Error, SDDL_BYTES_MAX, Sid};
use proptest::{collection::vec, option, prelude::*, sample::select, test_runner::RngSeed};

fn sids() -> impl Strategy<Value = Sid> {
    let any_sid = (0..1_u64 << 48, vec(any::<u32>(), 0..=15));
    let common = (Just(5), select(vec![vec![18], vec![32, 544], vec![21, 1, 2, 3, 512]]));
    prop_oneof![any_sid, common].prop_map(|(authority, parts)| Sid::new(authority, &parts).unwrap())
}

fn entries() -> impl Strategy<Value = Ace> {
    let masks = prop_oneof![any::<u32>(), 0..512_u32, Just(0x1F_01FF)];
    let types = select(vec![0, 1, 2, 5, 6, 7, 0x11]);
    (types, any::<u8>(), masks, sids(), any::<[Option<[u8; 16]>; 2]>()).prop_map(
        |(kind, flags, mask, sid, guids)| {
            let ace = Ace::new(AceType::new(kind).unwrap(), AceFlags(flags), mask, sid);
            let [object_type, inherited_object_type] =
                guids.map(|g| g.filter(|_| ace.kind.has_object_types()));
            Ace { object_type, inherited_object_type, ..ace }
        },
    )
}

fn descriptors() -> impl Strategy<Value = Descriptor> {
    let lists = || {
        option::of((any::<[bool; 3]>(), option::of(vec(entries(), 0..5))).prop_map(
            |([protected, auto_inherited, auto_inherit_required], entries)| Acl {
                protected,
                auto_inherited,
                auto_inherit_required,
                entries,
            },
        ))
    };
    (option::of(sids()), option::of(sids()), lists(), lists())
        .prop_map(|(owner, group, dacl, sacl)| Descriptor { owner, group, dacl, sacl, other_control: 0 })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000,
        rng_seed: RngSeed::Fixed(16),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn both_forms_round_trip(descriptor in descriptors()) {
        prop_assert_eq!(&Descriptor::from_bytes(&descriptor.to_bytes()?)?, &descriptor);
        let domain: Sid = "S-1-5-21-1-2-3".parse()?;
        for domain in [None, Some(&domain)] {
            prop_assert_eq!(&Descriptor::from_sddl(&descriptor.to_sddl(domain)?, domain)?, &descriptor);
        }
    }

    #[test]
    fn damaged_bytes_are_refused_or_stable(descriptor in descriptors(), edits in vec(any::<(usize, u8)>(), 1..4)) {
        let mut bytes = descriptor.to_bytes()?;
        for (position, byte) in edits {
            let position = position % bytes.len();
            bytes[position] = byte;
        }
        if let Ok(read) = Descriptor::from_bytes(&bytes) {
            prop_assert_eq!(Descriptor::from_bytes(&read.to_bytes()?)?, read);
        }
    }

    #[test]
    fn cut_off_bytes_are_refused(descriptor in descriptors(), length in any::<usize>()) {
        let bytes = descriptor.to_bytes()?;
        prop_assert!(Descriptor::from_bytes(&bytes[..length % bytes.len()]).is_err());
    }

    #[test]
    fn damaged_text_is_refused_or_stable(
        descriptor in descriptors(),
        position in any::<usize>(),
        removed in 0..3_usize,
        inserted in "[ ;:()ADGOSPx0-9+é漢-]{0,3}",
    ) {
        let mut text = descriptor.to_sddl(None)?;
        let start = position % (text.len() + 1);
        text.replace_range(start..text.len().min(start + removed), &inserted);
        if let Ok(read) = Descriptor::from_sddl(&text, None) {
            prop_assert_eq!(sddl(&read.to_sddl(None)?), read);
        }
    }
}

#[test]
fn errors_name_the_position_and_the_cause() {
    for (text, column, cause) in [
        ("O:BAD:(A;;FA;;;WD)(A;;ZZ;;;WD)", 20, "unknown rights"),
        ("D:(A;;0x100000000;;;WD)", 4, "unknown rights"),
        ("O:DA", 3, "a domain whose SID is not known"),
        ("O:BAO:BA", 5, "at most once"),
        ("D:NO_ACCESS_CONTROL(A;;FA;;;WD)", 21, "a null list"),
        ("D:(XA;;FA;;;WD;(@User.x == 1)", 4, "lacks its `)`"),
        ("D:(XA;;FA;;;WD)", 4, "a seventh field"),
        ("D:(A;;FA;;;WD;(@User.x == 1))", 4, "only six fields"),
        (&" ".repeat(SDDL_BYTES_MAX + 1), 1, "more than"),
    ] {
        let error = Descriptor::from_sddl(text, None).unwrap_err().to_string();
        assert!(error.contains(&format!("character {column}:")) && error.contains(cause), "{error}");
    }
}

#[test]
fn a_list_has_at_most_64_kib() {
    let list = |entries| Descriptor::from_sddl(&format!("D:{}", "(A;;FA;;;WD)".repeat(entries)), None);
    assert_eq!(list(3276).unwrap().to_bytes().unwrap().len(), 20 + 65_528);
    assert_eq!(list(3277), Err(Error::TooLarge(65_548)));
}

#[test]
fn a_condition_is_kept_as_text_and_never_dropped() {
    let text = "D:(XA;;FA;;;WD;((@User.x == \";)\") && (Member_of {SID(BA)})))(A;;FR;;;BU)";
    assert_eq!(sddl(text).entries().unwrap().len(), 2);
    assert_eq!(sddl(text).to_sddl(None).unwrap(), text);
    assert_eq!(sddl(text).to_bytes(), Err(Error::NotInBinary));
}
