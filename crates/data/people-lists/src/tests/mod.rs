//! The files in `samples/` are written by hand in the form of each directory's export, and describe the same people.

mod groups;
mod statuses;

use crate::*;
use charter_events::Timestamp;

const ENTRA: &str = include_str!("../../samples/entra-users.csv");
const POWERSHELL: &str = include_str!("../../samples/powershell-users.csv");
const CSVDE: &str = include_str!("../../samples/csvde.csv");
const LDIF: &str = include_str!("../../samples/ldifde.ldf");

fn now() -> Timestamp {
    "2027-01-15T12:00:00Z".parse().unwrap()
}

fn read(text: &str, subject: Subject, choices: &[&str]) -> Result<Export, InvalidList> {
    let choices: Vec<ColumnChoice> = choices.iter().map(|choice| choice.parse().unwrap()).collect();
    Export::read(text, &ReadOptions { choices: &choices, ..ReadOptions::new(subject, now()) })
}

fn entries(text: &str, choices: &[&str]) -> Vec<Result<Entry, LineFault>> {
    read(text, Subject::Users, choices).unwrap().entries().map(|line| line.read).collect()
}

fn only_person(text: &str, choices: &[&str]) -> Person {
    match entries(text, choices).as_slice() {
        [Ok(Entry::Person(person))] => person.clone(),
        other => panic!("{text}: {other:?}"),
    }
}

fn people(text: &str) -> Vec<Person> {
    let entries =
        read_pasted(text, 500, now()).unwrap().entries.into_iter().map(|line| line.read.expect(text));
    entries.filter_map(|entry| if let Entry::Person(person) = entry { Some(person) } else { None }).collect()
}

fn described(text: &str) -> Vec<String> {
    let describe = |person: Person| {
        let username = person.usernames().remove(0);
        let status = if person.status.has_ended() { " disabled" } else { "" };
        format!("{username}: {} <{}>{status}", person.display_name.unwrap_or_default(), person.email.unwrap())
    };
    people(text).into_iter().map(describe).collect()
}

#[test]
fn every_directory_gives_the_same_people_however_the_file_was_saved() {
    let expected =
        ["lena.lind: Lena Lind <lena.lind@example.org>", "omar: Ömar Odeh <omar@example.net> disabled"];
    let okta = include_str!("../../samples/okta-users.csv");
    let google = include_str!("../../samples/google-users.csv");
    for text in [ENTRA, okta, google, POWERSHELL, CSVDE, LDIF] {
        assert_eq!(described(text), expected, "{text}");
        assert_eq!(described(&text.replace('\n', "\r\n")), expected, "{text}");
    }
    for text in [ENTRA, okta, google] {
        let saved = [
            format!("New starters, March\n\n{}", text.replace(',', ";")),
            text.replace(',', "\t").replace("True", "WAHR").replace("False", "FALSCH"),
            text.replace('\n', ",,\n,,\n").replace('Ö', "O\u{308}").replace(' ', "\u{a0}"),
        ];
        saved.iter().for_each(|text| assert_eq!(described(text), expected, "{text}"));
    }
    for text in [CSVDE, LDIF, &format!("```csv\n{}```", CSVDE.replace("objectGUID", "Object GUID"))] {
        assert_eq!(people(text)[0].external_id, people(ENTRA)[0].external_id);
    }
}

#[test]
fn list_is_the_same_in_all_the_forms_that_it_is_pasted_in() {
    for text in [
        "Jo Doe, jo@example.org\nZoë Roe, zoe@example.org",
        "Jo Doe jo@example.org\n\nZoe\u{308}\u{a0}Roe   zoe@example.org\n",
        "jo@example.org\tJo\tDoe\r\nzoe@example.org\tZoë\tRoe\r\n\t\t\r\n",
        "To: Jo Doe <jo@example.org>; \"Zoë Roe\" <zoe@example.org>;",
        "Jo Doe <mailto:jo@example.org>,\nZoë Roe [zoe@example.org](mailto:zoe@example.org)",
        "Jo Doe (jo@example.org), Zoë Roe (zoe@example.org).",
        "1. Jo Doe - 'jo@example.org'\n• Zoë Roe: zoe@example.org.",
        "\"Jo Doe\",\"jo@example.org\"\nzoe@example.org (Zoë Roe)",
        "\u{feff}sep=;\r\n\"E-Mail\";Team;Vorname;Name\r\njo@example.org;A;Jo;Doe\r\nzoe@example.org;B;Zoë;Roe\r\n;;;",
        "Full name,Email address\r\"Jo\nDoe\",jo@example.org\rZoë Roe ,zoe@example.org,",
        "New starters\nName,Email,Username\nJo Doe,jo@example.org,jo\nZoë Roe,zoe@example.org,zoe",
    ] {
        assert_eq!(
            described(text),
            ["jo: Jo Doe <jo@example.org>", "zoe: Zoë Roe <zoe@example.org>"],
            "{text}"
        );
    }
    for separator in [", ", ";", " ", "\n"] {
        let text = format!("jo@example.org{separator}zoe@example.org");
        assert_eq!(described(&text), ["jo:  <jo@example.org>", "zoe:  <zoe@example.org>"]);
    }
}

