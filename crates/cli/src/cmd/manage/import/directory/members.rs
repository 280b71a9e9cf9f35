//! Decides for each membership of a file which group and which users it means.

use super::known_users::KnownUsers;
use crate::{
    app::App,
    cmd::manage::import::{
        ImportContext, ImportKind, Listed, ReportedLine,
        file::Line,
        groups::{self, Change, Groups},
        origin::StoredOrigin,
        read_list,
        report::LineResult,
    },
    exit::{Failure, Outcome},
};
use charter_api_types::{self as dto, ImportListingName};
use charter_events::{DisplayName, QualifiedSlug};
use charter_import_files::Columns;
use charter_people_lists::{Entry, LineFault, Member, Membership, Person, Target};
use std::collections::{HashMap, HashSet};

pub(super) enum MemberLine {
    Membership {
        group: WantedGroup,
        member: Option<Member>,
    },
    /// The line is about something with this name that is no group of users.
    Other(String),
}

pub(super) struct WantedGroup {
    slug: QualifiedSlug,
    name: Option<DisplayName>,
    origin: Option<StoredOrigin>,
    /// Whether the user has named the group with `--group`.
    is_chosen: bool,
}

impl MemberLine {
    /// `chosen` is the group that all members join.
    pub(super) fn of(
        Membership { target, member }: Membership,
        chosen: Option<&QualifiedSlug>,
    ) -> Result<Self, String> {
        let listed = match target {
            Target::Other(name) => return Ok(Self::Other(name)),
            Target::Known => None,
            Target::Group(group) => Some(group),
        };
        let slug = chosen
            .or(listed.as_ref().map(|group| &group.slug))
            .ok_or_else(|| LineFault::NoGroup.to_string())?;
        let name = listed.as_ref().filter(|_| chosen.is_none()).and_then(|group| group.name.as_deref());
        let group = WantedGroup {
            slug: slug.clone(),
            name: name.map(str::parse::<DisplayName>).transpose().map_err(|invalid| invalid.to_string())?,
            origin: listed.as_ref().and_then(|group| StoredOrigin::of(&group.origin)),
            is_chosen: chosen.is_some(),
        };
        Ok(Self::Membership { group, member })
    }
}

impl From<groups::Line> for MemberLine {
    fn from(groups::Line { slug, name, members }: groups::Line) -> Self {
        let member =
            (!members.is_empty()).then(|| Member::Names(members.iter().map(String::as_str).collect()));
        Self::Membership { group: WantedGroup { slug, name, origin: None, is_chosen: false }, member }
    }
}

impl ReportedLine for MemberLine {
    const WHAT: &str = "memberships";

    fn name(&self) -> String {
        match self {
            Self::Membership { group, .. } => group.slug.to_string(),
            Self::Other(name) => name.clone(),
        }
    }
}

/// A group of Charter that stands for a group of a directory.
#[derive(Clone)]
struct LinkedGroup {
    slug: QualifiedSlug,
    origin: StoredOrigin,
}

#[derive(Default)]
pub(super) struct Members {
    users: KnownUsers,
    /// By the ids and by the places of their origins.
    linked_groups: HashMap<String, LinkedGroup>,
    groups: Groups,
    /// Whether a line is about one member, and not about a group with its list.
    has_line_for_member: bool,
}

impl Members {
    /// Reads what the lines need to know of the server.
    pub(super) async fn prepare(app: &App, lines: &[Line<MemberLine>]) -> Outcome<Self> {
        let mut prepared = Self::default();
        let mut has_members = false;
        let mut has_origins = false;
        for line in lines {
            if let Ok(MemberLine::Membership { group, member }) = &line.read {
                has_members |= member.is_some();
                has_origins |= group.origin.is_some();
                prepared.has_line_for_member |= !matches!(member, None | Some(Member::Names(_)));
            }
        }
        if lines.iter().any(|line| line.read.is_err()) {
            return Ok(prepared);
        }
        let client = app.client()?;
        if has_members {
            prepared.users = KnownUsers::read(&client).await?;
        }
        // Without the list, a renamed group is not found. Each line still checks the origin of its group.
        if has_origins && let Listed::Rows(groups) = read_list(&client, "/groups", &[]).await? {
            groups.into_iter().try_for_each(|group| prepared.remember(group))?;
        }
        Ok(prepared)
    }

    pub(super) fn listed_by(&self, lines: &[Line<MemberLine>]) -> ListedMembers {
        let mut listed = ListedMembers::default();
        for line in lines {
            let Ok(MemberLine::Membership { group, member }) = &line.read else { continue };
            let slug = self.slug_of(group).to_string();
            // A line whose user is not found is refused when it is imported.
            if let Ok(Joining::Users(users)) = self.users_of(member.as_ref()) {
                let membership = |user| ImportListingName { user, group: Some(slug.clone()) };
                listed.memberships.extend(users.into_iter().map(membership));
            }
            if matches!(member, Some(Member::Missing(_))) {
                listed.unclear_groups.insert(slug.clone());
            }
            listed.groups.insert(slug);
        }
        listed
    }

