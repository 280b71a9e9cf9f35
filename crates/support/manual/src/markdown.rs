//! Renders one page of Markdown, and collects its text for the search.

use crate::{
    addresses::{address_of, resolve, root_from, slug},
    code_blocks,
    escape::escape,
};
use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Options, Parser, Tag, TagEnd, html};
use std::collections::{BTreeMap, BTreeSet};

/// What a page can link to.
#[derive(Default)]
pub(crate) struct Targets<'a> {
    pub(crate) paths: BTreeSet<&'a str>,
    /// The address of each route's description, by a text such as `POST /api/v1/check`.
    pub(crate) routes: BTreeMap<String, String>,
}

pub(crate) struct Page {
    pub(crate) address: String,
    pub(crate) html: String,
    pub(crate) passages: Vec<Passage>,
}

impl Page {
    pub(crate) fn title(&self) -> &str {
        self.passages.first().map_or("", |passage| &passage.heading)
    }
}

/// What the search can lead to: the text below a heading, or a row of the reference.
pub(crate) struct Passage {
    /// A row has no level.
    pub(crate) level: Option<HeadingLevel>,
    pub(crate) anchor: String,
    pub(crate) heading: String,
    pub(crate) text: String,
}

pub(crate) fn render(path: &str, markdown: &str, targets: &Targets<'_>) -> Page {
    let address = address_of(path);
    let events: Vec<_> = Parser::new_ext(markdown, Options::ENABLE_TABLES).map(without_markup).collect();
    let mut renderer = Renderer {
        path,
        root: root_from(&address),
        targets,
        passages: Vec::new(),
        anchors: BTreeSet::new(),
        current: 0,
        link_end: None,
    };
    let html = renderer.html(&events);
    // The content security policy refuses the inline styles with which columns are aligned.
    let html = html
        .replace("<td style=\"text-align: ", "<td class=\"")
        .replace("<th style=\"text-align: ", "<th class=\"")
        .replace("<table>", "<table tabindex=\"0\">");
    Page { address, html, passages: renderer.passages }
}

/// Apart from comments and line breaks, what looks like HTML is a placeholder such as `<name>`.
fn without_markup(event: Event<'_>) -> Event<'_> {
    match event {
        Event::InlineHtml(text) if &*text == "<br>" => Event::HardBreak,
        Event::Html(text) | Event::InlineHtml(text) if text.starts_with("<!--") => Event::Text("".into()),
        Event::Html(text) | Event::InlineHtml(text) => Event::Text(text),
        other => other,
    }
}

struct Renderer<'a> {
    path: &'a str,
    root: String,
    targets: &'a Targets<'a>,
    passages: Vec<Passage>,
    anchors: BTreeSet<String>,
    /// The index of the passage that text belongs to.
    current: usize,
    /// What closes the link that is open.
    link_end: Option<String>,
}