#[test]
fn line_that_is_not_clear_names_its_fault() {
    let fault = |text: &str| read_pasted(text, 500, now()).unwrap().entries.remove(0).read.unwrap_err();
    for text in [
        "Jo,Doe,Sales,jo@example.org",
        "Al Roe, Kim Poe",
        "Jo,jo@example.org,manager@example.org",
        "name,email\nDoe, Jo,jo@example.org",
        "email,enabled\njo@example.org",
    ] {
        assert_eq!(fault(text), LineFault::UnclearColumns, "{text}");
    }
    assert_eq!(fault("email,status\njo@example.org,On leave"), LineFault::UnknownStatus("On leave".into()));
}

#[test]
fn export_that_would_lose_entries_is_refused() {
    for (text, cause) in [
        ("email,note\njo@example.org,\"a\nal@example.org,b\n", "line 2: a quote is not closed"),
        ("dn: uid=jo\n\nresult: 4 Size limit exceeded\n", "line 3: the directory ended the search early"),
        ("dn: cn=a\nmember;range=0-1499: uid=jo\n\ndn: cn=b\n", "line 2: the directory sent only a part"),
        ("dn: uid=jo\nchangetype: delete\n", "line 2: the file changes a directory"),
        (&"jo@example.org\n".repeat(501), "the list has more than 500 people"),
    ] {
        let message = read_pasted(text, 500, now()).unwrap_err().to_string();
        assert!(message.starts_with(cause), "{message}");
    }
}

#[test]
fn choice_counts_before_known_headings() {
    let choices = ["Courriel=email", "mail=skip"];
    let export = read("Id,Mail,Courriel\n1,a@example.org,b@example.org", Subject::Users, &choices).unwrap();
    let fields: Vec<_> = export.columns().map(|column| column.field).collect();
    assert_eq!(fields, [None, None, Some(Field::Email)]);
    let missing = read("mail\n", Subject::Users, &choices).unwrap_err();
    assert_eq!(missing, InvalidList::NoSuchColumn("Courriel".into()));
}

#[test]
fn entry_with_an_account_is_a_person_whatever_its_class_is_called() {
    for class in ["OpenLDAPperson\nsn: Nasser", "acmeEmployee\nsn: Nasser", "eduPerson", "posixAccount"] {
        let person = only_person(&format!("dn: cn=Noor,dc=org\nuid: noor\nobjectClass: {class}"), &[]);
        assert_eq!(person.account_name.as_deref(), Some("noor"));
    }
    for other in [
        "dn: cn=Bind,dc=org\nobjectClass: person\ncn: Bind\nsn: Account",
        "dn: ou=people,dc=org\ncn: Bind",
        "dn: cn=Bind,dc=org\nobjectClass: contact\ncn: Bind\nuid: b\nsn: B",
        "dn: uid=b,cn=users,cn=compat,dc=org\nobjectClass: posixAccount\ncn: Bind\nuid: b",
        "cn,sAMAccountName,userAccountControl\nBind,BIND$,4096",
    ] {
        assert_eq!(entries(other, &[]), [Ok(Entry::Other("Bind".into()))], "{other}");
    }
}

#[test]
fn sum_of_a_spreadsheet_is_no_user() {
    assert_eq!(entries("uid,mail,logins\nTotal,,17", &[]), [Ok(Entry::Other("Total".into()))]);
    assert_eq!(only_person("username\ntotal", &[]).account_name.as_deref(), Some("total"));
}

#[test]
fn only_the_first_value_of_a_name_counts() {
    for names in [
        "cn: Sam Test\ncn: Samuel Test",
        "cn;lang-de: Samuel\ncn: Sam Test",
        "displayName: Sam Test\ndisplayName: S",
        "givenName: Sam\ngivenName: Samuel\nsn: Test\nsn: T",
    ] {
        let person = only_person(&format!("dn: uid=sam,dc=org\nuid: sam\n{names}"), &[]);
        assert_eq!(person.display_name.as_deref(), Some("Sam Test"), "{names}");
    }
}

#[test]
fn own_columns_keep_every_character() {
    let name = "Jo\u{a0} Do\u{ad}e\u{200e}";
    let login_name = "jo_example.net#EXT#@example.org";
    let text = format!(
        "username,display_name,email,login_name,external_id\njo,{name},j@example.net,{login_name},X'4a'"
    );
    let person = only_person(&text, &[]);
    assert_eq!(person.display_name.as_deref(), Some(name));
    assert_eq!(person.login_name.as_deref(), Some(login_name));
    assert_eq!(person.external_id.as_deref(), Some("X'4a'"));
}

#[test]
fn unknown_column_among_own_columns_is_suspicious() {
    let suspicious = |text: &str| {
        read(text, Subject::Users, &[]).unwrap().suspicious_column().map(|column| column.heading.clone())
    };
    assert_eq!(suspicious("username,stauts\njo,suspended").as_deref(), Some("stauts"));
    assert_eq!(suspicious("username,,email\njo,suspended,").as_deref(), Some("column 2"));
    assert_eq!(suspicious("username,status,Status\njo,,").as_deref(), Some("Status"));
    for text in ["username,email,,\njo,,,", "username,mail,team\njo,,a", "Username,team\njo@example.org,a"] {
        assert_eq!(suspicious(text), None, "{text}");
    }
}

#[test]
fn cells_of_unused_columns_are_not_kept() {
    let csv = "uid,notes,memberOf,member\njo,unused,unused,unused";
    let ldif = "dn: uid=jo\nuid: jo\nnotes: unused\nmemberOf: unused\nmember: unused\njpegPhoto:: !";
    for text in [csv, ldif] {
        let kept = format!("{:?}", read(text, Subject::Users, &[]).unwrap());
        assert!(kept.contains("jo") && !kept.contains("unused"), "{kept}");
    }
}