    fn remember(&mut self, dto::Group { slug, external_id, .. }: dto::Group) -> Outcome<()> {
        let Some(external_id) = external_id else { return Ok(()) };
        let group = LinkedGroup { slug: slug.parse()?, origin: StoredOrigin::parse(&external_id) };
        for key in group.origin.id.iter().chain(&group.origin.place) {
            self.linked_groups.entry(key.clone()).or_insert_with(|| group.clone());
        }
        Ok(())
    }

    /// A group keeps its slug when the directory renames it, because scripts and files name the group by its slug.
    fn slug_of<'a>(&'a self, group: &'a WantedGroup) -> &'a QualifiedSlug {
        let Some(origin) = group.origin.as_ref().filter(|_| !group.is_chosen) else { return &group.slug };
        let mut candidates =
            origin.id.iter().chain(&origin.place).filter_map(|key| self.linked_groups.get(key));
        candidates
            .find(|linked| linked.origin.is_same_group(origin))
            .map_or(&group.slug, |linked| &linked.slug)
    }

    fn users_of(&self, member: Option<&Member>) -> Outcome<Joining> {
        let entry = match member {
            None => return Ok(Joining::Users(Vec::new())),
            Some(Member::Names(names)) => {
                return names
                    .iter()
                    .map(|name| self.users.username_for(name))
                    .collect::<Outcome<_>>()
                    .map(Joining::Users);
            }
            Some(Member::Missing(name)) => {
                return Err(Failure::usage(format!(
                    "the file does not say who `{name}` is: export users and groups together"
                )));
            }
            Some(Member::Entry(entry) | Member::Namesake(entry)) => entry,
        };
        match &**entry {
            Entry::Group(name) => {
                Err(Failure::usage(format!("`{name}` is a group, and only users can be members")))
            }
            Entry::Other(name) => Ok(Joining::Nobody(format!("`{name}` is not a user"))),
            Entry::Person(person) => {
                let name = person.unique_name().unwrap_or_else(|| entry.name());
                if person.status.has_ended() {
                    return Ok(Joining::Nobody(format!("`{name}` is not active in the directory")));
                }
                if matches!(member, Some(Member::Namesake(_))) && self.users.with_id_of(person).is_none() {
                    return Err(Failure::usage(format!(
                        "several entries of the file are called `{name}`, and no id says which user this entry is"
                    )));
                }
                Ok(Joining::Users(vec![self.username_of(person, &name)?]))
            }
        }
    }

    fn username_of(&self, person: &Person, name: &str) -> Outcome<String> {
        let user = self.users.find(person)?.and_then(|index| self.users.get(index));
        let mut username = user.map(|user| user.username.clone());
        // The server can resolve a username for a caller who may not list users, but it compares no id.
        if self.users.is_hidden() && person.external_id.is_none() {
            username = person.usernames().into_iter().next();
        }
        let unknown = || Failure::usage(format!("no user is known as `{name}`: import the users first"));
        Ok(username.ok_or_else(unknown)?.to_string())
    }
}

/// The groups and memberships of a file.
#[derive(Default)]
pub(super) struct ListedMembers {
    pub(super) memberships: HashSet<ImportListingName>,
    groups: HashSet<String>,
    /// The groups with a member of whom the file does not say who they are.
    unclear_groups: HashSet<String>,
}

impl ListedMembers {
    /// Whether the file says who is in a group. A selection of groups says nothing about the others.
    pub(super) fn speaks_for(&self, group: &str, is_selection: bool) -> bool {
        !self.unclear_groups.contains(group) && (!is_selection || self.groups.contains(group))
    }
}

/// Who joins a group through one line.
enum Joining {
    Users(Vec<String>),
    /// The line is skipped for this reason.
    Nobody(String),
}

impl ImportKind for Members {
    type Line = MemberLine;

    fn what(&self) -> &'static str {
        if self.has_line_for_member { MemberLine::WHAT } else { Columns::GROUPS.what }
    }

    async fn import_line(&mut self, context: &ImportContext, line: &MemberLine) -> Outcome<LineResult> {
        let MemberLine::Membership { group, member } = line else {
            return Ok(LineResult::skipped("not a group of users".to_owned()));
        };
        let members = match self.users_of(member.as_ref())? {
            Joining::Users(members) => members,
            Joining::Nobody(why) => return Ok(LineResult::skipped(why)),
        };
        let slug = self.slug_of(group).clone();
        let other_slug = (slug != group.slug).then(|| format!("as `{slug}`"));
        let change = Change {
            slug,
            name: group.name.clone(),
            origin: group.origin.clone(),
            is_chosen: group.is_chosen,
            members,
        };
        Ok(self.groups.import(context, &change).await?.with(other_slug))
    }
}
