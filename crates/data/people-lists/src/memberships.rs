//! Finds who is in which group. A file has a row for each member, lists the members of each group, or lists the groups
//! of each user.

use crate::{
    distinguished_name::DistinguishedName,
    entry::{Entry, Row},
    export::Export,
    fields::Field,
    group::Group,
    members::{Entries, Member, require_lists, split},
    person::Person,
    status::Status,
    table::{InvalidList, Line, LineFault, ROWS_MAX, is_one_of, shown},
};
use charter_events::{QualifiedSlug, unicode::comparable};
use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

/// What a member belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// The one group that the caller knows.
    Known,
    /// A group of the file. All of its memberships in one row share it.
    Group(Arc<Group>),
    /// Something with this name that is no group of users, such as a role or a rule of FreeIPA.
    Other(String),
}

/// A group with some of its members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Membership {
    /// The group.
    pub target: Target,
    /// The member, or none if the file lists no member with the group.
    pub member: Option<Member>,
}

/// Which groups of a file are read.
#[derive(Debug, Clone, Copy)]
pub enum GroupSelection<'a> {
    /// All of them.
    All,
    /// Those with one of these slugs, names or ids, and those at or below one of these distinguished names.
    Only(&'a [String]),
    /// None: each row is a member of one group that the caller knows.
    Known,
}

/// The memberships of a file.
#[derive(Debug, PartialEq, Eq)]
pub struct Memberships {
    /// In the order of the file. One line of the file may have several memberships.
    pub lines: Vec<Line<Membership>>,
    /// How many groups the selection leaves out.
    pub groups_left_out: usize,
    /// Whether the file has no users, so that the `uid` of a distinguished name is taken as the username.
    pub relies_on_uids: bool,
}

