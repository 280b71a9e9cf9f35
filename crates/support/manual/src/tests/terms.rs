//! A reader arrives at any guide knowing only the overview's ten terms. So a guide has to explain or link each further
//! term in the paragraph that first uses the term.

use crate::sources::SOURCES;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// The beginning of each term that a newcomer can't guess, and the page that explains the term.
const TERMS: [(&str, &str); 19] = [
    ("actor node", "actor-nodes.md"),
    ("agent", "agents.md"),
    ("break-glass", "escalation.md"),
    ("ceiling", "ceilings.md"),
    ("checkpoint", "tamper-evidence.md"),
    ("connector", "kubernetes.md"),
    ("eligibilit", "escalation.md"),
    ("escalation", "escalation.md"),
    ("follower", "follower.md"),
    ("handover", "keepers.md"),
    ("homes", "homes.md"),
    ("keeper", "keepers.md"),
    ("module", "modules.md"),
    ("offset", "log.md"),
    ("permanent administrator", "glossary.md"),
    ("privileged", "keepers.md"),
    ("projection", "projections.md"),
    ("step-up", "step-up.md"),
    ("wrapping key", "keys.md"),
];

/// A paragraph, an item of a list, or a row of a table.
#[derive(Default)]
struct Paragraph {
    text: String,
    /// The texts of links, and the bold or italic words with which a page introduces a term.
    marked: String,
    links: String,
}

fn paragraphs(markdown: &str) -> Vec<Paragraph> {
    let mut all = Vec::new();
    let mut current = Paragraph::default();
    let mut open_marks = 0;
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        if let Event::Start(Tag::Link { dest_url, .. }) = &event {
            current.links += dest_url;
        }
        let text = match event {
            Event::Start(Tag::Link { .. } | Tag::Strong | Tag::Emphasis) => {
                open_marks += 1;
                continue;
            }
            Event::End(TagEnd::Link | TagEnd::Strong | TagEnd::Emphasis) => {
                open_marks -= 1;
                continue;
            }
            Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableRow) => {
                all.push(std::mem::take(&mut current));
                continue;
            }
            Event::End(TagEnd::Heading(_) | TagEnd::CodeBlock) => {
                current = Paragraph::default();
                continue;
            }
            Event::Text(text) => text.to_lowercase(),
            _ => " ".to_owned(),
        };
        current.text += &text;
        if open_marks > 0 {
            current.marked += &text;
        }
    }
    all
}

fn unexplained_terms(path: &str, markdown: &str) -> Vec<&'static str> {
    let paragraphs = paragraphs(markdown);
    let is_unexplained = |(term, page): &(&str, &str)| {
        let first = paragraphs.iter().find(|paragraph| paragraph.text.contains(term));
        !path.ends_with(page) && first.is_some_and(|it| !it.marked.contains(term) && !it.links.contains(page))
    };
    TERMS.into_iter().filter(is_unexplained).map(|(term, _)| term).collect()
}

#[test]
fn guide_explains_or_links_each_further_term() {
    let is_guide = |path: &&str| {
        let is_list = path.starts_with("docs/reference/") || path.ends_with("glossary.md");
        path.starts_with("docs/") && path.ends_with(".md") && !is_list
    };
    let mut faults = Vec::new();
    for path in SOURCES.iter().map(|source| source.path).filter(is_guide) {
        let file = format!("{}/../../../{path}", env!("CARGO_MANIFEST_DIR"));
        let terms = unexplained_terms(path, &std::fs::read_to_string(file).unwrap());
        faults.extend(terms.iter().map(|term| format!("{path}: {term}")));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn only_the_first_use_of_a_term_counts() {
    let markdown =
        "# A ceiling\n\nA keeper, an `agent`, a **ceiling**.\n\nA ceiling, a [keeper](keepers.md).\n";
    assert_eq!(unexplained_terms("docs/a.md", markdown), ["keeper"]);
}
