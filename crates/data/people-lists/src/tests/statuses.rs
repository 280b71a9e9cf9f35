//! The forms in which directories say that an account has ended. The tests take place on 15 January 2027.

use super::{entries, only_person, read};
use crate::{LineFault, Status, Subject};

fn assert_status(heading: &str, values: &[&str], expected: Status) {
    for value in values {
        let csv = format!("uid,{heading}\njo,\"{value}\"");
        let ldif = format!("dn: uid=jo,dc=org\nuid: jo\n{heading}: {value}");
        for text in [csv, ldif] {
            assert_eq!(only_person(&text, &[]).status, expected, "{text}");
        }
    }
}

#[test]
fn expired_account_has_ended_in_every_form() {
    let numbers = ["133485408000000000", "1.33485E+17", "1,33485E+17", "133,485,408,000,000,000", "1"];
    assert_status("accountExpires", &numbers, Status::Expired);
    let dates = [
        "1/1/2024 12:00:00 AM",
        "1/15/2027 11:59:00 AM",
        "31/12/2026",
        "14.01.2027",
        "01.02.26 00:00",
        "2027-01-14",
        "2027/01/14",
        "20270114",
        "2027-01-15 11:00:00",
        "2027-01-15T12:30:00+01:00",
        "Monday, January 1, 2024 12:00:00 AM",
        "1-Jan-24",
        "/Date(1704067200000)/",
    ];
    assert_status("AccountExpirationDate", &dates, Status::Expired);
    assert_status("shadowExpire", &["0", "1", "19723", "20833"], Status::Expired);
    assert_status("sambaKickoffTime", &["1", "1704067200"], Status::Expired);
    for heading in ["pwdEndTime", "krbPrincipalExpiration", "loginExpirationTime"] {
        let times = ["20240101000000Z", "20240101000000.0Z", "202701151230+0100", "20240101000000"];
        assert_status(heading, &times, Status::Expired);
    }
}

#[test]
fn account_that_expires_later_or_never_has_not_ended() {
    let numbers = [
        "0",
        "0.00E+00",
        "-1",
        "9223372036854775807",
        "9.22337E+18",
        "135000000000000000",
        "never",
        "<Never>",
    ];
    assert_status("accountExpires", &numbers, Status::Unstated);
    let dates =
        ["2027-01-15", "1/15/2027 1:00 PM", "2/3/2027", "01.02.2027", "1/1/1601 1:00:00 AM", "9/14/30828"];
    assert_status("AccountExpirationDate", &dates, Status::Unstated);
    assert_status("shadowExpire", &["-1", "20834", "99999"], Status::Unstated);
    assert_status("sambaKickoffTime", &["0", "2147483647"], Status::Unstated);
}

#[test]
fn time_that_may_or_may_not_have_passed_is_invalid() {
    for value in ["1/2/2027", "45292", "1.3E+17", "soon", "31.02.2024"] {
        let read = entries(&format!("uid,accountExpires\njo,{value}"), &[]);
        assert!(matches!(read[..], [Err(LineFault::UnclearTime { .. })]), "{value}: {read:?}");
    }
}

#[test]
fn locked_account_has_ended_in_every_form() {
    assert_status("pwdAccountLockedTime", &["000001010000Z", "20270115120001Z"], Status::Locked);
    assert_status("lockoutTime", &["133485408000000000", "1.33485E+17"], Status::Locked);
    assert_status("LockedOut", &["True", "WAHR"], Status::Locked);
    assert_status("Status", &["LOCKED_OUT", "Locked"], Status::Locked);
    assert_status("msDS-User-Account-Control-Computed", &["16", "8388624"], Status::Locked);
    assert_status("sambaAcctFlags", &["[UL         ]"], Status::Locked);
    assert_status("accountUnlockTime", &["19700101000000Z", "20280101000000Z"], Status::Locked);
    assert_status("accountUnlockTime", &["20260101000000Z"], Status::Unstated);
    assert_status("lockoutTime", &["0"], Status::Unstated);
    for verdict in ["LockedOut\njo,1334854080000000000,False", "msDS-User-Account-Control-Computed\njo,1,0"] {
        assert_eq!(only_person(&format!("uid,lockoutTime,{verdict}"), &[]).status, Status::Unstated);
    }
}

#[test]
fn disabled_account_has_ended_in_every_form() {
    let flags =
        ["514", "0x202", "66,050", "514.0", "5.14E+02", "5.1400E+02", "ACCOUNTDISABLE | NORMAL_ACCOUNT"];
    assert_status("userAccountControl", &flags, Status::Disabled);
    assert_status("userAccountControl", &["512", "66,048", "NORMAL_ACCOUNT"], Status::Unstated);
    assert_status("sambaAcctFlags", &["[DU         ]"], Status::Disabled);
    assert_status("sambaAcctFlags", &["[UX         ]"], Status::Unstated);
    for heading in ["nsAccountLock", "msDS-UserAccountDisabled", "loginDisabled", "ds-pwp-account-disabled"] {
        assert_status(heading, &["TRUE"], Status::Disabled);
        assert_status(heading, &["FALSE"], Status::Unstated);
    }
    assert_status("state", &["SUSPENDED"], Status::Disabled);
    assert_status("state", &["Ohio"], Status::Unstated);
    let preserved = "dn: uid=jo,cn=deleted users,cn=accounts,cn=provisioning,dc=example,dc=org\nuid: jo";
    assert_eq!(only_person(preserved, &[]).status, Status::Disabled);
}

#[test]
fn user_can_name_a_column_of_expiries() {
    assert_eq!(only_person("uid,Ende\njo,31.12.2026", &["Ende=expires"]).status, Status::Expired);
    let text = "uid,accountExpires\njo,133485408000000000";
    assert_eq!(only_person(text, &["accountExpires=disabled"]).status, Status::Expired);
    assert_eq!(only_person(text, &["accountExpires=skip"]).status, Status::Unstated);
}

#[test]
fn invalid_value_hides_no_ended_account() {
    assert_eq!(only_person("uid,enabled,accountExpires\njo,False,soon", &[]).status, Status::Disabled);
    let export = read("username,kind,status\njo,robot,suspended", Subject::Users, &[]).unwrap();
    assert_eq!(export.entries().next().unwrap().read, Err(LineFault::UnknownKind("robot".into())));
    assert_eq!(export.people_despite_faults().next().unwrap().status, Status::Disabled);
}

#[test]
fn only_own_columns_lift_a_suspension() {
    assert_eq!(only_person("username,status\njo,active", &[]).status, Status::Active);
    assert_eq!(
        only_person("Staff\nusername,status,notes\njo,Active,x", &["notes=skip"]).status,
        Status::Active
    );
    for text in
        ["uid,status\njo,active", "Username,Status\njo@example.org,ACTIVE", "username,sn,status\njo,D,active"]
    {
        assert_eq!(only_person(text, &[]).status, Status::Unstated, "{text}");
    }
}
