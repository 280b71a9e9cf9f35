//! A person as a list describes them, and the usernames that follow from their names.

use charter_events::{Slug, unicode::transliterated};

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
    /// Whether the directory keeps them from signing in.
    pub is_disabled: bool,
    /// Whether the account is that of a program.
    pub is_service: bool,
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
        let names = [&self.login_name, &self.account_name, &self.email, &self.external_id];
        names.into_iter().flatten().next().map(|name| name.to_lowercase())
    }
}

pub(crate) fn slug_like(name: &str) -> Option<Slug> {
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
