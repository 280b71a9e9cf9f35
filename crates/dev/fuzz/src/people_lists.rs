//! The exports of directories and pasted lists: no text causes a panic, and line ends make no difference.

use crate::seeds::{self, Seeds};
use charter_people_lists::{Entry, Export, read_memberships, read_pasted};

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    let text = text.replace('\r', "\n");
    let entries = |text: &str| read_pasted(text, 500).map(|list| list.entries);
    assert_eq!(entries(&text), entries(&text.replace('\n', "\r\n")));
    let line_numbers = 1..=text.split('\n').count() as u64;
    if let Ok(export) = Export::read(&text, &[]) {
        assert!(export.columns().iter().all(|column| !column.heading.contains(char::is_control)));
        for lines in
            [false, true].into_iter().flat_map(|is_one_group| read_memberships(&export, is_one_group))
        {
            assert!(lines.iter().all(|line| line_numbers.contains(&line.number)), "{lines:?}");
        }
    }
    let Ok(lines) = entries(&text) else { return false };
    for line in lines {
        assert!(line_numbers.contains(&line.number), "{line:?}");
        if let Ok(Entry::Person(person)) = line.read {
            assert!(person.usernames().len() <= 2);
            assert!(!person.display_name.unwrap_or_default().contains('\n'));
        }
    }
    true
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/api/people-lists/src/tests.rs")?;
    for ending in [".csv", ".ldf"] {
        texts.extend(seeds::texts("crates/api/people-lists/samples", ending)?);
    }
    Ok(seeds::as_bytes(texts))
}
