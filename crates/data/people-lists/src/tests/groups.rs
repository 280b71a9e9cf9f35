//! Who is in which group.

use super::{CSVDE, LDIF, POWERSHELL, read};
use crate::*;

const LENA: &str = "dn: cn=Lind\\2C Lena,ou=people,dc=org\nuid: lena\n\n";
const SAM: &str = "dn: uid=sam,ou=people,dc=org\nuid: sam\n\n";

fn describe(Membership { target, member }: Membership) -> String {
    let name = |entry: &Entry| match entry {
        Entry::Person(person) => person.usernames()[0].to_string(),
        other => format!("{other:?}"),
    };
    let member = match member {
        Some(Member::Entry(entry)) => name(&entry),
        Some(Member::Namesake(entry)) => format!("one of several {}", name(&entry)),
        Some(Member::Names(names)) => names.iter().collect::<Vec<_>>().join(" + "),
        Some(Member::Missing(name)) => format!("missing {name}"),
        None => "nobody".to_owned(),
    };
    match target {
        Target::Group(group) => format!("{}: {member}", group.slug),
        other => format!("{other:?}"),
    }
}

fn selected(text: &str, choices: &[&str], selection: GroupSelection<'_>) -> Result<Vec<String>, InvalidList> {
    let lines = read_memberships(&read(text, Subject::Groups, choices)?, selection)?.lines;
    Ok(lines.into_iter().map(|line| line.read.map_or_else(|fault| format!("{fault:?}"), describe)).collect())
}

fn memberships(text: &str) -> Vec<String> {
    selected(text, &[], GroupSelection::All).unwrap()
}

#[test]
fn every_directory_gives_the_same_members() {
    let okta = include_str!("../../samples/okta-members.csv");
    let google = include_str!("../../samples/google-members.csv");
    let open_ldap =
        "# extended LDIF\ndn: cn=sales,dc=org\nmember: uid=lena.lind,dc=org\n\nresult: 0 Success\n";
    for text in [okta, google, POWERSHELL, CSVDE, LDIF, open_ldap] {
        assert_eq!(memberships(text), ["sales: lena.lind"], "{text}");
    }
    let entra = include_str!("../../samples/entra-members.csv");
    assert_eq!(selected(entra, &[], GroupSelection::All), Err(InvalidList::NoGroup));
    assert_eq!(selected(entra, &[], GroupSelection::Known).unwrap().len(), 2);
}

