//! What surrounds the text of a page: the search, the navigation and the page's outline.

use crate::{addresses::root_from, escape::escape, markdown::Page, navigation::Section};
use pulldown_cmark::HeadingLevel;

pub(crate) fn document(page: &Page, sections: &[Section]) -> String {
    let root = root_from(&page.address);
    // The pages of the API are reached through the list of routes.
    let listed_as = if page.address.starts_with("api/") { "reference/routes.html" } else { &page.address };
    format!(
        include_str!("../assets/page.html"),
        root = root,
        title = escape(page.title()),
        version = env!("CARGO_PKG_VERSION"),
        content = page.html,
        outline = outline(page),
        navigation = sections.iter().map(|it| section(it, listed_as, &root)).collect::<String>(),
    )
}

fn section(section: &Section, address: &str, root: &str) -> String {
    let open = if section.entries.iter().any(|entry| entry.address == address) { " open" } else { "" };
    let mut html = format!("<details{open}><summary>{}</summary>\n", escape(&section.title));
    for entry in &section.entries {
        let current = if entry.address == address { " aria-current=\"page\"" } else { "" };
        html += &format!("<a href=\"{root}{}\"{current}>{}</a>\n", entry.address, escape(&entry.title));
    }
    html + "</details>\n"
}

fn outline(page: &Page) -> String {
    let headings = page.passages.iter().filter(|passage| passage.level == Some(HeadingLevel::H2));
    let links: Vec<_> =
        headings.map(|it| format!("<a href=\"#{}\">{}</a>", it.anchor, escape(&it.heading))).collect();
    if links.len() < 2 {
        return String::new();
    }
    format!(
        "<nav class=\"outline\" aria-label=\"On this page\"><b>On this page</b>\n{}</nav>",
        links.join("\n")
    )
}