/// Returns the memberships of a file.
pub fn read_memberships(export: &Export, selection: GroupSelection<'_>) -> Result<Memberships, InvalidList> {
    let is_one_group = matches!(selection, GroupSelection::Known);
    let has_group_column = export.has_any(&[Field::Slug, Field::Group]);
    let mut reader = Reader::new(export, selection);
    let mut lines = Vec::new();
    for Line { number, read } in export.rows() {
        let outcome = read.and_then(|row| {
            if is_one_group {
                reader.add_members(Target::Known, &row)
            } else if has_group_column {
                reader.group_of_row(&row)?.map_or(Ok(()), |target| reader.add_members(target, &row))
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
    let names_groups = is_one_group || has_group_column || export.has_any(&[Field::Members, Field::MemberOf]);
    if !names_groups && export.entries().any(|line| matches!(line.read, Ok(Entry::Person(_)))) {
        return Err(InvalidList::NoGroup);
    }
    if let Some(unused) = reader.wanted.iter().find(|wanted| !wanted.is_found) {
        return Err(InvalidList::NoSuchGroup(shown(unused.text)));
    }
    Ok(Memberships {
        lines,
        groups_left_out: reader.left_out.len(),
        relies_on_uids: reader.entries.relies_on_uids(),
    })
}

/// One name of a selection.
struct Wanted<'a> {
    text: &'a str,
    container: Option<DistinguishedName>,
    is_found: bool,
}

impl Wanted<'_> {
    fn fits(&self, group: &Group, written: &str) -> bool {
        if let Some(container) = &self.container {
            return DistinguishedName::parse(written).is_some_and(|name| name.is_within(container));
        }
        let slug = group.slug.to_string();
        let names = [Some(slug.as_str()), group.name.as_deref(), group.origin.id.as_deref(), Some(written)];
        names.into_iter().flatten().any(|name| comparable(name) == comparable(self.text))
    }
}

struct Reader<'a> {
    entries: Entries,
    /// Whether the column `name` is about the group of a row, and not about its member.
    is_name_of_group: bool,
    wanted: Vec<Wanted<'a>>,
    /// The identity of the group that has each slug so far.
    identities: HashMap<QualifiedSlug, String>,
    /// The identities of the groups that are not wanted.
    left_out: HashSet<String>,
    /// The memberships of the current row.
    found: Vec<Membership>,
}

impl<'a> Reader<'a> {
    fn new(export: &Export, selection: GroupSelection<'a>) -> Self {
        let texts = if let GroupSelection::Only(texts) = selection { texts } else { &[] };
        let wanted =
            |text: &'a String| Wanted { text, container: DistinguishedName::parse(text), is_found: false };
        let has_only_groups = export.has_any(&[Field::Group]) && !export.fields().any(Field::names_user);
        Self {
            entries: Entries::of(export),
            is_name_of_group: export.has_any(&[Field::Slug]) || has_only_groups,
            wanted: texts.iter().map(wanted).collect(),
            identities: HashMap::new(),
            left_out: HashSet::new(),
            found: Vec::new(),
        }
    }

    /// Reads a row that describes a group with its members, or a user with their groups.
    fn add_entry(&mut self, row: &Row<'_>) -> Result<(), LineFault> {
        let entry = Arc::new(row.entry()?);
        if let Entry::Group(name) = &*entry {
            let written = row.first(Field::DistinguishedName).unwrap_or(name);
            let mut group = Group::of_name(written)?;
            group.origin.id = row.first(Field::ExternalId).map(str::to_owned);
            if let Some(target) = self.select(group, written)?
                && !self.add_listed(&target, row)?
            {
                self.found.push(Membership { target, member: None });
            }
        }
        require_lists(row, Field::MemberOf)?;
        for written in row.cells(Field::MemberOf).flat_map(split).take(ROWS_MAX + 1) {
            if let Some(target) = self.group_by_reference(written)? {
                self.found.push(Membership { target, member: Some(self.entries.member(Arc::clone(&entry))) });
            }
        }
        Ok(())
    }

    /// Reads a row that describes a member of a known group, or lists several members.
    fn add_members(&mut self, target: Target, row: &Row<'_>) -> Result<(), LineFault> {
        if self.add_listed(&target, row)? {
            return Ok(());
        }
        let mut entry = row.entry()?;
        if let Entry::Person(person) = &mut entry {
            if self.is_name_of_group && !person.has_unique_name() && person.external_id.is_none() {
                *person = Person::default();
            }
            // Google Groups also lists the people who are banned, or have only asked to join.
            if row.all(Field::Membership).any(|word| !is_one_of("member manager owner", word)) {
                person.status = Status::Disabled;
            }
        }
        let has_member = entry != Entry::Person(Person::default());
        let member = has_member.then(|| self.entries.member(Arc::new(entry)));
        self.found.push(Membership { target, member });
        Ok(())
    }

    /// Returns whether the row lists any member.
    fn add_listed(&mut self, target: &Target, row: &Row<'_>) -> Result<bool, LineFault> {
        let members = self.entries.listed_in(row)?;
        let has_members = !members.is_empty();
        let membership = |member| Membership { target: target.clone(), member: Some(member) };
        self.found.extend(members.into_iter().map(membership));
        Ok(has_members)
    }

    /// Reads the columns that name the one group of a row.
    fn group_of_row(&mut self, row: &Row<'_>) -> Result<Option<Target>, LineFault> {
        row.require_intact_keys()?;
        let written = row.first(Field::Slug).or(row.first(Field::Group)).ok_or(LineFault::NoGroup)?;
        // `charter group ls` has its slugs under the heading `group`.
        let is_listed_slug = row.under("group") == Some(written) && written.parse::<QualifiedSlug>().is_ok();
        let is_slug = row.first(Field::Slug).is_some()
            || (is_listed_slug && DistinguishedName::parse(written).is_none());
        let mut group = if is_slug { Group::of_slug(written)? } else { Group::of_name(written)? };
        if self.is_name_of_group && row.under("name").is_some() {
            group.name = row.whole_name(Field::Name);
        }
        group.origin.id = row.first(Field::GroupId).map(str::to_owned);
        // Google has the address of a group beside its name.
        if group.slug.home.is_none() {
            group.origin.place =
                row.all(Field::Group).find_map(|other| Group::of_name(other).ok()?.origin.place);
        }
        self.select(group, written)
    }

    /// Reads an item of `memberOf`.
    fn group_by_reference(&mut self, written: &str) -> Result<Option<Target>, LineFault> {
        let name = DistinguishedName::parse(written);
        let described = name.as_ref().and_then(|name| self.entries.get(name));
        let is_other = described.is_some_and(|found| matches!(*found.entry, Entry::Person(_)))
            || name.as_ref().is_some_and(DistinguishedName::is_no_user_or_group);
        if let Some(name) = name.as_ref().filter(|_| is_other) {
            return Ok(self.wanted.is_empty().then(|| Target::Other(shown(&name.value))));
        }
        let mut group = Group::of_name(written)?;
        group.origin.id = described.and_then(|found| found.group_id.clone());
        self.select(group, written)
    }

    /// Returns none if the group is not wanted.
    fn select(&mut self, group: Group, written: &str) -> Result<Option<Target>, LineFault> {
        let identity = group.identity(written);
        let mut is_wanted = self.wanted.is_empty();
        for wanted in self.wanted.iter_mut().filter(|wanted| wanted.fits(&group, written)) {
            wanted.is_found = true;
            is_wanted = true;
        }
        if !is_wanted {
            self.left_out.insert(identity);
            return Ok(None);
        }
        // Two groups that became one would give the members of each group the access of the other.
        if *self.identities.entry(group.slug.clone()).or_insert_with(|| identity.clone()) != identity {
            return Err(LineFault::SameSlug(group.slug.to_string()));
        }
        Ok(Some(Target::Group(Arc::new(group))))
    }
}
