//! The examples at the end of a verb's help.

use clap::{Command, builder::StyledStr};

pub(crate) fn example(lines: &[&str]) -> StyledStr {
    let header = *Command::new("").get_styles().get_header();
    let heading = if lines.len() == 1 { "Example" } else { "Examples" };
    format!("{header}{heading}:{header:#}\n  {}", lines.join("\n  ")).into()
}
