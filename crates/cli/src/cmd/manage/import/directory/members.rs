//! Imports the groups of a directory's export, with a row of the report for each member.

use super::known_users::KnownUsers;
use crate::{
    cmd::manage::import::{
        ImportContext, ImportKind, ReportedLine,
        file::Line,
        groups::{self, Groups},
        report::LineResult,
    },
    exit::{Failure, Outcome},
};
use charter_events::{DisplayName, QualifiedSlug};
use charter_people_lists::{self as lists, Entry, LineFault, Member, Membership};

pub(super) struct MemberLine {
    slug: QualifiedSlug,
    name: Option<DisplayName>,
    member: Option<Member>,
}

/// `chosen` is the group of the members for whom the export names none.
pub(super) fn lines(
    memberships: Vec<lists::Line<Membership>>,
    chosen: Option<&QualifiedSlug>,
) -> Vec<Line<MemberLine>> {
    let to_line = |Membership { group, member }| {
        let slug = group.as_ref().map_or(chosen.cloned(), |group| group.slug.as_str().parse().ok());
        let name = group.and_then(|group| group.name?.trim().parse().ok());
        Ok(MemberLine { slug: slug.ok_or(LineFault::NoGroup)?, name, member })
    };
    let lines = memberships.into_iter();
    lines
        .map(|line| Line {
            number: line.number,
            read: line.read.and_then(to_line).map_err(|fault| fault.to_string()),
        })
        .collect()
}

impl ReportedLine for MemberLine {
    const WHAT: &str = "memberships";

    fn name(&self) -> String {
        self.slug.to_string()
    }
}

pub(super) struct Members {
    pub(super) users: KnownUsers,
    pub(super) groups: Groups,
}

impl ImportKind for Members {
    type Line = MemberLine;

    async fn import_line(&mut self, context: &ImportContext, line: &MemberLine) -> Outcome<LineResult> {
        let mut members = Vec::new();
        match &line.member {
            None => {}
            Some(Member::Missing(name)) => {
                return Err(Failure::usage(format!(
                    "the file lacks `{name}`: export users and groups together"
                )));
            }
            Some(Member::Entry(entry)) => match &**entry {
                Entry::Group(name) => {
                    return Err(Failure::usage(format!(
                        "`{name}` is a group, and only users can be members"
                    )));
                }
                Entry::Other(name) => return Ok(LineResult::skipped(format!("`{name}` is not a user"))),
                Entry::Person(person) => {
                    let name = person.unique_name().unwrap_or_else(|| entry.name());
                    if person.is_disabled {
                        return Ok(LineResult::skipped(format!("`{name}` is not active in the directory")));
                    }
                    let unknown =
                        || Failure::usage(format!("no user is known as `{name}`: import the users first"));
                    members.push(self.users.find(person)?.ok_or_else(unknown)?.username.to_string());
                }
            },
        }
        let line = groups::Line { slug: line.slug.clone(), name: line.name.clone(), members };
        self.groups.import_line(context, &line).await
    }
}
