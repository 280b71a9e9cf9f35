//! The files in `samples/` are written by hand in the form of each directory's export, and describe the same people.

use crate::*;

const ENTRA: &str = include_str!("../samples/entra-users.csv");
const POWERSHELL: &str = include_str!("../samples/powershell-users.csv");
const CSVDE: &str = include_str!("../samples/csvde.csv");
const LDIF: &str = include_str!("../samples/ldifde.ldf");

fn people(text: &str) -> Vec<Person> {
    let entries = read_pasted(text, 500).unwrap().entries.into_iter().map(|line| line.read.expect(text));
    entries.filter_map(|entry| if let Entry::Person(person) = entry { Some(person) } else { None }).collect()
}

fn described(text: &str) -> Vec<String> {
    let describe = |person: Person| {
        let username = person.usernames().remove(0);
        let status = if person.is_disabled { " disabled" } else { "" };
        format!("{username}: {} <{}>{status}", person.display_name.unwrap_or_default(), person.email.unwrap())
    };
    people(text).into_iter().map(describe).collect()
}

fn memberships(text: &str) -> Vec<String> {
    let lines = read_memberships(&Export::read(text, &[]).unwrap(), false).unwrap();
    let describe = |Membership { group, member }| {
        let member = match member {
            Some(Member::Entry(entry)) => match &*entry {
                Entry::Person(person) => person.usernames()[0].to_string(),
                other => format!("{other:?}"),
            },
            other => format!("{other:?}"),
        };
        format!("{}: {member}", group.unwrap().slug)
    };
    lines.into_iter().map(|line| line.read.map_or_else(|fault| format!("{fault:?}"), describe)).collect()
}

#[test]
fn every_directory_gives_the_same_people_however_the_file_was_saved() {
    let expected =
        ["lena.lind: Lena Lind <lena.lind@example.org>", "omar: Ömar Odeh <omar@example.net> disabled"];
    let okta = include_str!("../samples/okta-users.csv");
    let google = include_str!("../samples/google-users.csv");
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
fn every_directory_gives_the_same_members() {
    let okta = include_str!("../samples/okta-members.csv");
    let google = include_str!("../samples/google-members.csv");
    let open_ldap =
        "# extended LDIF\ndn: cn=sales,dc=org\nmember: uid=lena.lind,dc=org\n\nresult: 0 Success\n";
    for text in [okta, google, POWERSHELL, CSVDE, LDIF, open_ldap] {
        assert_eq!(memberships(text), ["sales: lena.lind"], "{text}");
    }
    let entra = Export::read(include_str!("../samples/entra-members.csv"), &[]).unwrap();
    assert_eq!(read_memberships(&entra, false), Err(InvalidList::NoGroup));
    assert_eq!(read_memberships(&entra, true).unwrap().len(), 2);
}

#[test]
fn membership_is_never_guessed() {
    assert_eq!(memberships("group,user\nR&D,jo\nR+D,al\n,kim"), ["r-d: jo", r#"SameSlug("r-d")"#, "NoGroup"]);
    assert_eq!(
        memberships("dn: CN=a\\2C b,DC=x\nmember: CN=Jo,DC=x"),
        [r#"a-b: Some(Missing("CN=Jo,DC=x"))"#]
    );
    assert_eq!(memberships("dn: uid=jo\nuid: jo\nmemberOf: CN=a\\;admins,DC=x"), ["a-admins: jo"]);
    assert_eq!(memberships("Name,Members\nSales,System.Object[]"), ["ListLeftOut"]);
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
    let fault = |text: &str| read_pasted(text, 500).unwrap().entries.remove(0).read.unwrap_err();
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
        let message = read_pasted(text, 500).unwrap_err().to_string();
        assert!(message.starts_with(cause), "{message}");
    }
}

#[test]
fn choice_counts_before_known_headings() {
    let choices = ["Courriel=email", "mail=skip"].map(|choice| choice.parse().unwrap());
    let export = Export::read("Id,Mail,Courriel\n1,a@example.org,b@example.org", &choices).unwrap();
    let fields: Vec<_> = export.columns().iter().map(|column| column.field).collect();
    assert_eq!(fields, [None, None, Some(Field::Email)]);
    assert_eq!(Export::read("mail\n", &choices).unwrap_err(), InvalidList::NoSuchColumn("Courriel".into()));
}
