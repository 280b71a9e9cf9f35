//! Reads the entries of an LDIF file (RFC 2849), as `ldifde`, `ldapsearch` and `slapcat` write them.

use crate::{
    columns::{Column, Kept, ReadOptions},
    rows::Table,
    table::{COLUMNS_MAX, Cells, InvalidList, Line, plain_text, text_of_bytes, trimmed},
};
use base64::{Engine, prelude::BASE64_STANDARD};
use std::{borrow::Cow, collections::HashMap};

/// A line together with the lines that continue it.
struct WholeLine<'a> {
    number: u64,
    text: Cow<'a, str>,
}

fn whole_lines(text: &str) -> impl Iterator<Item = WholeLine<'_>> {
    let mut lines = (1..).zip(text.lines()).peekable();
    let all = std::iter::from_fn(move || {
        let (number, first) = lines.next()?;
        let mut text = Cow::Borrowed(first);
        while let Some((_, rest)) = lines.next_if(|(_, line)| line.starts_with(' ')) {
            text.to_mut().extend(rest.strip_prefix(' '));
        }
        Some(WholeLine { number, text })
    });
    all.filter(|line| !line.text.starts_with('#') && !trimmed(&line.text).is_empty())
}

pub(crate) fn is_ldif(text: &str) -> bool {
    let first = whole_lines(text).find(|line| !line.text.starts_with("version:"));
    first.is_some_and(|line| line.text.get(..3).is_some_and(|start| start.eq_ignore_ascii_case("dn:")))
}

pub(crate) fn read(text: &str, options: &ReadOptions<'_>) -> Result<Table, InvalidList> {
    let mut table = Table::default();
    let mut positions = HashMap::new();
    // Active Directory sends a long list in ranges. The last range ends with `*`.
    let mut line_of_open_range = None;
    for line in whole_lines(text) {
        let malformed = |cause| InvalidList::Malformed { line: line.number, cause };
        let (description, written) = line
            .text
            .split_once(':')
            .ok_or_else(|| malformed("a line of LDIF has the form `name: value`"))?;
        let heading = trimmed(description.split(';').next().unwrap_or_default());
        let name = heading.to_lowercase();
        if description.contains(";range=") {
            line_of_open_range = (!description.ends_with('*')).then_some(line.number);
        }
        match name.as_str() {
            "dn" if line_of_open_range.is_some() => break,
            "dn" => table.add(Line { number: line.number, read: Ok(Cells::default()) })?,
            "changetype" if !written.trim().eq_ignore_ascii_case("add") => {
                return Err(malformed("the file changes a directory; give an export of its entries instead"));
            }
            "result" if !written.trim().starts_with('0') => {
                return Err(malformed("the directory ended the search early, so the export is incomplete"));
            }
            "version" | "changetype" | "search" | "result" | "ref" | "control" | "pagedresults" => continue,
            _ => {}
        }
        let position = *positions.entry(name).or_insert_with(|| {
            table.columns.push(Column::new(heading, table.columns.len(), options));
            table.columns.len() - 1
        });
        if position == COLUMNS_MAX {
            return Err(InvalidList::TooMany { limit: COLUMNS_MAX, what: "attributes" });
        }
        // A translation such as `cn;lang-ja` may stand before the value itself.
        if !description.contains(";lang-")
            && let Some(column) = table.columns.get(position)
            && let Some(Line { read: Ok(cells), .. }) = table.rows.last_mut()
        {
            keep(column, written, cells).map_err(|_| malformed("the value after `::` is not Base64"))?;
        }
    }
    match line_of_open_range {
        Some(line) => {
            Err(InvalidList::Malformed { line, cause: "the directory sent only a part of this list" })
        }
        None => Ok(table),
    }
}

fn keep(column: &Column, written: &str, cells: &mut Cells) -> Result<(), base64::DecodeError> {
    match column.kept {
        Kept::Nothing => {}
        Kept::Presence if cells.is_last(column.position) => {}
        Kept::Presence => cells.add(column.position, Kept::PRESENT),
        Kept::Text => {
            cells.add(column.position, trimmed(&value(&column.heading, written)?.unwrap_or_default()))
        }
    }
    Ok(())
}

/// A value that refers to a file, after `<`, is never opened.
fn value(heading: &str, written: &str) -> Result<Option<String>, base64::DecodeError> {
    Ok(match written.strip_prefix(':') {
        Some(encoded) => {
            text_of_bytes(heading, BASE64_STANDARD.decode(plain_text(encoded).replace([' ', '\t'], ""))?)
        }
        None if written.starts_with('<') => None,
        None => Some(plain_text(written).into_owned()),
    })
}