impl Renderer<'_> {
    fn html(&mut self, events: &[Event<'_>]) -> String {
        let mut rendered = Vec::new();
        let mut rest = events.iter();
        while let Some(event) = rest.next() {
            self.index(searched_text(event));
            let replacement = match event {
                Event::Start(tag @ Tag::Heading { level, .. }) => {
                    Some(self.heading(*level, &text_until(tag, &mut rest)))
                }
                Event::Start(tag @ Tag::CodeBlock(kind)) => {
                    Some(self.block(kind, &text_until(tag, &mut rest)))
                }
                Event::Start(tag @ Tag::Image { dest_url, .. }) => {
                    Some(self.picture(dest_url, &text_until(tag, &mut rest)))
                }
                Event::Start(Tag::TableRow) => {
                    self.begin_row(rest.as_slice());
                    None
                }
                Event::End(TagEnd::TableRow) => {
                    self.current = self.passages.iter().rposition(|it| it.level.is_some()).unwrap_or(0);
                    None
                }
                Event::Start(Tag::Link { dest_url, .. }) => Some(self.begin_link(dest_url)),
                Event::End(TagEnd::Link) => self.link_end.take(),
                Event::Code(code) => Some(self.code(code)),
                _ => None,
            };
            rendered.push(replacement.map_or_else(|| event.clone(), |html| Event::Html(html.into())));
        }
        let mut text = String::new();
        html::push_html(&mut text, rendered.into_iter());
        text
    }

    fn index(&mut self, text: &str) {
        if let Some(passage) = self.passages.get_mut(self.current) {
            passage.text.push_str(text);
        }
    }

    fn begin_passage(&mut self, level: Option<HeadingLevel>, anchor: String, heading: &str) {
        self.current = self.passages.len();
        self.passages.push(Passage { level, anchor, heading: heading.to_owned(), text: String::new() });
    }

    fn unused_anchor(&self, text: &str) -> String {
        let mut anchor = slug(text);
        let mut repeats = 0;
        while self.anchors.contains(&anchor) {
            repeats += 1;
            anchor = format!("{}-{repeats}", slug(text));
        }
        anchor
    }

    fn heading(&mut self, level: HeadingLevel, text: &str) -> String {
        let anchor = self.unused_anchor(text);
        self.anchors.insert(anchor.clone());
        let html = format!("<{level} id=\"{anchor}\"><a href=\"#{anchor}\">{}</a></{level}>\n", escape(text));
        self.begin_passage(Some(level), anchor, text);
        html
    }

    /// In the reference, a row that begins with a name is a passage of its own. A status may precede the name.
    fn begin_row(&mut self, events: &[Event<'_>]) {
        let first = events.iter().find(|event| match event {
            Event::Start(Tag::TableCell) | Event::End(TagEnd::TableCell) => false,
            Event::Text(text) => text.parse::<u16>().is_err(),
            _ => true,
        });
        if let Some(Event::Code(name)) = first
            && self.path.starts_with("docs/reference/")
            && !name.contains(' ')
        {
            self.begin_passage(None, self.unused_anchor(&format!("row-{name}")), name);
        }
    }

    fn code(&mut self, code: &str) -> String {
        let id = match self.passages.get(self.current) {
            // The first code of a row has the row's anchor.
            Some(row) if self.anchors.insert(row.anchor.clone()) => format!(" id=\"{}\"", row.anchor),
            _ => String::new(),
        };
        let html = format!("<code{id}>{}</code>", escape(code));
        match self.targets.routes.get(code).filter(|_| self.link_end.is_none()) {
            Some(address) => format!("<a href=\"{}{address}\">{html}</a>", self.root),
            None => html,
        }
    }

    fn block(&mut self, kind: &CodeBlockKind<'_>, text: &str) -> String {
        let language = match kind {
            CodeBlockKind::Fenced(language) => language.as_ref(),
            CodeBlockKind::Indented => "",
        };
        let block = code_blocks::render(language, text);
        for line in block.text.lines() {
            self.index(line.trim());
            self.index(" ");
        }
        block.html
    }

    fn picture(&self, link: &str, description: &str) -> String {
        let (path, _) = resolve(self.path, link);
        let url = escape(&format!("{}{}", self.root, address_of(&path)));
        format!("<a href=\"{url}\"><img src=\"{url}\" alt=\"{}\"></a>", escape(description))
    }

    /// A link to a file that the site lacks becomes its text, followed by the place of the file.
    fn begin_link(&mut self, link: &str) -> String {
        let (path, fragment) = resolve(self.path, link);
        let url = if ["#", "https://", "http://", "mailto:"].iter().any(|start| link.starts_with(start)) {
            link.to_owned()
        } else if self.targets.paths.contains(path.as_str()) {
            format!("{}{}{fragment}", self.root, address_of(&path))
        } else {
            self.link_end =
                Some(format!(" <small>(<code>{}</code> in the source code)</small>", escape(&path)));
            return String::new();
        };
        self.link_end = Some("</a>".to_owned());
        format!("<a href=\"{}\">", escape(&url))
    }
}

/// Takes the events up to the end of a tag, and returns their text.
fn text_until(tag: &Tag<'_>, events: &mut std::slice::Iter<'_, Event<'_>>) -> String {
    events.take_while(|event| **event != Event::End(tag.to_end())).map(searched_text).collect()
}

fn searched_text<'a>(event: &'a Event<'_>) -> &'a str {
    match event {
        Event::Text(text) | Event::Code(text) => text,
        Event::SoftBreak | Event::HardBreak => " ",
        Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableCell) => " ",
        _ => "",
    }
}
