//! Requests through a gateway: no spelling of a path gets past a route. The first line of an input is the path with its
//! query, and the rest is a file of routes.

use crate::seeds::{self, Seeds};
use charter_gateway::{Access, Routes};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use std::sync::LazyLock;

const HOST: Option<&str> = Some("app.example.org");
const GUARDED_FOLDER: &str = "routes:
  - {request: '* /users/**', allow: signed-in}
  - {request: '* /**', allow: anyone, rest_may_have: [encoded-slash, semicolon]}";

static GUARDED: LazyLock<Routes> = LazyLock::new(|| Routes::parse(GUARDED_FOLDER).expect("they are valid"));

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    let (target, file) = text.split_once('\n').unwrap_or((text, ""));
    if GUARDED.find("GET", HOST, target).is_ok_and(|found| found.access == Access::Public) {
        assert_ne!(lenient_segments(target).first().map(String::as_str), Some("users"));
    }
    check_spellings(&GUARDED, target);
    Routes::parse(file).is_ok_and(|routes| check_spellings(&routes, target))
}

/// An accepted path keeps its route when a proxy normalises its encoding, or adds a slash.
fn check_spellings(routes: &Routes, target: &str) -> bool {
    let Ok(found) = routes.find("GET", HOST, target) else { return false };
    let segments = path_of(target).split_terminator('/').skip(1).map(|segment| {
        let decoded: Vec<u8> = percent_decode_str(segment).collect();
        format!("/{}", percent_encode(&decoded, NON_ALPHANUMERIC))
    });
    let normalised = segments.collect::<String>() + "/";
    // Encoding may take a path beyond the limit of length.
    if normalised.len() <= 8 * 1024 {
        assert_eq!(routes.find("GET", HOST, &normalised), Ok(found), "{normalised}");
    }
    true
}

fn path_of(target: &str) -> &str {
    target.split(['?', '#']).next().unwrap_or_default()
}

/// Reads a path with every liberty that some application takes.
fn lenient_segments(target: &str) -> Vec<String> {
    let once = percent_decode_str(path_of(target)).decode_utf8_lossy();
    let twice = percent_decode_str(&once).decode_utf8_lossy();
    let mut segments = Vec::new();
    for segment in twice.split(['/', '\\']) {
        match segment.split([';', '\0']).next().unwrap_or_default().trim_end_matches(' ') {
            "" | "." => {}
            ".." => drop(segments.pop()),
            name => {
                let stem = name.split(['.', ':']).next().unwrap_or_default();
                segments.push(stem.trim_end_matches(' ').to_uppercase().to_lowercase());
            }
        }
    }
    segments
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/api/gateway/src/routes/tests.rs")?;
    let mut files = seeds::code_blocks("docs/integrate/gateways.md", "yaml")?;
    files.extend(texts.extract_if(.., |text| !text.starts_with('/')));
    files.retain(|file| file.contains("routes:"));
    files.push(GUARDED_FOLDER.to_owned());
    for path in ["/", "/users/ada?page=2", "/servers/survival/logs", "/static/%C3%A4.css"] {
        texts.extend(files.iter().map(|file| format!("{path}\n{file}")));
    }
    Ok(seeds::as_bytes(texts))
}
