//! The exports of directories and pasted lists: no text causes a panic, and line ends make no difference.

use crate::seeds::{self, Seeds};
use charter_people_lists::{
    Entry, Export, GroupSelection, ReadOptions, Subject, read_memberships, read_pasted,
};

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    let text = text.replace('\r', "\n");
    let now = "2027-01-15T12:00:00Z".parse().expect("it is a time");
    let entries = |text: &str| read_pasted(text, 500, now).map(|list| list.entries);
    assert_eq!(entries(&text), entries(&text.replace('\n', "\r\n")));
    let line_numbers = 1..=text.split('\n').count() as u64;
    if let Ok(export) = Export::read(&text, &ReadOptions::new(Subject::Groups, now)) {
        assert!(export.columns().all(|column| !column.heading.contains(char::is_control)));
        let selections = [GroupSelection::All, GroupSelection::Known];
        for memberships in selections.into_iter().flat_map(|selection| read_memberships(&export, selection)) {
            let lines = memberships.lines;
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
    let mut texts = Vec::new();
    for tests in ["mod", "groups", "statuses"] {
        texts.extend(seeds::literals(&format!("crates/data/people-lists/src/tests/{tests}.rs"))?);
    }
    for ending in [".csv", ".ldf"] {
        texts.extend(seeds::texts("crates/data/people-lists/samples", ending)?);
    }
    Ok(seeds::as_bytes(texts))
}
