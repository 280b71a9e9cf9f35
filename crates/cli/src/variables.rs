//! The variables that configure a server. A name that is similar to a known one is an error, because a default would
//! apply in its place. Any other unknown name is ignored: the environment may set `CHARTER_…` itself, such as the
//! address of a service.

use crate::{
    cli::Cli,
    exit::{Failure, Outcome},
    proof::CODE_VARIABLE,
};
use charter_sync::DATABASE_VARIABLE;
use clap::{Command, CommandFactory};
use std::collections::BTreeSet;

/// Variables that belong to no flag.
const WITHOUT_FLAG: [&str; 6] = [
    "CHARTER_CONFIG",
    "CHARTER_TOKEN",
    "CHARTER_PASSWORD",
    "CHARTER_SMB_PASSWORD",
    CODE_VARIABLE,
    DATABASE_VARIABLE,
];
/// How many letters a name may differ in from a known one to count as mistyped.
const TYPO_LETTERS_MAX: usize = 2;

/// Fails if a variable is similar to a known one, but not the same.
pub(crate) fn refuse_mistyped() -> Outcome<()> {
    let set = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    match mistyped(set, &known()) {
        None => Ok(()),
        Some((set, meant)) => {
            Err(Failure::usage(format!("there is no variable `{set}`; did you mean `{meant}`?"))
                .hint("correct its name, or unset it"))
        }
    }
}

/// Returns every variable the program reads.
pub(crate) fn known() -> BTreeSet<String> {
    fn visit(command: &Command, known: &mut BTreeSet<String>) {
        let named = command.get_arguments().filter_map(|arg| arg.get_env());
        known.extend(named.map(|name| name.to_string_lossy().into_owned()));
        command.get_subcommands().for_each(|sub| visit(sub, known));
    }
    let mut known: BTreeSet<String> = WITHOUT_FLAG.map(str::to_owned).into();
    visit(&Cli::command(), &mut known);
    known
}

fn mistyped(set: impl Iterator<Item = String>, known: &BTreeSet<String>) -> Option<(String, String)> {
    let mut candidates: Vec<_> = set.filter(|name| name.to_uppercase().starts_with("CHARTER")).collect();
    candidates.sort();
    candidates.into_iter().filter(|name| !known.contains(name)).find_map(|name| {
        let near =
            |meant: &&String| strsim::damerau_levenshtein(meant, &name.to_uppercase()) <= TYPO_LETTERS_MAX;
        known.iter().find(near).map(|meant| (name, meant.clone()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(name: &str) -> Option<String> {
        mistyped([name.to_owned()].into_iter(), &known()).map(|(_, meant)| meant)
    }

    #[test]
    fn mistyped_variable_is_found() {
        let known = known();
        assert!(known.len() > 20);
        for name in &known {
            let bytes = name.as_bytes();
            let last = bytes[bytes.len() - 1] as char;
            let before = bytes[bytes.len() - 2] as char;
            let short = &name[..name.len() - 1];
            let swapped = format!("{}{last}{before}", &name[..name.len() - 2]);
            for typo in
                [format!("{name}X"), short.to_owned(), swapped, format!("{short}Q"), name.to_lowercase()]
            {
                assert!(known.contains(&typo) || found(&typo).is_some(), "{typo} passes");
            }
            assert_eq!(found(name), None, "{name}");
        }
    }

    #[test]
    fn variables_of_the_environment_are_ignored() {
        for name in [
            "CHARTER_SERVICE_HOST",
            "CHARTER_PORT",
            "CHARTER_PORT_7400_TCP_ADDR",
            "CHARTER_PG_BIN",
            "CHARTER_NATS_SERVER",
            "CHARTER_VECTORS",
            "PATH",
        ] {
            assert_eq!(found(name), None, "{name}");
        }
    }
}
