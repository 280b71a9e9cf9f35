//! The commands and flags that the manual's page of commands shows. A test of the program keeps that page equal to the
//! program's help.

use super::surface::{Break, Change, Surface};
use crate::tree::Tree;
use charter_test_services::UpgradeStep;

const PAGE: &str = "docs/reference/commands.md";
const PROGRAM: &str = "charter";

pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    let mut command = PROGRAM;
    for line in tree.text_of(PAGE)?.lines() {
        let heading = line.strip_prefix("##").map(|heading| heading.trim_start_matches(['#', ' ']));
        if let Some(heading) = heading.filter(|heading| heading.starts_with(PROGRAM)) {
            command = heading;
            surface.offer(command);
        } else if let Some(usage) = line.strip_prefix("Usage: ") {
            // Only a required flag has its name in the line of usage.
            let required = usage.split(' ').filter(|word| word.starts_with("--"));
            required.for_each(|flag| surface.demand(command, flag));
        } else if let Some((spellings, help)) =
            line.strip_prefix("- ").and_then(|item| item.split_once("`: "))
        {
            let flags = spellings.split(['`', ' ', '[']).filter(|word| word.starts_with('-'));
            flags.for_each(|flag| add_flag(&mut surface, &format!("{command} {flag}"), help));
        }
    }
    Ok(surface)
}

fn add_flag(surface: &mut Surface, entry: &str, help: &str) {
    surface.offer(entry);
    for label in ["Values", "Default", "Variable"] {
        let Some((_, rest)) = help.split_once(&format!(" {label}: ")) else { continue };
        let sentence = rest.split(". ").next().unwrap_or(rest);
        for value in sentence.split('`').skip(1).step_by(2) {
            surface.offer_with(entry, &format!("{} {value}", label.to_lowercase()));
        }
    }
}

/// Whether a step names the command, and the flag if the break concerns a flag. `charter` stands for every command.
pub(super) fn is_named(broken: &Break, step: &UpgradeStep) -> bool {
    let (command, flag) = match (broken.entry.rsplit_once(' '), &broken.change) {
        (Some((command, flag)), _) if flag.starts_with('-') => (command, flag),
        (_, Change::Demands(flag)) => (broken.entry.as_str(), flag.as_str()),
        _ => return step.changes(&broken.entry),
    };
    (step.changes(command) || step.changes(PROGRAM)) && step.changes(flag)
}
