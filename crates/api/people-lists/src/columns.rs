//! What the columns of Entra, Okta, Google Workspace, Active Directory and other LDAP directories mean.

use crate::table::{InvalidList, Table, letters, shown};
use std::str::FromStr;

/// What a column says about an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    /// The short name of the account. A value with an `@` counts as the login name.
    Username,
    /// The name with which the person signs in at the directory.
    LoginName,
    /// The e-mail address.
    Email,
    /// The whole name.
    DisplayName,
    /// The whole name or, beside a first name, the last name.
    Name,
    /// The first name.
    FirstName,
    /// The last name.
    LastName,
    /// The directory's id of the account.
    ExternalId,
    /// A word such as `active`, or whether the account is enabled.
    Status,
    /// Whether the account is disabled.
    Disabled,
    /// Active Directory's flags, one of which disables the account.
    AccountFlags,
    /// Whether the entry is a user, a group or something else.
    Kind,
    /// The LDAP name by which other entries refer to the entry.
    DistinguishedName,
    /// The one group that the line is about.
    Group,
    /// A property that only groups have.
    GroupType,
    /// Whether the person is a member of the group, or only wants to be.
    Membership,
    /// The members of a group.
    Members,
    /// The groups of a user.
    MemberOf,
}

struct Meaning {
    field: Field,
    name: &'static str,
    /// In lower case and without punctuation. If a row has values under several headings, the first heading counts.
    headings: &'static str,
}

const fn meaning(field: Field, name: &'static str, headings: &'static str) -> Meaning {
    Meaning { field, name, headings }
}

const MEANINGS: [Meaning; 18] = [
    meaning(Field::Username, "username", "username samaccountname uid login oktausername benutzername user"),
    meaning(
        Field::LoginName,
        "login_name",
        "loginname userprincipalname upn userlogonname benutzerprinzipalname",
    ),
    meaning(
        Field::Email,
        "email",
        "email mail primaryemail emailaddress mailaddress emailadresse mailadresse workemail address",
    ),
    meaning(Field::DisplayName, "display_name", "displayname fullname anzeigename vollername person"),
    meaning(Field::Name, "name", "name cn"),
    meaning(Field::FirstName, "first_name", "firstname givenname vorname"),
    meaning(Field::LastName, "last_name", "lastname surname sn familyname nachname"),
    meaning(Field::ExternalId, "external_id", "externalid objectid objectguid entryuuid id"),
    meaning(
        Field::Status,
        "status",
        "status accountstatus oktauserstatus accountenabled enabled isenabled active isactive aktiv aktiviert",
    ),
    meaning(
        Field::Disabled,
        "disabled",
        "disabled accountdisabled suspended archived blockcredential blocksignin nsaccountlock deaktiviert",
    ),
    meaning(Field::AccountFlags, "account_flags", "useraccountcontrol"),
    meaning(Field::Kind, "kind", "objectclass objecttype odatatype kind type"),
    meaning(Field::DistinguishedName, "dn", "dn distinguishedname"),
    meaning(Field::Group, "group", "slug groupname groupdisplayname group groupemail gruppe"),
    meaning(Field::GroupType, "group_type", "grouptype groupcategory securityenabled"),
    meaning(Field::Membership, "membership", "groupstatus"),
    meaning(
        Field::Members,
        "members",
        "members member uniquemember memberuid memberobjectidoruserprincipalname",
    ),
    meaning(Field::MemberOf, "member_of", "memberof groups"),
];

/// Exports of nested objects put these words before a heading, as in `profile.email` and `Member Email`.
const PREFIXES: [&str; 5] = ["", "profile", "user", "member", "name"];
/// The ids of directories are longer than this. The numbers of a spreadsheet's rows are shorter.
const DIRECTORY_ID_BYTES_MIN: usize = 16;

impl Field {
    /// Returns the name that previews show, and by which a user chooses the field.
    pub fn name(self) -> &'static str {
        MEANINGS.iter().find(|meaning| meaning.field == self).map_or("", |meaning| meaning.name)
    }

    /// Whether the field matters only for groups.
    pub fn is_about_groups(self) -> bool {
        matches!(self, Self::Group | Self::GroupType | Self::Membership | Self::Members | Self::MemberOf)
    }
}

