//! Finds the entry of a file that a group lists as a member.

use crate::{
    columns::Cell,
    distinguished_name::DistinguishedName,
    entry::{Entry, Row},
    export::Export,
    fields::Field,
    person::Person,
    table::{LineFault, ROWS_MAX, shown},
};
use charter_events::{Slug, unicode::comparable};
use std::{collections::HashMap, sync::Arc};

/// What a file names as a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Member {
    /// An entry that the file describes. All of its memberships share the entry.
    Entry(Arc<Entry>),
    /// An entry whose username another entry of the file has too. Only its id can say which user it is.
    Namesake(Arc<Entry>),
    /// The name of an entry that the file lacks, or that fits several entries.
    Missing(String),
    /// Usernames, addresses or ids.
    Names(Names),
}

/// The names of several members. They share one text, because a file may have millions of them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Names(String);

impl Names {
    /// Returns each name.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.0.lines()
    }
}

impl<'a> FromIterator<&'a str> for Names {
    fn from_iter<I: IntoIterator<Item = &'a str>>(names: I) -> Self {
        Self(names.into_iter().flat_map(|name| [name, "\n"]).collect())
    }
}

/// An entry that others can refer to.
pub(crate) struct IndexedEntry {
    pub(crate) entry: Arc<Entry>,
    /// The id of a group. A person has their own.
    pub(crate) group_id: Option<String>,
}

/// The entries of a file.
#[derive(Default)]
pub(crate) struct Entries {
    by_distinguished_name: HashMap<String, IndexedEntry>,
    /// The people with each username. None stands for several different people.
    by_username: HashMap<Slug, Option<Arc<Entry>>>,
    has_users: bool,
    /// In a file without users: the distinguished name that has each `uid`. None stands for several names.
    by_listed_uid: HashMap<String, Option<String>>,
}

impl Entries {
    pub(crate) fn of(export: &Export) -> Self {
        let mut entries = Self::default();
        // A row that can't be read is reported when its turn comes.
        for row in export.rows().filter_map(|line| line.read.ok()) {
            if let Ok(entry) = row.entry() {
                entries.add(&row, Arc::new(entry));
            }
        }
        if !entries.has_users {
            export.rows().filter_map(|line| line.read.ok()).for_each(|row| entries.add_listed_uids(&row));
        }
        entries
    }

    fn add(&mut self, row: &Row<'_>, entry: Arc<Entry>) {
        let name = row.distinguished_name();
        if let Entry::Person(person) = &*entry {
            self.has_users |= name.is_some();
            if let Some(username) = account_username(person) {
                let known = self.by_username.entry(username).or_insert_with(|| Some(Arc::clone(&entry)));
                known.take_if(|other| {
                    !Arc::ptr_eq(other, &entry) && !is_same_account(other, person, name.is_some())
                });
            }
        }
        if let Some(name) = name {
            let id = row.first(Field::ExternalId).filter(|_| matches!(*entry, Entry::Group(_)));
            self.by_distinguished_name
                .insert(name.key(), IndexedEntry { group_id: id.map(str::to_owned), entry });
        }
    }

    fn add_listed_uids(&mut self, row: &Row<'_>) {
        let names = row.cells(Field::Members).flat_map(split).filter_map(DistinguishedName::parse);
        for name in names.filter(|name| name.attribute == "uid") {
            let key = name.key();
            let known =
                self.by_listed_uid.entry(comparable(&name.value)).or_insert_with(|| Some(key.clone()));
            known.take_if(|other| *other != key);
        }
    }

    /// Whether members are named only by the `uid` in their distinguished names.
    pub(crate) fn relies_on_uids(&self) -> bool {
        !self.by_listed_uid.is_empty()
    }

    pub(crate) fn get(&self, name: &DistinguishedName) -> Option<&IndexedEntry> {
        self.by_distinguished_name.get(&name.key())
    }

    /// Returns an entry of the file as a member.
    pub(crate) fn member(&self, entry: Arc<Entry>) -> Member {
        let has_namesake = |person: &Person| {
            account_username(person).is_some_and(|username| self.by_username.get(&username) == Some(&None))
        };
        match &*entry {
            Entry::Person(person) if has_namesake(person) => Member::Namesake(entry),
            _ => Member::Entry(entry),
        }
    }

