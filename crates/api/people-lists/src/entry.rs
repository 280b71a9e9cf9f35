//! Says what one row of an export describes.

use crate::{
    columns::{Column, Field},
    person::{Person, bare_address, in_one_line},
    table::{Cells, LineFault, letters, shown},
};

/// A spreadsheet saves a truth value in the language of its user.
const YES: &str = "true yes y 1 wahr ja vrai verdadero vero waar";
const NO: &str = "false no n 0 falsch nein faux falso onwaar";
/// Okta has several states for a user who only has to set a password.
const ENABLED: &str = "active enabled aktiv invited provisioned pendinguseraction recovery passwordreset \
    passwordexpired lockedout";
const DISABLED: &str = "suspended disabled inactive deactivated deprovisioned staged archived blocked deleted \
    gesperrt deaktiviert inaktiv";
/// The flag `ACCOUNTDISABLE` of Active Directory.
const DISABLED_FLAG: u32 = 2;

const PERSON_KINDS: &str = "user person inetorgperson posixaccount service";
const GROUP_KINDS: &str = "group groupofnames groupofuniquenames posixgroup";
/// In Active Directory, these also have the class `person`.
const OTHER_KINDS: &str = "computer contact";

pub(crate) fn is_one_of(words: &str, value: &str) -> bool {
    let value = letters(value);
    words.split(' ').any(|word| word == value)
}

/// What an entry of a directory is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry {
    /// A user.
    Person(Person),
    /// A group with this name.
    Group(String),
    /// Something else with this name, such as a computer or a contact.
    Other(String),
}

/// The cells of a row, by their meaning.
pub(crate) struct Row<'a> {
    /// In the order of their ranks.
    values: Vec<(&'a Column, &'a str)>,
}

impl<'a> Row<'a> {
    pub(crate) fn new(columns: &'a [Column], cells: &'a Cells) -> Self {
        let column_at =
            |position| columns.get(columns.binary_search_by_key(position, |column| column.position).ok()?);
        let mut values: Vec<_> =
            cells.iter().filter_map(|(position, cell)| Some((column_at(position)?, cell.as_str()))).collect();
        values.sort_by_key(|(column, _)| column.rank);
        Self { values }
    }

    pub(crate) fn all(&self, field: Field) -> impl Iterator<Item = &'a str> {
        self.values.iter().filter(move |(column, _)| column.field == Some(field)).map(|(_, value)| *value)
    }

    pub(crate) fn first(&self, field: Field) -> Option<&'a str> {
        self.all(field).flat_map(str::lines).map(str::trim).find(|value| !value.is_empty())
    }

    fn has_kind(&self, kinds: &str) -> bool {
        // Microsoft Graph writes `#microsoft.graph.user`.
        self.all(Field::Kind).flat_map(|cell| cell.split(['\n', ';', '.'])).any(|kind| is_one_of(kinds, kind))
    }

    pub(crate) fn entry(&self) -> Result<Entry, LineFault> {
        let has = |field| self.first(field).is_some();
        let is_like_group = (has(Field::Members) || has(Field::GroupType)) && !has(Field::Group);
        if self.has_kind(GROUP_KINDS) || (is_like_group && !has(Field::Kind)) {
            return Ok(Entry::Group(self.name()));
        }
        if has(Field::Kind) && (self.has_kind(OTHER_KINDS) || !self.has_kind(PERSON_KINDS)) {
            return Ok(Entry::Other(self.name()));
        }
        self.person().map(Entry::Person)
    }

    fn name(&self) -> String {
        let fields =
            [Field::DisplayName, Field::Name, Field::Username, Field::Email, Field::DistinguishedName];
        fields.into_iter().find_map(|field| self.first(field)).unwrap_or_default().to_owned()
    }

    fn person(&self) -> Result<Person, LineFault> {
        let username = self.first(Field::Username);
        let login_name = self.first(Field::LoginName).or(username.filter(|name| name.contains('@')));
        let email = self.first(Field::Email).map(bare_address);
        // Entra makes such a name up for a guest, who knows only their own address.
        let is_made_up = |name: &str| name.to_uppercase().contains("#EXT#") && email.is_some();
        Ok(Person {
            account_name: username.filter(|name| !name.contains('@')).map(str::to_owned),
            login_name: login_name.filter(|name| !is_made_up(name)).map(str::to_owned),
            email,
            display_name: self.display_name(),
            external_id: self.first(Field::ExternalId).map(str::to_owned),
            is_disabled: self.is_disabled()?,
            is_service: self.has_kind("service"),
        })
    }

    fn display_name(&self) -> Option<String> {
        let whole_cell = |field| self.all(field).next();
        let first = self.first(Field::FirstName).unwrap_or_default();
        let last = self.first(Field::LastName);
        let name = match (whole_cell(Field::DisplayName), whole_cell(Field::Name)) {
            (Some(whole), _) => whole.to_owned(),
            (None, Some(name)) if first.is_empty() => name.to_owned(),
            (None, Some(name)) if last.is_none() && name.contains(' ') && name.contains(first) => {
                name.to_owned()
            }
            (None, name) => format!("{first} {}", last.or(name).unwrap_or_default()),
        };
        Some(in_one_line(&name)).filter(|name| !name.is_empty())
    }

    /// One column that says so is enough. A word that is not known never counts as enabled.
    fn is_disabled(&self) -> Result<bool, LineFault> {
        let mut is_disabled = false;
        for (column, value) in &self.values {
            let unknown = || LineFault::UnknownStatus(shown(value));
            is_disabled |= match column.field {
                Some(Field::Status) if is_one_of(ENABLED, value) || is_one_of(YES, value) => false,
                Some(Field::Status) if is_one_of(DISABLED, value) || is_one_of(NO, value) => true,
                Some(Field::Disabled) if is_one_of(NO, value) => false,
                Some(Field::Disabled) if is_one_of(YES, value) => true,
                Some(Field::Status | Field::Disabled) => return Err(unknown()),
                Some(Field::AccountFlags) => {
                    value.parse::<u32>().map_err(|_| unknown())? & DISABLED_FLAG != 0
                }
                _ => false,
            };
        }
        Ok(is_disabled)
    }
}
