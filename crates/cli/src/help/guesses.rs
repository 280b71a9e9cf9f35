//! Finds the command that a guessed command means: by the meaning of its words, by the same words in another order,
//! and only then by a spelling that is very near.

use super::meanings::{GIVE, MEANINGS, OTHER_WORDS};
use clap::Command;

/// The most commands that one tip lists.
const COMMANDS_MAX: usize = 4;
/// A tip lists the commands of these nouns first.
const USUAL_NOUNS: [&str; 4] = ["user", "group", "object", "grant"];

/// Returns what to type in place of the `unknown` word. `words` are the arguments of the program.
pub(super) fn tip(program: &Command, words: &[&str], unknown: &str) -> Option<String> {
    let position = words.iter().position(|word| *word == unknown)?;
    let (before, after) = words.split_at(position);
    let place = before.iter().fold(program, |place, word| place.find_subcommand(word).unwrap_or(place));
    let unknown = unknown.to_lowercase().replace('_', "-");
    let next = after.get(1).copied().filter(|word| !word.starts_with('-'));
    let commands = commands_below(program, "charter");
    let by_both = |one: &str, other: &str| by_noun_and_verb(&commands, one, other);
    let with_next = || by_both(&unknown, next?).or_else(|| by_both(next?, &unknown));
    let by_halves = || {
        let (first, second) = unknown.split_once(['-', ':', '.'])?;
        by_both(first, second).or_else(|| by_both(second, first))
    };
    if place.get_name() == program.get_name() {
        let with_noun = || by_meaning(singular(next?), &unknown).filter(|_| is_command(&commands, next));
        let found = with_next().or_else(with_noun).or_else(|| by_meaning("", &unknown));
        return found.or_else(by_halves).or_else(|| by_name(&commands, &unknown));
    }
    let found = by_both(place.get_name(), &unknown).or_else(|| by_meaning(place.get_name(), &unknown));
    // In `charter grant bob …`, only the verb is missing.
    let is_misspelled = place.get_subcommands().any(|verb| is_near(&unknown, verb.get_name()));
    found.or_else(|| (place.get_name() == "grant" && !is_misspelled).then(|| GIVE.to_owned()))
}

/// Whether a word differs from a name only by a slip of the fingers, or is the name's beginning.
pub(super) fn is_near(typed: &str, name: &str) -> bool {
    let typed = typed.trim_start_matches('-');
    let name = name.trim_start_matches('-');
    let slips_max = if name.len() > 6 { 2 } else { 1 };
    let is_beginning =
        typed.len() > 2 && (name.starts_with(typed) || (name.len() > 3 && typed.starts_with(name)));
    is_beginning || strsim::damerau_levenshtein(typed, name) <= slips_max
}

/// A command that the help shows.
struct Listed<'a> {
    path: String,
    parent: &'a Command,
    command: &'a Command,
}

fn commands_below<'a>(parent: &'a Command, path: &str) -> Vec<Listed<'a>> {
    let mut all = Vec::new();
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set()) {
        let path = format!("{path} {}", command.get_name());
        let below = commands_below(command, &path);
        all.push(Listed { path, parent, command });
        all.extend(below);
    }
    all
}

fn singular(word: &str) -> &str {
    word.strip_suffix('s').unwrap_or(word)
}

fn has_word(words: &str, wanted: &str) -> bool {
    words.split(' ').any(|word| word == wanted)
}

fn is_called(command: &Command, word: &str) -> bool {
    let others = OTHER_WORDS.iter().filter(|(name, _)| *name == command.get_name());
    let mut names = others.flat_map(|(_, words)| words.split(' ')).chain(command.get_all_aliases());
    let fits = |name: &str| name == word || name == singular(word);
    fits(command.get_name()) || names.any(fits)
}

fn is_command(commands: &[Listed<'_>], word: Option<&str>) -> bool {
    word.is_some_and(|word| commands.iter().any(|listed| is_called(listed.command, word)))
}

fn by_meaning(below: &str, word: &str) -> Option<String> {
    let mut fitting = MEANINGS.iter().filter(|meaning| meaning.below.is_empty() || meaning.below == below);
    fitting.find(|meaning| has_word(meaning.words, word)).map(|meaning| meaning.tip.to_owned())
}

fn by_noun_and_verb(commands: &[Listed<'_>], noun: &str, verb: &str) -> Option<String> {
    let fits = |listed: &&Listed<'_>| is_called(listed.parent, noun) && is_called(listed.command, verb);
    commands.iter().filter(fits).min_by_key(|listed| listed.path.len()).map(described)
}

/// Finds a noun in the plural, or a verb that was typed without its noun.
fn by_name(commands: &[Listed<'_>], word: &str) -> Option<String> {
    let mut found: Vec<&Listed<'_>> =
        commands.iter().filter(|listed| is_called(listed.command, word)).collect();
    found.sort_by_key(|listed| listed.path.matches(' ').count());
    let first = found.first()?;
    // Such a command does a job of its own, as `backup` does. A script must not be sent to the list in its place.
    let runs_alone = first.command.get_name() == word && !first.command.is_subcommand_required_set();
    if first.command.has_subcommands() && runs_alone {
        return Some(described(first));
    }
    if first.command.has_subcommands() || found.len() == 1 {
        return by_noun_and_verb(commands, word, "ls").or_else(|| Some(described(first)));
    }
    found.sort_by_key(|listed| {
        USUAL_NOUNS.iter().position(|noun| *noun == listed.parent.get_name()).unwrap_or(usize::MAX)
    });
    let paths: Vec<String> =
        found.iter().take(COMMANDS_MAX).map(|listed| format!("`{}`", listed.path)).collect();
    Some(format!("name the kind of thing first, as in {}", paths.join(", ")))
}

fn described(listed: &Listed<'_>) -> String {
    let about = listed.command.get_about().map(ToString::to_string).unwrap_or_default();
    format!("use `{}`: {}", listed.path, about.split(". ").next().unwrap_or_default())
}
