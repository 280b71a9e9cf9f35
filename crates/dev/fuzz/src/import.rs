//! The files of `charter import`: each line that is read has its number, known columns, and the cells that were saved.

use crate::seeds::{self, Seeds};
use charter_import_files::{Columns, RawLine, escape_formula, read_csv, read_json, unescape_formula};
use serde_json::{Map, Value};

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    // The program reads every line end as `\n`, and removes a byte order mark.
    let text = text.trim_start_matches('\u{feff}').replace('\r', "\n");
    assert_eq!(unescape_formula(&escape_formula(text.clone())), text);
    let kinds = [Columns::USERS, Columns::GROUPS, Columns::GRANTS, Columns::ACCOUNTS];
    kinds.map(|kind| check_csv(&kind, &text)).contains(&true) | check_json(&text)
}

fn check_csv(kind: &Columns, text: &str) -> bool {
    let lines = match read_csv(kind, text) {
        Ok(lines) => lines,
        Err(error) => {
            assert!(!error.message.contains(char::is_control), "{error:?}");
            return false;
        }
    };
    let file_lines: Vec<&str> = text.split('\n').collect();
    assert!(lines.is_sorted_by(|(one, _), (next, _)| one < next), "{lines:?}");
    for (number, members) in &lines {
        let index = usize::try_from(*number).expect("it is the number of a line") - 1;
        assert!(file_lines.get(index).is_some_and(|line| !line.is_empty()), "line {number}");
        let Ok(members) = members else { continue };
        let is_known = |name: &str| kind.members.contains(&name) || kind.listed.contains(&name);
        assert!(members.keys().all(|name| is_known(name)), "{members:?}");
        check_saved_again(kind, members);
    }
    true
}

/// A line that is saved as `charter export` does is read as the same.
fn check_saved_again(kind: &Columns, members: &Map<String, Value>) {
    let cell = |value: &Value| {
        let text = match value {
            Value::Array(items) => items.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(",") + ",",
            other => escape_formula(other.as_str().unwrap_or_default().to_owned()),
        };
        format!("\"{}\"", text.replace('"', "\"\""))
    };
    let headings: Vec<_> = members.keys().map(String::as_str).collect();
    let cells: Vec<_> = members.values().map(cell).collect();
    let saved = format!("{}\n{}\n", headings.join(","), cells.join(","));
    let expected: RawLine = (2, Ok(members.clone()));
    assert_eq!(read_csv(kind, &saved).expect("the headings are known"), [expected], "{saved}");
}

fn check_json(text: &str) -> bool {
    let Ok(lines) = read_json(text) else { return false };
    let objects: Vec<Map<String, Value>> = serde_json::from_str(text).expect("it is a list of objects");
    assert_eq!(lines.len(), objects.len());
    for ((_, members), object) in lines.into_iter().zip(objects) {
        assert!(members.ok().is_none_or(|members| members == object));
    }
    true
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/cli/src/cmd/manage/import/file.rs")?;
    for kind in [Columns::USERS, Columns::GROUPS, Columns::GRANTS, Columns::ACCOUNTS] {
        let cells = vec!["\"'=a; b\""; kind.members.len()];
        texts.push(format!("sep=;\n{}\n\n{}\n", kind.members.join(";"), cells.join(";")));
    }
    Ok(seeds::as_bytes(texts))
}
