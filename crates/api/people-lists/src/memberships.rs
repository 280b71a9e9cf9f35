//! Finds who is in which group. An export has a row for each member, lists the members of each group, or lists the
//! groups of each user.

use crate::{
    columns::Field,
    entry::{Entry, Row, is_one_of},
    export::Export,
    person::{Person, bare_address, slug_like},
    table::{InvalidList, Line, LineFault, ROWS_MAX, shown},
};
use charter_events::Slug;
use std::{collections::HashMap, sync::Arc};
use uuid::Uuid;

/// A group of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    /// The slug that follows from the group's name or address.
    pub slug: Slug,
    /// The name, if it says more than the slug.
    pub name: Option<String>,
}

/// What a directory names as a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Member {
    /// An entry that the export describes. All of its memberships share the entry.
    Entry(Arc<Entry>),
    /// The distinguished name of an entry that the export lacks.
    Missing(String),
}

/// A group with one of its members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Membership {
    /// The group, or none if the export lists people and names no groups.
    pub group: Option<Group>,
    /// The member, or none if the export lists no member with the group.
    pub member: Option<Member>,
}

/// Returns the memberships of an export. With `is_one_group`, each row is a member of a group that the caller knows.
pub fn read_memberships(export: &Export, is_one_group: bool) -> Result<Vec<Line<Membership>>, InvalidList> {
    let mut reader = Reader { entries: entries_by_name(export), groups: HashMap::new(), found: Vec::new() };
    let has_group_column = export.has_any(&[Field::Group]);
    let mut lines = Vec::new();
    for Line { number, read } in export.rows() {
        let outcome = read.and_then(|row| {
            if is_one_group {
                reader.add_members(None, &row)
            } else if has_group_column {
                let name = row.first(Field::Group).ok_or(LineFault::NoGroup)?;
                let group = reader.group(name)?;
                reader.add_members(Some(group), &row)
            } else {
                reader.add_entry(&row)
            }
        });
        lines.extend(reader.found.drain(..).map(|membership| Line { number, read: Ok(membership) }));
        lines.extend(outcome.err().map(|fault| Line { number, read: Err(fault) }));
        if lines.len() > ROWS_MAX {
            return Err(InvalidList::TooMany { limit: ROWS_MAX, what: "memberships" });
        }
    }
    // A list of one group's members may have a group among them. That list must not pass for a list of groups.
    let names_groups = is_one_group || export.has_any(&[Field::Group, Field::Members, Field::MemberOf]);
    if !names_groups && export.entries().any(|line| matches!(line.read, Ok(Entry::Person(_)))) {
        return Err(InvalidList::NoGroup);
    }
    Ok(lines)
}

fn entries_by_name(export: &Export) -> HashMap<String, Arc<Entry>> {
    // A row that can't be read is reported when its turn comes.
    let rows = export.rows().filter_map(|line| line.read.ok());
    rows.filter_map(|row| {
        Some((comparable(row.first(Field::DistinguishedName)?), Arc::new(row.entry().ok()?)))
    })
    .collect()
}

fn comparable(name: &str) -> String {
    name.to_lowercase().replace(", ", ",")
}

struct Reader {
    /// By their distinguished names.
    entries: HashMap<String, Arc<Entry>>,
    /// The directory's name for each slug so far.
    groups: HashMap<Slug, String>,
    /// The memberships of the current row.
    found: Vec<Membership>,
}

impl Reader {
    /// Reads a row that describes a group with its members, or a user with their groups.
    fn add_entry(&mut self, row: &Row<'_>) -> Result<(), LineFault> {
        let entry = Arc::new(row.entry()?);
        if let Entry::Group(name) = &*entry {
            let group = Some(self.group(row.first(Field::DistinguishedName).unwrap_or(name))?);
            if !self.add_listed(group.as_ref(), row)? {
                self.found.push(Membership { group, member: None });
            }
        }
        for name in listed(row, Field::MemberOf)? {
            let group = Some(self.group(name)?);
            self.found.push(Membership { group, member: Some(Member::Entry(Arc::clone(&entry))) });
        }
        Ok(())
    }