    /// Returns the members that a row lists. The plain names of Charter's own column stay together.
    pub(crate) fn listed_in(&self, row: &Row<'_>) -> Result<Vec<Member>, LineFault> {
        require_lists(row, Field::Members)?;
        let mut members = Vec::new();
        for cell in row.cells(Field::Members).filter(|cell| !is_count(row, *cell)) {
            let mut plain = Vec::new();
            for name in split(cell).take(ROWS_MAX + 1) {
                match self.find(name, cell) {
                    Some(member) => members.push(member),
                    None if is_own_list(cell) => plain.push(name),
                    None => members.push(Member::Names(Names::from_iter([name]))),
                }
            }
            members.extend((!plain.is_empty()).then(|| Member::Names(plain.into_iter().collect())));
        }
        Ok(members)
    }

    /// Returns none for a plain name of which the file says nothing more.
    fn find(&self, written: &str, cell: Cell<'_>) -> Option<Member> {
        let missing = || Member::Missing(shown(written));
        let Some(name) = DistinguishedName::parse(written) else {
            if self.by_username.is_empty() {
                return None;
            }
            let person = Person { account_name: Some(written.to_owned()), ..Person::default() };
            return match account_username(&person).and_then(|username| self.by_username.get(&username)) {
                Some(entry) => Some(entry.clone().map_or_else(missing, Member::Entry)),
                None => (self.has_users && cell.column.word == "memberuid").then(missing),
            };
        };
        if let Some(found) = self.get(&name) {
            return Some(self.member(Arc::clone(&found.entry)));
        }
        // Another unit may have a person with the same `uid`, so it counts only if the file has no better evidence.
        if name.attribute != "uid"
            || !matches!(self.by_listed_uid.get(&comparable(&name.value)), Some(Some(_)))
        {
            return Some(missing());
        }
        let person = Person { account_name: Some(name.value), ..Person::default() };
        Some(Member::Entry(Arc::new(Entry::Person(person))))
    }
}

fn account_username(person: &Person) -> Option<Slug> {
    person.account_name.as_ref().and_then(|_| person.usernames().into_iter().next())
}

/// A list of memberships repeats a person. Two entries with distinguished names are always two accounts.
fn is_same_account(other: &Entry, person: &Person, has_distinguished_name: bool) -> bool {
    let Entry::Person(other) = other else { return false };
    let has_same_names =
        other.account_name.as_deref().map(comparable) == person.account_name.as_deref().map(comparable);
    let has_same_id = other.external_id == person.external_id;
    has_same_id && (person.external_id.is_some() || (has_same_names && !has_distinguished_name))
}

fn is_own_list(cell: Cell<'_>) -> bool {
    cell.column.field == Some(Field::Members) && (cell.column.word == "members" || cell.column.is_chosen)
}

/// `charter group ls` has the number of members, and not their names.
fn is_count(row: &Row<'_>, cell: Cell<'_>) -> bool {
    row.under("group").is_some() && cell.column.spelling == "members" && cell.value.parse::<u64>().is_ok()
}

/// Fails if PowerShell has written the type of a list instead of its items.
pub(crate) fn require_lists(row: &Row<'_>, field: Field) -> Result<(), LineFault> {
    let is_type = |cell: &str| cell.ends_with("ADPropertyValueCollection") || cell.starts_with("System.");
    if row.all(field).any(is_type) { Err(LineFault::ListLeftOut) } else { Ok(()) }
}

/// Splits a cell that lists names.
pub(crate) fn split(cell: Cell<'_>) -> impl Iterator<Item = &str> {
    // A distinguished name has commas of its own, and so may a person's name in a list with semicolons.
    let has_commas_between =
        cell.column.field == Some(Field::Members) && !cell.value.contains(['=', ';', '\n']);
    let mut is_escaped = false;
    let items = cell.value.split(move |letter: char| {
        let is_separator = letter == ';' || (letter == ',' && has_commas_between);
        let splits = letter == '\n' || (is_separator && !is_escaped);
        is_escaped = letter == '\\';
        splits
    });
    let names = items.flat_map(move |item| {
        let is_gap = |letter: char| letter == ',' || letter.is_whitespace();
        let is_list = is_own_list(cell) && item.split(is_gap).all(is_name_of_charter);
        item.split(move |letter| is_list && is_gap(letter))
    });
    names.map(str::trim).filter(|name| !name.is_empty())
}

/// `kofi hugo` are two users. `Lena Lind` is one person, whose first name must not find another user.
fn is_name_of_charter(word: &str) -> bool {
    let has_mark = word.contains(|letter: char| letter.is_ascii_digit() || "@:".contains(letter));
    !word.trim_end_matches('=').contains('=') && (has_mark || !word.contains(char::is_uppercase))
}
