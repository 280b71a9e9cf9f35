//! What an access review may lack, and in which of its sections.

use charter_api_types::CurrentUser;
use charter_events::Pattern;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Section {
    Account,
    Groups,
    Grants,
    Roles,
    Permissions,
    Eligibilities,
    Owned,
    Tokens,
}

impl Section {
    pub(super) const ALL: [Self; 8] = [
        Self::Account,
        Self::Groups,
        Self::Grants,
        Self::Roles,
        Self::Permissions,
        Self::Eligibilities,
        Self::Owned,
        Self::Tokens,
    ];

    pub(super) const fn json_member(self) -> &'static str {
        match self {
            Self::Account => "user",
            Self::Groups => "memberships",
            Self::Grants => "grants",
            Self::Roles => "roles",
            Self::Permissions => "places",
            Self::Eligibilities => "eligibilities",
            Self::Owned => "owned",
            Self::Tokens => "tokens",
        }
    }

    /// Returns what its rows have in the column `section`.
    pub(super) const fn csv_name(self) -> &'static str {
        match self {
            Self::Account => "user",
            Self::Groups => "group",
            Self::Grants => "grant",
            Self::Roles => "role",
            Self::Permissions => "permission",
            Self::Eligibilities => "eligibility",
            Self::Owned => "owned",
            Self::Tokens => "token",
        }
    }

    /// Returns the sections that are gathered from this one's rows, directly or not, and so share its gaps.
    const fn dependents(self) -> &'static [Self] {
        match self {
            Self::Account => &[Self::Groups, Self::Grants, Self::Roles, Self::Permissions],
            Self::Groups => &[Self::Grants, Self::Roles, Self::Permissions],
            Self::Grants => &[Self::Roles, Self::Permissions],
            Self::Roles | Self::Permissions | Self::Eligibilities | Self::Owned | Self::Tokens => &[],
        }
    }
}

/// Each text says what may be missing and why, and has the sections that this affects.
#[derive(Debug, Default)]
pub(super) struct Gaps(BTreeMap<String, BTreeSet<Section>>);

impl Gaps {
    pub(super) fn note(&mut self, section: Section, text: &str) {
        let sections = self.0.entry(text.to_owned()).or_default();
        sections.insert(section);
        sections.extend(section.dependents());
    }

    /// Notes that a list may leave out what the caller may not see.
    pub(super) fn note_hidden_rows(&mut self, section: Section) {
        let text = match section {
            Section::Grants => "grants on scopes where you lack core.grant.read, and what they give",
            Section::Eligibilities => {
                "eligibilities on scopes where you lack core.escalation.read, or through groups that you can't read"
            }
            Section::Owned => "owned objects that you can't see",
            // These lists are whole, or refused.
            Section::Account | Section::Groups | Section::Roles | Section::Permissions | Section::Tokens => {
                return;
            }
        };
        self.note(section, text);
    }

    /// Callers who ask about themselves only get the permissions that their token allows.
    pub(super) fn note_limited_token(&mut self, me: &CurrentUser) {
        if me.token_permissions.as_ref().is_some_and(|patterns| !patterns.contains(&Pattern::all())) {
            self.note(Section::Permissions, "permissions that your token does not allow");
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn affect(&self, section: Section) -> bool {
        self.0.values().any(|sections| sections.contains(&section))
    }

    pub(super) fn affected_sections(&self) -> impl Iterator<Item = Section> {
        Section::ALL.into_iter().filter(|section| self.affect(*section))
    }

    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub(super) fn texts_of(&self, section: Section) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(_, sections)| sections.contains(&section)).map(|(text, _)| text.as_str())
    }
}
