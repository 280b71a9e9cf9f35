//! Says what one row of a file describes.

use crate::{
    columns::{Cell, Column},
    distinguished_name::DistinguishedName,
    fields::Field,
    person::{Person, bare_address, in_one_line},
    status::{self, Status},
    table::{Cells, LineFault, is_one_of, letters, shown},
};
use charter_events::{Timestamp, UserKind};
use charter_input::RewrittenKey;

/// The fields by which a user or a group is found.
const KEY_FIELDS: [Field; 7] = [
    Field::Username,
    Field::LoginName,
    Field::ExternalId,
    Field::Slug,
    Field::Group,
    Field::GroupId,
    Field::Members,
];

const PERSON_KINDS: &str = "user person inetorgperson posixaccount service";
const GROUP_KINDS: &str = "group groupofnames groupofuniquenames groupofentries groupofmembers posixgroup";
/// In Active Directory, these also have the class `person`.
const OTHER_KINDS: &str = "computer contact";
const TOTALS: &str = "total totals grandtotal summe gesamt gesamtergebnis";

/// What an entry of a directory is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry {
    /// A user.
    Person(Person),
    /// A group with this name.
    Group(String),
    /// Something else with this name, such as a computer, a contact, or a person without an account.
    Other(String),
}

/// The cells of a row, by their meaning.
pub(crate) struct Row<'a> {
    /// In the order of their ranks.
    cells: Vec<Cell<'a>>,
    now: Timestamp,
}

impl<'a> Row<'a> {
    pub(crate) fn new(columns: &'a [Column], cells: &'a Cells, now: Timestamp) -> Self {
        let cell = |(position, value): (usize, &'a str)| Some(Cell { column: columns.get(position)?, value });
        let mut cells: Vec<_> = cells.iter().filter_map(cell).collect();
        cells.sort_by_key(|cell| cell.column.rank);
        Self { cells, now }
    }

    pub(crate) fn cells(&self, field: Field) -> impl Iterator<Item = Cell<'a>> {
        self.cells.iter().copied().filter(move |cell| cell.column.field == Some(field))
    }