    /// Reads a row that describes a member of a known group, or lists several members.
    fn add_members(&mut self, group: Option<Group>, row: &Row<'_>) -> Result<(), LineFault> {
        if self.add_listed(group.as_ref(), row)? {
            return Ok(());
        }
        let mut entry = row.entry()?;
        if let Entry::Person(person) = &mut entry {
            // Google Groups also lists the people who are banned, or have only asked to join.
            person.is_disabled |=
                row.all(Field::Membership).any(|word| !is_one_of("member manager owner", word));
        }
        let has_member = entry != Entry::Person(Person::default());
        self.found.push(Membership { group, member: has_member.then(|| Member::Entry(Arc::new(entry))) });
        Ok(())
    }

    /// Returns whether the row lists any member.
    fn add_listed(&mut self, group: Option<&Group>, row: &Row<'_>) -> Result<bool, LineFault> {
        let names = listed(row, Field::Members)?;
        for name in &names {
            self.found.push(Membership { group: group.cloned(), member: Some(self.member(name)) });
        }
        Ok(!names.is_empty())
    }

    fn member(&self, name: &str) -> Member {
        if let Some(entry) = self.entries.get(&comparable(name)) {
            return Member::Entry(Arc::clone(entry));
        }
        let mut person = Person::default();
        match first_part(name) {
            Some(value) if name.to_lowercase().starts_with("uid=") => person.account_name = Some(value),
            Some(_) => return Member::Missing(shown(name)),
            None if name.contains('@') => person.email = Some(bare_address(name)),
            None if Uuid::try_parse(name).is_ok() => person.external_id = Some(name.to_owned()),
            None => person.account_name = Some(name.to_owned()),
        }
        Member::Entry(Arc::new(Entry::Person(person)))
    }

    /// Two groups that became one would give the members of each group the access of the other.
    fn group(&mut self, written: &str) -> Result<Group, LineFault> {
        let address = written.split_once('@').filter(|_| !written.contains(' '));
        let name =
            first_part(written).unwrap_or_else(|| address.map_or(written, |(name, _)| name).to_owned());
        let slug = slug_like(&name).ok_or(LineFault::NoGroup)?;
        if *self.groups.entry(slug.clone()).or_insert_with(|| comparable(written)) != comparable(written) {
            return Err(LineFault::SameSlug(slug.to_string()));
        }
        Ok(Group { name: Some(shown(&name)).filter(|name| name != slug.as_str()), slug })
    }
}

/// Splits the cells that list names. Returns at most one name more than the limit.
fn listed<'a>(row: &Row<'a>, field: Field) -> Result<Vec<&'a str>, LineFault> {
    if row.all(field).any(|cell| cell.ends_with("ADPropertyValueCollection") || cell.starts_with("System.")) {
        return Err(LineFault::ListLeftOut);
    }
    let names = row.all(field).flat_map(|cell| {
        // A distinguished name has commas of its own, and the name of a group may have them too.
        let has_commas_between = field == Field::Members && !cell.contains(['=', ';', '\n']);
        let mut is_escaped = false;
        cell.split(move |letter: char| {
            let is_separator = letter == ';' || (letter == ',' && has_commas_between);
            let splits = letter == '\n' || (is_separator && !is_escaped);
            is_escaped = letter == '\\';
            splits
        })
    });
    Ok(names.map(str::trim).filter(|name| !name.is_empty()).take(ROWS_MAX + 1).collect())
}

/// Returns `Lind, Lena` for `CN=Lind\, Lena,OU=People`, or none if the text is no distinguished name (RFC 4514).
fn first_part(name: &str) -> Option<String> {
    let (_, rest) = name.split_once('=').filter(|(attribute, _)| is_one_of("cn uid ou", attribute))?;
    let mut rest = rest.as_bytes();
    let mut value = Vec::new();
    loop {
        rest = match rest {
            [] | [b',', ..] => return Some(String::from_utf8_lossy(&value).trim().to_owned()),
            [b'\\', high, low, after @ ..] if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                value.push(u8::from_str_radix(str::from_utf8(&[*high, *low]).ok()?, 16).ok()?);
                after
            }
            // `csvde` doubles the backslash.
            [b'\\', b'\\', byte, after @ ..] | [b'\\', byte, after @ ..] | [byte, after @ ..] => {
                value.push(*byte);
                after
            }
        };
    }
}
