//! A person as a list describes them, and the usernames that follow from their names.

use crate::status::Status;
use charter_events::{Slug, UserKind, unicode::transliterated};

/// A person of a list. None of the texts has been validated.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Person {
    /// The short name of their account in the directory.
    pub account_name: Option<String>,
    /// The name with which they sign in at the directory.
    pub login_name: Option<String>,
    /// Their e-mail address.
    pub email: Option<String>,
    /// Their whole name.
    pub display_name: Option<String>,
    /// The directory's id of their account.
    pub external_id: Option<String>,
    /// Whether the names stand under Charter's own headings, so that `account_name` is the username in Charter.
    pub is_named_as_in_charter: bool,
    /// Whether the directory lets them sign in.
    pub status: Status,
    /// Whether the account is that of a program, if the list says so.
    pub kind: Option<UserKind>,
}

impl Person {
    /// Returns the usernames that suit the person, the best first. An address gives a second username with its domain,
    /// because `jo@example.org` and `jo@example.net` are two people.
    pub fn usernames(&self) -> Vec<Slug> {
        if let Some(name) = &self.account_name {
            // Windows writes `DOMAIN\name`.
            return name.rsplit('\\').next().and_then(slug_like).into_iter().collect();
        }
        let address = self.login_name.as_ref().or(self.email.as_ref());
        let Some(whole) = address.or(self.display_name.as_ref()) else { return Vec::new() };
        let before_domain = whole.split_once('@').map(|(name, _)| name);
        before_domain.into_iter().chain([whole.as_str()]).filter_map(slug_like).collect()
    }

    /// Returns a name that no other account of the directory has, in lower case. A display name is no such name.
    pub fn unique_name(&self) -> Option<String> {
        let names = [&self.login_name, &self.account_name, &self.email];
        names.into_iter().flatten().next().map(|name| name.to_lowercase())
    }

    /// Whether the person has a name that no other account of the directory has.
    pub fn has_unique_name(&self) -> bool {
        self.login_name.is_some() || self.account_name.is_some() || self.email.is_some()
    }
}

pub(crate) fn slug_like(name: &str) -> Option<Slug> {
    if let Ok(slug) = name.parse() {
        return Some(slug);
    }
    let latin = transliterated(name);
    let is_gap = |letter: char| !letter.is_ascii_alphanumeric() && !"_.-".contains(letter);
    let words: Vec<&str> = latin.split(is_gap).filter(|word| !["", "-"].contains(word)).collect();
    words.join("-").trim_start_matches(['_', '.', '-']).parse().ok()
}

/// Removes what surrounds an address in a sentence or a link.
pub(crate) fn bare_address(text: &str) -> String {
    let is_decoration = |letter: char| "<>()[]\"'‘’“”„«».,;:! ".contains(letter);
    let bare = text.trim_matches(is_decoration);
    let scheme =
        bare.split_once(':').filter(|(scheme, _)| ["mailto", "smtp"].contains(&&*scheme.to_lowercase()));
    scheme.map_or(bare, |(_, address)| address).to_owned()
}

pub(crate) fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
