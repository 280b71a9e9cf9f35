//! Order, inheritance and access in cases that Samba treats differently, or does not compute.

use crate::sddl;
use charter_security_descriptor::{AceType, ObjectKind, Sid, Token, rights};

fn propagated(parent: &str, child: &str, kind: ObjectKind) -> String {
    sddl(child).propagated_from(&sddl(parent), kind).to_sddl(None).unwrap()
}

#[test]
fn canonical_order_keeps_the_order_of_inherited_entries() {
    let mut descriptor = sddl("D:(A;ID;FA;;;SY)(A;;FR;;;WD)(D;ID;FW;;;BU)(D;;FX;;;BG)(A;;FA;;;BA)");
    let dacl = descriptor.dacl.as_mut().unwrap();
    assert!(!dacl.is_canonical());
    dacl.canonicalize();
    assert!(dacl.is_canonical());
    assert_eq!(descriptor, sddl("D:(D;;FX;;;BG)(A;;FR;;;WD)(A;;FA;;;BA)(A;ID;FA;;;SY)(D;ID;FW;;;BU)"));
}

#[test]
fn generic_rights_and_creators_are_replaced_only_where_they_apply() {
    let parent = "D:(A;OICIIO;GA;;;CO)(A;CI;GR;;;BU)";
    let child = "O:SYD:";
    assert_eq!(propagated(parent, child, ObjectKind::File), "O:SYD:AI(A;ID;FA;;;SY)");
    assert_eq!(
        propagated(parent, child, ObjectKind::Folder),
        "O:SYD:AI(A;ID;FA;;;SY)(A;OICIIOID;GA;;;CO)(A;ID;FR;;;BU)(A;CIIOID;GR;;;BU)"
    );
}

#[test]
fn propagation_replaces_only_inherited_entries() {
    let parent = "D:(A;OI;FR;;;BU)";
    let kind = ObjectKind::File;
    assert_eq!(
        propagated(parent, "D:(D;;FW;;;BG)(A;ID;FA;;;WD)S:(AU;SA;FA;;;WD)", kind),
        "D:AI(D;;FW;;;BG)(A;ID;FR;;;BU)S:(AU;SA;FA;;;WD)"
    );
    assert_eq!(propagated(parent, "D:P(A;;FA;;;WD)", kind), "D:P(A;;FA;;;WD)");
    assert_eq!(propagated("D:", "D:AI(A;ID;FA;;;WD)", kind), "D:AI");
    assert_eq!(propagated("D:", "D:NO_ACCESS_CONTROL", kind), "D:NO_ACCESS_CONTROL");
}

#[test]
fn a_missing_list_allows_everything_and_an_empty_one_nothing() {
    let token = Token::from([Sid::EVERYONE]);
    assert_eq!(sddl("O:SY").access(&token), rights::FILE_ALL);
    assert_eq!(sddl("O:SYD:NO_ACCESS_CONTROL").access(&token), rights::FILE_ALL);
    assert_eq!(sddl("O:SYD:").access(&token), 0);
    assert_eq!(sddl("D:(A;;GR;;;WD)").access(&token), rights::FILE_READ);
    assert_eq!(sddl("D:(D;;SD;;;WD)").access_in(Some(&sddl("D:(A;;DT;;;WD)")), &token), rights::DELETE);
}

#[test]
fn a_condition_denies_and_does_not_allow() {
    for (code, access) in [(9, rights::FILE_READ), (0xA, 0)] {
        let mut descriptor = sddl("D:(A;;FA;;;WD)(A;;FR;;;WD)");
        let entries = descriptor.dacl.as_mut().unwrap().entries.as_mut().unwrap();
        entries[0].kind = AceType::new(code).unwrap();
        assert_eq!(descriptor.access(&Token::from([Sid::EVERYONE])), access);
    }
}
