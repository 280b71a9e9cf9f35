//! What a deploy warns about. A warning never stops it.

use crate::{
    difference::Difference,
    format::{access::AccessRule, manifest::Manifest, names::ClassName, values::Values},
};
use std::{collections::BTreeMap, fmt};

const SECRET_WORDS: [&str; 8] = ["SECRET", "TOKEN", "PASSWORD", "PASS", "KEY", "CREDENTIAL", "AUTH", "DSN"];

/// One warning. `Display` writes it as a sentence for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Warning {
    /// The value of this name looks like a secret.
    LooksLikeSecret(ClassName, String),
    /// A class with this rule is removed.
    RestrictedClassRemoved(ClassName, AccessRule),
    /// This class is added without a rule while a class with one is removed, as in a rename.
    NewClassIsOpen(ClassName),
    /// This deploy sets the marker, so nodes apply these rules instead of their flags.
    MarkerSet(Vec<(ClassName, AccessRule)>),
    /// The manifest of the replaced version can't be read, so the differences are not all known.
    DamagedVersionReplaced,
}

impl Warning {
    /// Returns a name for programs.
    pub fn code(&self) -> &'static str {
        match self {
            Self::LooksLikeSecret(..) => "looks_like_secret",
            Self::RestrictedClassRemoved(..) => "restricted_class_removed",
            Self::NewClassIsOpen(_) => "new_class_is_open",
            Self::MarkerSet(_) => "marker_set",
            Self::DamagedVersionReplaced => "damaged_version_replaced",
        }
    }

    pub(crate) fn about_values(config: &BTreeMap<ClassName, Values>) -> impl Iterator<Item = Self> {
        config.iter().flat_map(|(class, values)| {
            let secrets = values.iter().filter(|(name, value)| looks_like_secret(name, value));
            secrets.map(|(name, _)| Self::LooksLikeSecret(class.clone(), name.to_owned()))
        })
    }

    pub(crate) fn about_classes(differences: &[Difference]) -> Vec<Self> {
        let mut removed = Vec::new();
        let mut added = Vec::new();
        for difference in differences {
            match difference {
                Difference::ClassRemoved(class, rule) if *rule != AccessRule::Open => {
                    removed.push(Self::RestrictedClassRemoved(class.clone(), rule.clone()));
                }
                Difference::ClassAdded(class, AccessRule::Open) => {
                    added.push(Self::NewClassIsOpen(class.clone()))
                }
                _ => {}
            }
        }
        if !removed.is_empty() {
            removed.append(&mut added);
        }
        removed
    }

    pub(crate) fn about_marker(manifest: &Manifest) -> Self {
        let restricted = manifest.classes.iter().filter(|(_, class)| class.access != AccessRule::Open);
        Self::MarkerSet(restricted.map(|(name, class)| (name.clone(), class.access.clone())).collect())
    }
}

fn looks_like_secret(name: &str, value: &str) -> bool {
    let name = name.to_ascii_uppercase();
    // A password that was pasted into a URL often has a `/` that was not escaped. After a port, a `/` begins the path.
    let has_password = |after_scheme: &str| {
        let Some((user, rest)) = after_scheme.split_once('@').and_then(|(before, _)| before.split_once(':'))
        else {
            return false;
        };
        let is_port = rest.split_once(['/', '?']).is_some_and(|(port, _)| port.parse::<u16>().is_ok());
        !user.contains(['/', '?', ' ']) && !rest.is_empty() && !is_port
    };
    SECRET_WORDS.iter().any(|word| name.contains(word)) || value.split("://").skip(1).any(has_password)
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LooksLikeSecret(class, name) => write!(
                f,
                "{name} of class {class} looks like a secret, and --config is stored in the clear: \
                 keep secrets in the nodes' --env files"
            ),
            Self::RestrictedClassRemoved(class, rule) => {
                write!(f, "class {class} is removed with its rule, {rule}")
            }
            Self::NewClassIsOpen(class) => write!(
                f,
                "the new class {class} is open: if it replaces a removed one, give it a rule with --access {class}=MODE"
            ),
            Self::DamagedVersionReplaced => f.write_str(
                "the manifest of the replaced version can't be read: values are not compared, \
                 and a class whose rule the log lacks is shown as added",
            ),
            Self::MarkerSet(rules) => {
                f.write_str("from now on nodes ignore --access and apply the deployed rules: ")?;
                rules.iter().try_for_each(|(class, rule)| write!(f, "{class} is {rule}; "))?;
                write!(f, "every {}class is open", if rules.is_empty() { "" } else { "other " })
            }
        }
    }
}