/// What a user says about a column: `HEADING=FIELD`, or `HEADING=skip`.
#[derive(Debug, Clone)]
pub struct ColumnChoice {
    heading: String,
    field: Option<Field>,
}

impl ColumnChoice {
    fn is_for(&self, heading: &str) -> bool {
        let chosen = letters(&self.heading);
        chosen == letters(heading) || chosen == without_remark(heading)
    }
}

impl FromStr for ColumnChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || {
            let names = MEANINGS.map(|meaning| meaning.name).join(", ");
            format!("write HEADING=skip or HEADING=FIELD, with one of these fields: {names}")
        };
        let (heading, name) = text.rsplit_once('=').ok_or_else(invalid)?;
        let meaning = MEANINGS.iter().find(|meaning| letters(meaning.name) == letters(name));
        if meaning.is_none() && name.trim() != "skip" {
            return Err(invalid());
        }
        Ok(Self { heading: heading.to_owned(), field: meaning.map(|meaning| meaning.field) })
    }
}

/// How a column was understood.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    /// The heading, cut to a length that can be shown.
    pub heading: String,
    /// What the column says, or none if the column is skipped.
    pub field: Option<Field>,
    pub(crate) position: usize,
    /// Among the columns of a field, the lowest rank counts first. A user's choice has the rank 0.
    pub(crate) rank: usize,
}

struct KnownHeading {
    field: Field,
    word: &'static str,
    rank: usize,
}

/// Google writes `Status [READ ONLY]`, and Entra writes `Block sign in (Yes/No)`.
fn without_remark(heading: &str) -> String {
    letters(heading.split(['[', '(']).next().unwrap_or_default())
}

fn look_up(heading: &str) -> Option<KnownHeading> {
    let key = without_remark(heading);
    PREFIXES.iter().filter_map(|prefix| key.strip_prefix(prefix)).find_map(|key| {
        MEANINGS.iter().find_map(|meaning| {
            let (rank, word) = (1..).zip(meaning.headings.split(' ')).find(|(_, word)| *word == key)?;
            Some(KnownHeading { field: meaning.field, word, rank })
        })
    })
}

pub(crate) fn is_known(heading: &str, choices: &[ColumnChoice]) -> bool {
    look_up(heading).is_some() || choices.iter().any(|choice| choice.is_for(heading))
}

/// Some headings mean different things in different exports, so the values under them decide.
fn field_by_values<'a>(known: &KnownHeading, mut values: impl Iterator<Item = &'a str>) -> Option<Field> {
    let is_kind =
        |value| ["user", "group", "customer", "person", "service"].contains(&letters(value).as_str());
    let fits = match known.word {
        "id" => values.all(|value| value.len() >= DIRECTORY_ID_BYTES_MIN && !value.contains('@')),
        "address" => values.any(|value| value.contains('@')),
        "kind" | "type" => values.any(is_kind),
        "user" if values.any(|value| value.contains(' ')) => return Some(Field::DisplayName),
        _ => true,
    };
    fits.then_some(known.field)
}

/// Returns the meaning of each column that has a heading.
pub(crate) fn understand(table: &Table, choices: &[ColumnChoice]) -> Result<Vec<Column>, InvalidList> {
    let is_in_table = |choice: &ColumnChoice| table.headings.iter().any(|heading| choice.is_for(heading));
    if let Some(missing) = choices.iter().find(|choice| !is_in_table(choice)) {
        return Err(InvalidList::NoSuchColumn(shown(&missing.heading)));
    }
    let mut columns = Vec::new();
    for (position, heading) in table.headings.iter().enumerate().filter(|(_, heading)| !heading.is_empty()) {
        let mut column = Column { heading: shown(heading), field: None, position, rank: 0 };
        if let Some(choice) = choices.iter().rfind(|choice| choice.is_for(heading)) {
            column.field = choice.field;
        } else if let Some(known) = look_up(heading) {
            column.field = field_by_values(&known, table.values_of(position));
            column.rank = known.rank;
        }
        columns.push(column);
    }
    Ok(columns)
}
