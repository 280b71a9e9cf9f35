//! Reads the upgrade steps of the newest release in `CHANGELOG.md`. The checks against the previous release accept a
//! difference only if a step names it.

use crate::tool::checkout;
use anyhow::Context;

/// Ends the part of a step that says what has changed, and begins its instructions.
const INSTRUCTIONS: &str = "**What to do:**";

/// A section of the changelog that tells users what to do about a break.
#[derive(Debug, PartialEq, Eq)]
pub struct UpgradeStep {
    /// What is written as code before the instructions. These names are gone, or have changed.
    pub changed: Vec<String>,
    /// What is written as code in the instructions.
    pub instructed: Vec<String>,
}

impl UpgradeStep {
    /// Returns the steps of this checkout.
    ///
    /// # Errors
    /// Fails if the changelog can't be read.
    pub fn read_all() -> anyhow::Result<Vec<Self>> {
        let changelog =
            std::fs::read_to_string(checkout().join("CHANGELOG.md")).context("read the changelog")?;
        Ok(Self::parse_all(&changelog))
    }

    /// Returns the steps of the first release in a changelog. A section without instructions is no step.
    pub fn parse_all(changelog: &str) -> Vec<Self> {
        let newest_release = changelog.split("\n## ").nth(1).unwrap_or_default();
        let sections = newest_release.split("\n###").filter_map(|section| section.split_once(INSTRUCTIONS));
        let with_instructions = sections.filter(|(_, instructions)| !instructions.trim().is_empty());
        let step =
            |(change, instructions)| Self { changed: code_in(change), instructed: code_in(instructions) };
        with_instructions.map(step).collect()
    }

    /// Whether the step says that this name has changed.
    pub fn changes(&self, name: &str) -> bool {
        self.changed.iter().any(|changed| changed == name)
    }
}

fn code_in(markdown: &str) -> Vec<String> {
    markdown.split('`').skip(1).step_by(2).map(|code| code.replace('\n', " ")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sections_of_the_newest_release_with_instructions_are_steps() {
        let changelog = "# Changelog\n\n## 2.0\n\n### New\n\n`a` is new.\n\n\
            #### First\n\n`b` is gone.\n\n**What to do:** Run `c\nd`.\n\n\
            #### Second\n\n`e` is gone.\n\n**What to do:**\n\n\
            ## 1.0\n\n#### Third\n\n`f` is gone.\n\n**What to do:** Wait.\n";

        let steps = UpgradeStep::parse_all(changelog);

        assert_eq!(steps, [UpgradeStep { changed: vec!["b".into()], instructed: vec!["c d".into()] }]);
    }
}
