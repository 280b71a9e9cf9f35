//! The manual as a static site. A server has it at `/docs`, and `make docs` writes it as files. All its links are
//! relative, so it works below any path of a proxy, and from a folder.
//!
//! Owns how Markdown and the API's document become pages. Must not know HTTP or any other crate of Charter. Only the
//! program depends on this crate, so an edited page compiles no library of the server again.

mod addresses;
mod api;
pub mod api_examples;
mod code_blocks;
mod escape;
mod highlight;
mod layout;
mod markdown;
mod navigation;
mod schemas;
mod sdk_archives;
mod sources;
#[cfg(test)]
mod tests;

use addresses::address_of;
use markdown::{Page, Targets};
use serde_json::{Value, json};
use sources::SOURCES;
use std::{
    borrow::Cow,
    collections::BTreeMap,
    hash::{DefaultHasher, Hasher},
    sync::OnceLock,
};

const ASSETS: [(&str, &[u8]); 5] = [
    ("assets/copy.js", include_bytes!("../assets/copy.js")),
    ("assets/icon.svg", include_bytes!("../../../../dashboard/public/assets/icon.svg")),
    ("assets/manual.css", include_bytes!("../assets/manual.css")),
    ("assets/ranking.js", include_bytes!("../assets/ranking.js")),
    ("assets/search.js", include_bytes!("../assets/search.js")),
];

/// A file of the site.
pub struct File {
    pub content_type: &'static str,
    /// The entity tag, with its quotes.
    pub tag: String,
    pub bytes: Cow<'static, [u8]>,
}

/// Returns the files by their address, such as `concepts/log.html`. The first call renders them, and blocks meanwhile.
pub fn site() -> &'static BTreeMap<String, File> {
    static SITE: OnceLock<BTreeMap<String, File>> = OnceLock::new();
    SITE.get_or_init(render)
}

fn render() -> BTreeMap<String, File> {
    let document = serde_json::from_str(sources::text("crates/server/openapi.json")).unwrap_or_default();
    let api = api::describe(&document);
    let mut files = BTreeMap::new();
    let mut add = |address: &str, bytes| files.insert(address.to_owned(), file(address, bytes));
    let mut texts = api.pages;
    for source in SOURCES {
        if source.path.ends_with(".md") {
            texts.insert(source.path.to_owned(), sources::text(source.path).to_owned());
        } else {
            add(&address_of(source.path), source.bytes.into());
        }
    }
    let paths = SOURCES.iter().map(|source| source.path).chain(texts.keys().map(String::as_str)).collect();
    let targets = Targets { paths, routes: api.routes };
    let sections = navigation::sections(sources::text(navigation::INDEX), &targets.paths);
    let pages: Vec<Page> = texts.iter().map(|(path, text)| markdown::render(path, text, &targets)).collect();
    for page in &pages {
        add(&page.address, layout::document(page, &sections).into_bytes().into());
    }
    add("assets/search-index.js", search_index(&pages).into_bytes().into());
    for language in sdk_archives::LANGUAGES {
        // Writing to memory fails only for an invalid name in the archive, which a test rules out.
        if let Ok(archive) = sdk_archives::archive(language) {
            add(&format!("sdks/charter-{language}.tar.gz"), archive.into());
        }
    }
    for (address, bytes) in ASSETS {
        add(address, bytes.into());
    }
    files
}

/// The index is a script, because a page that was opened from a folder may not fetch JSON.
fn search_index(pages: &[Page]) -> String {
    let entries = pages.iter().map(|page| {
        let passages: Value =
            page.passages.iter().map(|it| json!([it.anchor, it.heading, it.text])).collect();
        json!({ "address": page.address, "title": page.title(), "passages": passages })
    });
    format!("window.manualPages = {};\n", entries.collect::<Value>())
}

fn file(address: &str, bytes: Cow<'static, [u8]>) -> File {
    let content_type = match address.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("gz") => "application/gzip",
        Some("png") => "image/png",
        _ => "text/plain; charset=utf-8",
    };
    let mut hasher = DefaultHasher::new();
    hasher.write(&bytes);
    // The tag is weak, so that it stays the same behind a proxy that compresses.
    File { content_type, tag: format!("W/\"{:016x}\"", hasher.finish()), bytes }
}
