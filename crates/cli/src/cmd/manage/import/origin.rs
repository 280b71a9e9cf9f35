//! Remembers in a group's external id which group of a directory it is, so that two groups with one name never merge.
//!
//! The external id has the directory's id, the place, or both: `0b6e… dn:cn=sales,dc=example,dc=org`. It needs both,
//! because only the id survives a new name, and an export of users with `memberOf` has only the place.

use charter_people_lists::Origin;
use sha2::{Digest, Sha256};

const PLACE_KINDS: [&str; 2] = ["dn:", "mail:"];
/// Together they fit into an external id. A longer text is replaced by its hash.
const ID_BYTES_MAX: usize = 75;
const PLACE_BYTES_MAX: usize = 180;

/// An origin in the form in which it is stored and compared.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct StoredOrigin {
    pub(super) id: Option<String>,
    pub(super) place: Option<String>,
}

impl StoredOrigin {
    /// Returns none if a file has only the name of the group.
    pub(super) fn of(origin: &Origin) -> Option<Self> {
        let id = origin.id.as_deref().map(|id| fitting(&comparable_id(id), ID_BYTES_MAX));
        let place = origin.place.as_deref().and_then(|place| place.split_once(':'));
        let place =
            place.map(|(kind, name)| format!("{kind}:{}", fitting(name, PLACE_BYTES_MAX - "mail:".len())));
        (id.is_some() || place.is_some()).then_some(Self { id, place })
    }

    /// Reads the external id of a group. A provider may have set it to an id alone.
    pub(super) fn parse(external_id: &str) -> Self {
        let (id, place) =
            external_id.split_once(' ').map_or((None, external_id), |(id, place)| (Some(id), place));
        if PLACE_KINDS.iter().any(|kind| place.starts_with(kind)) {
            return Self { id: id.map(str::to_owned), place: Some(place.to_owned()) };
        }
        Self { id: Some(fitting(&comparable_id(external_id), ID_BYTES_MAX)), place: None }
    }

    pub(super) fn to_external_id(&self) -> String {
        self.id.iter().chain(&self.place).map(String::as_str).collect::<Vec<_>>().join(" ")
    }

    /// The ids decide if both origins have one. Two origins that can't be compared are not the same.
    pub(super) fn is_same_group(&self, other: &Self) -> bool {
        match (&self.id, &other.id) {
            (Some(id), Some(other_id)) => id == other_id,
            _ => self.place.is_some() && self.place == other.place,
        }
    }

    /// Returns this origin with what a file adds to it. An id that stands alone may be a provider's, so it stays.
    pub(super) fn updated_by(&self, listed: &Self) -> Self {
        let place = self.place.as_ref().map(|stored| listed.place.as_ref().unwrap_or(stored).clone());
        Self { id: self.id.clone().or_else(|| listed.id.clone()), place }
    }
}

fn fitting(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max && text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return text.to_owned();
    }
    format!("sha256={}", hex::encode(Sha256::digest(text)))
}

/// Programs write the same UUID in either case. In other ids, such as those of Okta, the case counts.
pub(super) fn comparable_id(id: &str) -> String {
    uuid::Uuid::try_parse(id).map_or_else(|_| id.to_owned(), |id| id.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::ExternalId;

    fn origin(id: Option<&str>, place: Option<&str>) -> StoredOrigin {
        StoredOrigin::of(&Origin { id: id.map(str::to_owned), place: place.map(str::to_owned) }).unwrap()
    }

    #[test]
    fn origin_of_any_length_fits_into_an_external_id_and_is_read_again() {
        for length in [1, 75, 76, 175, 176, 1_000] {
            for letter in ["a", "ö", " "] {
                let text = letter.repeat(length);
                let place = format!("mail:{text}");
                for stored in
                    [origin(Some(&text), Some(&place)), origin(Some(&text), None), origin(None, Some(&place))]
                {
                    let external_id: ExternalId = stored.to_external_id().parse().unwrap();
                    assert_eq!(StoredOrigin::parse(external_id.as_str()), stored);
                }
            }
        }
    }

    #[test]
    fn id_decides_before_the_place() {
        let stored = origin(Some("1"), Some("dn:cn=a"));
        assert!(stored.is_same_group(&origin(Some("1"), Some("dn:cn=b"))));
        assert!(stored.is_same_group(&origin(None, Some("dn:cn=a"))));
        assert!(!stored.is_same_group(&origin(Some("2"), Some("dn:cn=a"))));
        assert!(!origin(Some("1"), None).is_same_group(&origin(None, Some("dn:cn=a"))));
    }
}
