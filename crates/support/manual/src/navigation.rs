//! Reads the navigation from the manual's index: each `##` heading is a section, with the pages that its lists link to.

use crate::addresses::{address_of, resolve};
use pulldown_cmark::{Event, Parser, Tag, TagEnd};
use std::collections::BTreeSet;

pub(crate) const INDEX: &str = "docs/README.md";

pub(crate) struct Section {
    pub(crate) title: String,
    pub(crate) entries: Vec<Entry>,
}

pub(crate) struct Entry {
    pub(crate) title: String,
    pub(crate) address: String,
}

pub(crate) fn sections(index: &str, paths: &BTreeSet<&str>) -> Vec<Section> {
    let parts = index.split("\n## ").skip(1).filter_map(|part| part.split_once('\n'));
    let sections =
        parts.map(|(title, text)| Section { title: title.to_owned(), entries: entries(text, paths) });
    sections.filter(|section| !section.entries.is_empty()).collect()
}

fn entries(text: &str, paths: &BTreeSet<&str>) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut open_lists = 0;
    let mut open_link = None;
    for event in Parser::new(text) {
        match (event, &mut open_link) {
            (Event::Start(Tag::List(_)), _) => open_lists += 1,
            (Event::End(TagEnd::List(_)), _) => open_lists -= 1,
            (Event::Start(Tag::Link { dest_url, .. }), _) if open_lists > 0 => {
                let (path, fragment) = resolve(INDEX, &dest_url);
                let entry = Entry { title: String::new(), address: address_of(&path) + fragment };
                open_link = paths.contains(path.as_str()).then_some(entry);
            }
            (Event::Text(text) | Event::Code(text), Some(entry)) => entry.title.push_str(&text),
            (Event::SoftBreak, Some(entry)) => entry.title.push(' '),
            (Event::End(TagEnd::Link), _) => entries.extend(open_link.take()),
            _ => {}
        }
    }
    entries
}