#[test]
fn membership_is_never_guessed() {
    assert_eq!(memberships("group,user\nR&D,jo\nR+D,al\n,kim"), ["r-d: jo", r#"SameSlug("r-d")"#, "NoGroup"]);
    assert_eq!(memberships("dn: CN=a\\2C b,DC=x\nmember: CN=Jo,DC=x"), ["a-b: missing CN=Jo,DC=x"]);
    assert_eq!(memberships("dn: uid=jo\nuid: jo\nmemberOf: CN=a\\;admins,DC=x"), ["a-admins: jo"]);
    assert_eq!(memberships("Name,Members\nSales,System.Object[]"), ["ListLeftOut"]);
    assert_eq!(memberships("Name,Members\nSales,Lena Lind;Omar Odeh"), ["sales: Lena Lind + Omar Odeh"]);
    let twins = "group.id,group.name,login\n00g1a2b3c4d5e6f7g8h1,Ops,jo\n00g1a2b3c4d5e6f7g8h2,Ops,al";
    assert_eq!(memberships(twins), ["ops: jo", r#"SameSlug("ops")"#]);
}

#[test]
fn own_columns_mean_the_same_beside_any_other_column() {
    let rows = "night,Night Shift,kofi hugo,May\neu/on-call,On call,\"farah, jo;al\",\nnew,New,,\n";
    let expected = ["night: kofi + hugo", "eu/on-call: farah + jo + al", "new: nobody"];
    for (headings, choices) in [
        ("slug,name,members,notes", &["notes=skip"][..]),
        ("Groups of 2027\nSlug,Name,Members,Notes", &[]),
        ("group,name,members,groupType", &[]),
        ("Kürzel,name,Leute,notes", &["Kürzel=slug", "Leute=members"]),
    ] {
        let text = format!("{headings}\n{rows}");
        assert_eq!(selected(&text, choices, GroupSelection::All).unwrap(), expected, "{headings}");
        let export = read(&text, Subject::Groups, choices).unwrap();
        let first = read_memberships(&export, GroupSelection::All).unwrap().lines.remove(0).read.unwrap();
        assert!(matches!(first.target, Target::Group(group) if group.name.as_deref() == Some("Night Shift")));
    }
    assert_eq!(memberships("group,name,members\neu/ops,Ops,12"), ["eu/ops: nobody"]);
    assert_eq!(memberships("group,username\neu/ops,jo"), ["eu/ops: jo"]);
}

#[test]
fn all_spellings_of_a_distinguished_name_are_the_same_name() {
    for name in [
        r"cn=Lind\, Lena,ou=people,dc=org",
        r"CN=LIND\2c  lena , OU = People, DC=org",
        r"cn=Lind\\, Lena,ou=people,dc=org",
        r#"2.5.4.3="Lind, Lena",ou=people,dc=org"#,
        r"cn=\4Cind\, Lena,ou=people,dc=org#'0101'B",
    ] {
        assert_eq!(
            memberships(&format!("{LENA}dn: cn=a,dc=org\nuniqueMember: {name}")),
            ["a: lena"],
            "{name}"
        );
    }
    let both = "dn: cn=Zoë+uid=z,dc=org\nuid: z\n\ndn: cn=a,dc=org\nmember: uid=z+cn=ZO\\C3\\8B,dc=org";
    assert_eq!(memberships(both), ["a: z"]);
    let other = r"cn=Lind\, Lena\,ou=people,dc=org";
    assert_eq!(
        memberships(&format!("{LENA}dn: cn=a,dc=org\nmember: {other}")),
        [format!("a: missing {other}")]
    );
}

#[test]
fn member_is_not_mistaken_for_a_person_with_the_same_name() {
    let partner = "dn: uid=sam,ou=partners,dc=org\nuid: sam\n\n";
    let group = "dn: cn=a,dc=org\nmember: uid=sam,ou=partners,dc=org\n";
    let missing = "a: missing uid=sam,ou=partners,dc=org";
    assert_eq!(memberships(&format!("{SAM}{group}")), [missing]);
    assert_eq!(memberships(&format!("{group}\n{LENA}")), [missing]);
    assert_eq!(memberships(&format!("{SAM}{partner}{group}")), ["a: one of several sam"]);
    assert_eq!(memberships(&format!("{group}member: uid=sam,ou=people,dc=org"))[0], missing);
    let posix = "dn: cn=a,dc=org\nmemberUid: sam";
    assert_eq!(memberships(&format!("{SAM}{posix}")), ["a: sam"]);
    assert_eq!(memberships(&format!("{LENA}{posix}")), ["a: missing sam"]);
    assert_eq!(memberships(&format!("{SAM}{partner}{posix}")), ["a: missing sam"]);
}

#[test]
fn roles_and_rules_of_freeipa_are_no_groups() {
    let text = "dn: uid=ivo,cn=users,cn=accounts,dc=org\nuid: ivo\n\
        memberOf: cn=ipausers,cn=groups,cn=accounts,dc=org\n\
        memberOf: cn=helpdesk,cn=roles,cn=accounts,dc=org\n\
        memberOf: cn=System: Modify Users,cn=permissions,cn=pbac,dc=org\n\
        memberOf: ipaUniqueID=1,cn=hbac,dc=org\n\n\
        dn: cn=helpdesk,cn=roles,cn=accounts,dc=org\nobjectClass: groupofnames\n\
        member: uid=ivo,cn=users,cn=accounts,dc=org";
    let expected =
        ["ipausers: ivo", r#"Other("helpdesk")"#, r#"Other("System: Modify Users")"#, r#"Other("1")"#];
    assert_eq!(memberships(text), expected);
}

#[test]
fn user_chooses_groups_by_name_or_by_unit() {
    let text = "dn: uid=jo,dc=org\nuid: jo\nmemberOf: cn=Managers,ou=plant,dc=org\n\
        memberOf: cn=Managers,ou=sales,dc=org\nmemberOf: cn=Night Shift,ou=plant,dc=org";
    let only = |name: &str| selected(text, &[], GroupSelection::Only(&[name.to_owned()]));
    assert_eq!(only("night shift").unwrap(), ["night-shift: jo"]);
    assert_eq!(only("OU=Plant, DC=org").unwrap(), ["managers: jo", "night-shift: jo"]);
    assert_eq!(only("cn=managers,ou=sales,dc=org").unwrap(), ["managers: jo"]);
    assert_eq!(only("managers").unwrap(), ["managers: jo", r#"SameSlug("managers")"#]);
    assert_eq!(only("day"), Err(InvalidList::NoSuchGroup("day".into())));
}
