//! Makes usernames and slugs of groups from the names that a directory sends, in any script.

use crate::{codes, error::IdentityError, new_names::CALLER};
use charter_events::{Slug, unicode::slug_base};
use uuid::Uuid;

/// How many numbered endings a generated slug is tried with before it gets a unique one.
const SLUG_ENDINGS_MAX: usize = 20;

/// Slugs like a name, each with a different ending. None has the form of an id.
pub(crate) fn slug_candidates(name: &str, otherwise: &str) -> impl Iterator<Item = Slug> {
    let base = slug_base(name, otherwise);
    let endings = (2..SLUG_ENDINGS_MAX).map({
        let base = base.clone();
        move |number| format!("{base}-{number}")
    });
    let all =
        std::iter::once(base).chain(endings).filter(|text| text != CALLER && Uuid::try_parse(text).is_err());
    all.filter_map(|text| text.parse().ok())
}

/// A slug like a name, with a unique ending.
pub(crate) fn unique_slug(name: &str, otherwise: &str) -> Result<Slug, IdentityError> {
    let slug = format!("{}-{}", slug_base(name, otherwise), Uuid::now_v7().simple());
    let invalid = |_| IdentityError::Invalid {
        field: "name",
        code: codes::INVALID_NAME,
        detail: "no slug can be made from this name: choose another",
    };
    slug.parse().map_err(invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_slug_resembles_name() {
        for (name, base) in [
            ("Alice.Smith@Example.com", "alice.smith-example.com"),
            ("bob", "bob"),
            ("..bob--", "bob"),
            ("\u{430}dmin", "admin"),
            ("日本", "ri-ben"),
            ("Ärzte", "arzte"),
            ("+@example.org", "user-example.org"),
            ("___", "user"),
            (&"x".repeat(128), &"x".repeat(80)),
        ] {
            assert_eq!(slug_base(name, "user"), base, "{name}");
            let unique = unique_slug(name, "user").unwrap();
            assert!(unique.as_str().starts_with(base) && unique.as_str() != base, "{unique}");
            assert!(slug_candidates(name, "user").count() >= SLUG_ENDINGS_MAX - 2, "{name}");
        }
        let id = "0190e9a0-0000-7000-8000-000000000001";
        assert_eq!(slug_candidates(id, "user").next().unwrap().as_str(), format!("{id}-2"));
    }
}
