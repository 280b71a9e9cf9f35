//! Reads a pasted list. With headings it is an export. Without them it has names and addresses as people write them.

use crate::{
    columns::{Column, ReadOptions, Subject},
    csv_export::records,
    entry::Entry,
    export::Export,
    fields::Field,
    person::{Person, bare_address, in_one_line},
    table::{InvalidList, Line, LineFault, plain_lines, plain_text},
};
use charter_events::Timestamp;

/// What a pasted text says.
#[derive(Debug, Default)]
pub struct PastedList {
    /// How the columns were understood. Empty if the list has no headings.
    pub columns: Vec<Column>,
    /// The numbers of the lines above the headings, which were skipped.
    pub title_lines: Vec<u64>,
    /// The entries. The recipients of an e-mail share one line.
    pub entries: Vec<Line<Entry>>,
}

/// Reads a list that has at most `entries_max` entries. An account that expires before `now` has ended.
pub fn read_pasted(text: &str, entries_max: usize, now: Timestamp) -> Result<PastedList, InvalidList> {
    let lines = plain_lines(text);
    let text = plain_text(&lines);
    let list = match Export::read(&text, &ReadOptions::new(Subject::Users, now)) {
        Ok(export) => {
            let mut entries: Vec<_> = export.entries().take(entries_max + 1).collect();
            if !export.has_any(&[Field::Email]) {
                entries.iter_mut().for_each(use_login_name_as_address);
            }
            PastedList {
                columns: export.columns().cloned().collect(),
                title_lines: export.title_lines().to_vec(),
                entries,
            }
        }
        Err(InvalidList::NoHeadings) => {
            let entries = (1..).zip(text.lines()).flat_map(|(number, line)| {
                people_in(line).map(move |person| Line { number, read: person.map(Entry::Person) })
            });
            PastedList { entries: entries.take(entries_max + 1).collect(), ..PastedList::default() }
        }
        Err(invalid) => return Err(invalid),
    };
    if list.entries.len() > entries_max {
        return Err(InvalidList::TooMany { limit: entries_max, what: "people" });
    }
    Ok(list)
}

fn use_login_name_as_address(line: &mut Line<Entry>) {
    if let Ok(Entry::Person(person)) = &mut line.read {
        person.email = person.login_name.clone().filter(|name| name.contains('@') && !name.contains('#'));
    }
}

/// An address, with the text between it and the address before it.
struct Recipient<'a> {
    before: &'a str,
    address: &'a str,
}

impl Recipient<'_> {
    fn is_in_brackets(&self) -> bool {
        self.before.trim_end().ends_with(['<', '(', '['])
    }
}

struct Recipients<'a> {
    all: Vec<Recipient<'a>>,
    /// The text after the last address.
    rest: &'a str,
}

fn recipients(line: &str) -> Recipients<'_> {
    let is_in_address = |letter: char| !letter.is_whitespace() && !",;|<>()[]\"".contains(letter);
    let mut all = Vec::new();
    let mut rest = line;
    while let Some((left, right)) = rest.split_once('@') {
        let before = left.trim_end_matches(is_in_address);
        let after = right.trim_start_matches(is_in_address);
        let address = rest.get(before.len()..rest.len() - after.len()).unwrap_or_default();
        // Mail programs write `"jo@example.org" <jo@example.org>` for a recipient without a name.
        let repeats =
            |last: &Recipient<'_>| bare_address(last.address).eq_ignore_ascii_case(&bare_address(address));
        if !all.last().is_some_and(repeats) {
            all.push(Recipient { before, address });
        }
        rest = after;
    }
    Recipients { all, rest }
}

fn people_in(line: &str) -> impl Iterator<Item = Result<Person, LineFault>> {
    let Recipients { all, rest } = recipients(without_bullet(line));
    let is_clear = |recipient: &Recipient<'_>| recipient.is_in_brackets() || !has_words(recipient.before);
    let people = match all.as_slice() {
        all if !has_words(rest) && all.iter().all(is_clear) => all
            .iter()
            .map(|recipient| Ok(person(bare_name(recipient.before), Some(recipient.address))))
            .collect(),
        [] => vec![name_in_cells(rest, 1).map(|name| person(&name, None))],
        // Two cells may be a first and a last name. What a third cell is, only a heading can say.
        [only] if !only.is_in_brackets() => {
            vec![
                name_in_cells(&format!("{}{rest}", only.before), 2)
                    .map(|name| person(&name, Some(only.address))),
            ]
        }
        _ => vec![Err(LineFault::UnclearColumns)],
    };
    people.into_iter()
}

fn person(name: &str, address: Option<&str>) -> Person {
    let display_name = has_words(name).then(|| in_one_line(name));
    Person { display_name, email: address.map(bare_address), ..Person::default() }
}

fn has_words(text: &str) -> bool {
    text.contains(char::is_alphanumeric)
}

/// Removes `1.`, `2)`, a bullet or `To:` from the beginning of a line.
fn without_bullet(line: &str) -> &str {
    let is_bullet = |word: &str| {
        let is_mark = word.chars().all(|letter| letter.is_ascii_digit() || ".()-–*•·".contains(letter));
        is_mark || ["To:", "Cc:", "An:"].contains(&word)
    };
    line.trim_start()
        .split_once([' ', '\t'])
        .filter(|(word, _)| is_bullet(word))
        .map_or(line, |(_, rest)| rest)
}

fn bare_name(text: &str) -> &str {
    let is_around = |letter: char| letter.is_whitespace() || ",;:|<>-–—\"'“”„".contains(letter);
    let from_name = text.trim_start_matches(|letter| is_around(letter) || ")]".contains(letter));
    let name = from_name.trim_end_matches(|letter| is_around(letter) || "([".contains(letter));
    name.strip_prefix('(').and_then(|inner| inner.strip_suffix(')')).unwrap_or(name)
}

fn name_in_cells(text: &str, cells_max: usize) -> Result<String, LineFault> {
    let separator = b"\t;|".iter().copied().find(|byte| text.as_bytes().contains(byte)).unwrap_or(b',');
    let cells: Vec<String> = records(text, separator).flat_map(|record| record.cells).collect();
    let names: Vec<&str> = cells.iter().map(|cell| bare_name(cell)).filter(|name| has_words(name)).collect();
    (names.len() <= cells_max).then(|| names.join(" ")).ok_or(LineFault::UnclearColumns)
}