    pub(crate) fn all(&self, field: Field) -> impl Iterator<Item = &'a str> {
        self.cells(field).map(|cell| cell.value)
    }

    pub(crate) fn first(&self, field: Field) -> Option<&'a str> {
        self.all(field).flat_map(str::lines).map(str::trim).find(|value| !value.is_empty())
    }

    /// Returns the value under a heading that has exactly these letters, and that has its usual meaning.
    pub(crate) fn under(&self, spelling: &str) -> Option<&'a str> {
        let is_wanted = |cell: &&Cell<'a>| cell.column.spelling == spelling && cell.column.field.is_some();
        self.cells.iter().find(is_wanted).map(|cell| cell.value)
    }

    pub(crate) fn distinguished_name(&self) -> Option<DistinguishedName> {
        DistinguishedName::parse(self.first(Field::DistinguishedName)?)
    }

    fn kinds(&self) -> impl Iterator<Item = &'a str> {
        // Microsoft Graph writes `#microsoft.graph.user`, and Google writes `admin#directory#user`.
        self.all(Field::Kind).flat_map(|cell| cell.split(['\n', ';', '.', '#', '|', ',']))
    }

    fn has_kind(&self, kinds: &str) -> bool {
        self.kinds().any(|kind| is_one_of(kinds, kind))
    }

    /// Returns the keys of the row that look as if a spreadsheet had rewritten them, each with its heading.
    pub(crate) fn rewritten_keys(&self) -> impl Iterator<Item = (&'a str, RewrittenKey)> {
        let cells = KEY_FIELDS.into_iter().flat_map(|field| self.cells(field));
        cells.filter_map(|cell| Some((cell.column.heading.as_str(), RewrittenKey::of(cell.value)?)))
    }

    pub(crate) fn require_intact_keys(&self) -> Result<(), LineFault> {
        match self.rewritten_keys().find(|(_, key)| key.is_certain) {
            Some((heading, key)) => Err(LineFault::RewrittenKey(format!("{heading}: {key}"))),
            None => Ok(()),
        }
    }

    pub(crate) fn entry(&self) -> Result<Entry, LineFault> {
        self.require_intact_keys()?;
        if let Some(kind) = self.unknown_own_kind() {
            return Err(LineFault::UnknownKind(shown(kind)));
        }
        if let Some(entry) = self.other_than_person() {
            return Ok(entry);
        }
        if let Some(name) = self.under("username").filter(|name| name.contains(char::is_whitespace)) {
            return Err(LineFault::NoSlug(shown(name)));
        }
        if self.first(Field::ExternalId).is_some_and(|id| id.starts_with("System.")) {
            return Err(LineFault::ListLeftOut);
        }
        Ok(Entry::Person(self.person(self.status()?)))
    }

    pub(crate) fn person_despite_faults(&self) -> Option<Person> {
        let is_person = self.unknown_own_kind().is_some() || self.other_than_person().is_none();
        is_person.then(|| self.person(self.status().unwrap_or_default()))
    }

    fn unknown_own_kind(&self) -> Option<&'a str> {
        let kind = self.under("kind").filter(|_| self.under("username").is_some())?;
        let is_known = [PERSON_KINDS, GROUP_KINDS, OTHER_KINDS].iter().any(|kinds| self.has_kind(kinds));
        (!is_known).then_some(kind)
    }

    fn other_than_person(&self) -> Option<Entry> {
        let has = |field| self.first(field).is_some();
        if self.distinguished_name().is_some_and(|name| name.is_no_user_or_group()) {
            return Some(Entry::Other(self.name()));
        }
        let names_its_group = has(Field::Group) || has(Field::Slug);
        let is_like_group = (has(Field::Members) || has(Field::GroupType)) && !names_its_group;
        if self.has_kind(GROUP_KINDS) || (is_like_group && !has(Field::Kind)) {
            return Some(Entry::Group(self.name()));
        }
        // An export names only the classes that were written, and a schema may derive its own class from `person`.
        let is_like_person = has(Field::Username)
            && (has(Field::LastName) || self.kinds().any(|kind| letters(kind).ends_with("person")));
        let has_class = self.cells(Field::Kind).any(|cell| cell.column.word == "objectclass");
        let is_person = !has(Field::Kind) || self.has_kind(PERSON_KINDS) || (has_class && is_like_person);
        let is_machine = self.has_kind(OTHER_KINDS) || self.all(Field::AccountFlags).any(status::is_machine);
        let has_account = self.cells.iter().filter_map(|cell| cell.column.field).any(Field::names_user);
        let is_without_account = !has_account && (has_class || has(Field::DistinguishedName));
        (!is_person || is_machine || is_without_account || self.is_total()).then(|| Entry::Other(self.name()))
    }

    /// Whether a spreadsheet has summed the rows up here. A username in Charter has no capital letter.
    fn is_total(&self) -> bool {
        let is_label = |name: &str| name.starts_with(char::is_uppercase) && is_one_of(TOTALS, name);
        let other_names = [Field::LoginName, Field::Email, Field::ExternalId, Field::DistinguishedName];
        self.first(Field::Username).is_some_and(is_label)
            && other_names.iter().all(|field| self.first(*field).is_none())
    }

    fn name(&self) -> String {
        let fields =
            [Field::DisplayName, Field::Name, Field::Username, Field::Email, Field::DistinguishedName];
        fields.into_iter().find_map(|field| self.first(field)).unwrap_or_default().to_owned()
    }

    fn status(&self) -> Result<Status, LineFault> {
        if self.distinguished_name().is_some_and(|name| name.is_out_of_use()) {
            return Ok(Status::Disabled);
        }
        status::of_cells(&self.cells, self.now)
    }

    fn person(&self, status: Status) -> Person {
        let username = self.first(Field::Username);
        let account_name = username.filter(|name| !name.contains('@'));
        let login_name = self.first(Field::LoginName).or(username.filter(|name| name.contains('@')));
        let email = self.first(Field::Email).map(bare_address);
        let is_named_as_in_charter = account_name.is_some()
            && account_name == self.under("username")
            && login_name == self.under("loginname");
        // Entra makes such a name up for a guest, who knows only their own address.
        let is_made_up = |name: &str| name.to_uppercase().contains("#EXT#") && email.is_some();
        let is_said_to_be_person = self.under("kind").is_some_and(|kind| is_one_of("person", kind));
        let service = self.has_kind("service").then_some(UserKind::Service);
        Person {
            account_name: account_name.map(str::to_owned),
            login_name: login_name
                .filter(|name| is_named_as_in_charter || !is_made_up(name))
                .map(str::to_owned),
            email,
            display_name: self.display_name(),
            external_id: self.first(Field::ExternalId).map(str::to_owned),
            is_named_as_in_charter,
            status,
            kind: service.or(is_said_to_be_person.then_some(UserKind::Person)),
        }
    }

    /// Returns the first whole cell of a field, as a name of one line.
    pub(crate) fn whole_name(&self, field: Field) -> Option<String> {
        let Cell { column, value } = self.cells(field).next()?;
        let is_kept = column.is_verbatim && !value.contains(char::is_control);
        Some(if is_kept { value.to_owned() } else { in_one_line(value) })
    }

    fn display_name(&self) -> Option<String> {
        let first = self.first(Field::FirstName).unwrap_or_default();
        let last = self.first(Field::LastName);
        let name = match (self.whole_name(Field::DisplayName), self.whole_name(Field::Name)) {
            (Some(whole), _) => whole,
            (None, Some(name)) if first.is_empty() => name,
            (None, Some(name)) if last.is_none() && name.contains(' ') && name.contains(first) => name,
            (None, name) => in_one_line(&format!("{first} {}", last.or(name.as_deref()).unwrap_or_default())),
        };
        Some(name).filter(|name| !name.is_empty())
    }
}
