//! Tests the rendered site, and the links that lead into it from the dashboard.

mod terms;

use crate::{addresses::resolve, api, api_examples, highlight, markdown, navigation, schemas, site, sources};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

fn pages() -> impl Iterator<Item = (&'static String, &'static str)> {
    let pages = site().iter().filter(|(address, _)| address.ends_with(".html"));
    pages.map(|(address, file)| (address, str::from_utf8(&file.bytes).unwrap()))
}

/// Returns what stands between each `start` and the next quote.
fn values<'a>(text: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(start).skip(1).filter_map(|rest| rest.split('"').next())
}

/// Returns the address of each file, and of each anchor in it.
fn targets() -> BTreeSet<String> {
    let mut targets: BTreeSet<_> = site().keys().cloned().collect();
    for (address, html) in pages() {
        targets.extend(values(html, " id=\"").map(|id| format!("{address}#{id}")));
    }
    targets
}

fn html_of(markdown: &str) -> String {
    markdown::render("docs/reference/a.md", markdown, &markdown::Targets::default()).html
}

#[test]
fn every_link_and_picture_has_its_target() {
    let targets = targets();
    let mut broken = Vec::new();
    for (address, html) in pages() {
        let links = values(html, " href=\"").filter(|link| !link.contains(':'));
        for link in links.chain(values(html, " src=\"")) {
            let (path, fragment) = resolve(address, link);
            let file = if link.starts_with('#') { address } else { &path };
            if !targets.contains(&format!("{file}{fragment}")) {
                broken.push(format!("{address}: {link}"));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn every_screen_and_error_code_has_its_section() {
    let read = |name: &str| {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../dashboard/src/shell");
        std::fs::read_to_string(format!("{folder}/{name}")).unwrap()
    };
    let sections: BTreeMap<String, String> = serde_json::from_str(&read("manual.json")).unwrap();
    for screen in values(&read("routes.tsx"), "\"/") {
        assert!(sections.contains_key(&format!("/{}", screen.split('/').next().unwrap())), "{screen}");
    }
    let document: Value = serde_json::from_str(sources::text("crates/server/openapi.json")).unwrap();
    let codes = document["components"]["schemas"]["ProblemCode"]["enum"].as_array().unwrap();
    let rows = codes.iter().map(|code| format!("reference/errors.html#row-{}", code.as_str().unwrap()));
    let targets = targets();
    let missing: Vec<_> = sections.into_values().chain(rows).filter(|it| !targets.contains(it)).collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn navigation_has_the_links_of_lists() {
    let index =
        "# A\n\n- [x](a.md)\n\n## B\n\n[y](a.md)\n\n- [The `a`](a.md), [z](../z.rs)\n\n## C\n\nText\n";
    let sections = navigation::sections(index, &["docs/a.md"].into());
    assert_eq!((sections.len(), sections[0].entries.len()), (1, 1));
    assert_eq!([&sections[0].entries[0].title, &sections[0].entries[0].address], ["The a", "a.html"]);
}

#[test]
fn scaffolding_is_hidden_only_in_commands_of_transcripts() {
    let html = html_of("```console\n$ a \\\n b > /dev/null || true\nc || true\n```\n```sh\nd || true\n```\n");
    assert!(html.contains("<kbd>a \\\n b</kbd>\nc || true\n") && html.contains("d || true"), "{html}");
}

#[test]
fn body_of_several_lines_is_part_of_its_command() {
    let html = html_of("```console\n$ a --json '{\n  }'\n200\n```\n");
    assert!(html.contains("}'</span></kbd>\n200\n"), "{html}");
}

#[test]
fn link_to_a_file_outside_the_site_says_where_the_file_is() {
    let html = html_of("[the code](../../crates/a.rs)");
    assert_eq!(html, "<p>the code <small>(<code>crates/a.rs</code> in the source code)</small></p>\n");
}

#[test]
fn page_has_no_markup_of_its_own_and_no_inline_style() {
    let html = html_of("<!-- a: begin -->\n\n| a |\n|--:|\n| user:<name><br>b |\n");
    assert!(html.contains("<td class=\"right\">user:&lt;name&gt;<br />"), "{html}");
    assert!(!html.contains("begin") && !html.contains("style"), "{html}");
}

#[test]
fn repeated_heading_gets_another_anchor() {
    assert_eq!(values(&html_of("# A b\n## A `b`\n"), " id=\"").collect::<Vec<_>>(), ["a-b", "a-b-1"]);
}

#[test]
fn type_is_written_in_words() {
    let schema =
        serde_json::json!({ "type": ["array", "null"], "items": { "$ref": "#/a/User" }, "maxItems": 5 });
    assert_eq!(schemas::type_of(&schema), "list of [User](types.md#user) or null, at most 5 items");
}

#[test]
fn archive_of_each_sdk_has_its_code_and_no_tests() {
    for (language, needed) in [
        ("go", ["go.mod", "client.go", "LICENSE"]),
        ("python", ["pyproject.toml", "src/charter_sdk/client.py", "LICENSE"]),
        ("typescript", ["package.json", "src/client.ts", "LICENSE"]),
    ] {
        let file = &site()[&format!("sdks/charter-{language}.tar.gz")];
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(&file.bytes[..]));
        let entries = archive.entries().unwrap();
        let names: Vec<_> =
            entries.map(|entry| entry.unwrap().path().unwrap().display().to_string()).collect();
        for name in needed {
            assert!(names.contains(&format!("charter-{language}/{name}")), "{names:?}");
        }
        assert!(!names.iter().any(|name| name.contains("/tests/") || name.contains("/e2e/")), "{names:?}");
    }
}

#[test]
fn every_operation_has_an_example() {
    let document: Value = serde_json::from_str(sources::text("crates/server/openapi.json")).unwrap();
    let examples = api_examples::parse(api::EXAMPLES, &document).unwrap();
    let shown = examples.iter().filter(|example| !example.is_preparation);
    let mut missing = api::describe(&document).routes;
    let surplus: Vec<_> =
        shown.map(|it| &it.route).filter(|route| missing.remove(*route).is_none()).collect();
    let missing: Vec<_> = missing.keys().collect();
    assert!(
        missing.is_empty() && surplus.is_empty(),
        "api-examples.txt lacks {missing:#?}, and has {surplus:#?}"
    );
    let unexplained: Vec<_> =
        examples.iter().filter(|it| it.refusal.is_some() && it.note.is_empty()).collect();
    assert!(unexplained.is_empty(), "{unexplained:#?}");
}

#[test]
fn example_has_the_documented_body_and_the_values_of_its_path() {
    let content = serde_json::json!({"application/json": {"example": {"name": "Jo's"}}});
    let document = serde_json::json!({"paths": {"/a/{id}": {"put": {"requestBody": {"content": content}}}}});
    let examples = api_examples::parse("PUT /a/{id=7}?b=c\n  as T\n", &document).unwrap();
    let lines = [
        r#"curl -X PUT "$CHARTER_SERVER/a/7?b=c""#,
        r#"-H "Authorization: Bearer $T""#,
        "-H 'Content-Type: application/json'",
        r#"-d '{"name":"Jo'\''s"}'"#,
    ];
    assert_eq!(examples[0].route, "PUT /a/{id}");
    assert_eq!(examples[0].command, lines.join(" \\\n  "));
    assert!(api_examples::parse("GET /a\n  sav A /id\n", &document).unwrap_err().contains("sav A /id"));
}

#[test]
fn code_is_highlighted_by_its_language() {
    let marked =
        |language, code| highlight::html(language, code).replace("span class=", "").replace("span", "");
    assert_eq!(marked("yaml", "on: a:b # <é>"), r#"<"name">on</>: a:b <"comment"># &lt;é&gt;</>"#);
    assert_eq!(
        marked("sh", "curl a#b $X 'c #'"),
        r#"<"keyword">curl</> a#b <"name">$X</> <"string">'c #'</>"#
    );
    assert_eq!(marked("python", r"'a\'' 12 it's"), r#"<"string">'a\''</> <"number">12</> it's"#);
    assert_eq!(marked("text", "if <a>"), "if &lt;a&gt;");
}
