//! Runs the README, the tutorial and the guides as printed. A new guide with `console` blocks joins by itself.

use crate::transcripts::Terminal;
use std::{fs, path::Path};

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
pub(crate) const TUTORIAL: &str = "concepts/tutorial.md";
pub(crate) const FIRST_APP: &str = "integrate/first-app.md";

/// The pages with commands that the tests of this file leave out.
const LEFT_OUT: [&str; 19] = [
    // This page needs a database, which `manual_first_app.rs` creates.
    "integrate/sync.md",
    // These pages start a temporary server of their own. `manual_first_app.rs` and the Python SDK's tests run them.
    FIRST_APP,
    "integrate/mirroring.md",
    "integrate/lists-in-sql.md",
    "integrate/example-app.md",
    // These pages need further programs, and the suites of their features run them.
    "kubernetes.md",
    "kubernetes/direct.md",
    "acl/acl-windows.md",
    "acl/acl-nodes.md",
    "modules/writing-modules.md",
    "modules/agents.md",
    "modules/minetest.md",
    "deploys/deploys.md",
    // The commands of these pages need a gateway, a mail server or a provider, or show a broken installation.
    "integrate/gateways.md",
    "administer/accounts.md",
    "administer/sign-in.md",
    "operate/lost-events.md",
    "operate/clocks.md",
    // The tutorial comes first, whatever its place in the list.
    TUTORIAL,
];

/// Returns the guides that have commands, in the order of the manual's first page. `docs` is the manual's folder.
pub(crate) fn guides(docs: &Path) -> Vec<String> {
    let read_page = |name: &str| fs::read_to_string(docs.join(name)).unwrap();
    let contents = read_page("README.md");
    let links =
        contents.lines().filter_map(|line| line.strip_prefix("- [")?.split_once("](")?.1.strip_suffix(')'));
    let guides = links.filter(|name| !name.starts_with("reference/") && !name.starts_with("../"));
    let with_commands = guides.filter(|name| read_page(name).contains("```console\n"));
    with_commands.filter(|name| !LEFT_OUT.contains(name)).map(str::to_owned).collect()
}

pub(crate) fn after_setup() -> Terminal {
    let terminal = Terminal::new();
    let setup = "echo 'correct horse battery staple' | charter setup --username ada --password-stdin";
    terminal.run(setup, terminal.folder());
    terminal
}

pub(crate) fn read_page(name: &str) -> String {
    fs::read_to_string(Path::new(DOCS).join(name)).unwrap()
}

/// Runs a page in a terminal that was prepared for it.
pub(crate) fn run_page_in(terminal: &Terminal, name: &str) -> String {
    if read_page(name).lines().any(|line| line.starts_with("$ ") && line.contains("curl ")) {
        charter_test_services::Tool::CURL.require().unwrap();
    }
    save_files(&read_page(name), terminal.folder());
    let printed = terminal.check(&Path::new(DOCS).join(name), terminal.folder());
    assert!(printed.contains("\n$ ") && !printed.contains("[exit "), "{printed}");
    printed
}

/// Saves each YAML, TOML, shell or SQL block whose first line is a comment with the name of a file.
pub(crate) fn save_files(page: &str, folder: &Path) {
    let blocks = page.split("```");
    let openings = ["yaml\n# ", "toml\n# ", "sh\n# ", "sql\n-- "];
    let files = blocks.filter_map(|block| openings.iter().find_map(|opening| block.strip_prefix(opening)));
    for block in files {
        let (name, text) = block.split_once('\n').unwrap();
        fs::write(folder.join(name), text).unwrap();
    }
}

/// What a page must have printed, so that rewritten output can't hide a lost point.
const POINTS: [(&str, &str); 16] = [
    ("concepts/guards.md", "(not_held)"),
    ("concepts/log.md", "As of version "),
    ("integrate/connect.md", "\n\"allowed\":true\n"),
    ("integrate/integrations.md", "\ndocs:alice, through docs\n"),
    ("integrate/plain-service.md", "\n\"complete\":true\n"),
    ("integrate/queries.md", "\"results\":"),
    ("integrate/testing.md", "\nexit code 1\n"),
    ("administer/all-people.md", "\nyes"),
    ("administer/access-requests.md", "approved"),
    ("administer/ceilings.md", "denied: a ceiling caps"),
    ("administer/homes.md", "only on that folder and below it"),
    ("administer/signing-out.md", "All sessions of noor ended"),
    ("administer/importing.md", "\nusers: 2 created.\n"),
    ("administer/directory-exports.md", "members: lena.lind"),
    ("audit/investigating.md", "\nThe event given is at offset "),
    ("audit/access-reviews.md", "The evidence is complete"),
];

fn require_point(name: &str, printed: &str) {
    assert!(!printed.contains("[exit "), "{name}:\n{printed}");
    for (_, point) in POINTS.iter().filter(|(page, _)| *page == name) {
        assert!(printed.contains(point), "{name} does not print {point:?}:\n{printed}");
    }
}

#[test]
#[ignore = "needs curl: make test"]
fn guides_work_as_printed_in_reading_order_on_one_installation() {
    charter_test_services::Tool::CURL.require().unwrap();
    let terminal = Terminal::new();
    let root = Path::new(ROOT);
    let readme = terminal.check(&root.join("README.md"), root);
    assert!(readme.contains("\n\"allowed\":true\n") && !readme.contains("[exit "), "{readme}");
    // The README opens with a preview of a change to what the quickstart has created.
    let (_, opening) = readme.split_once("```text\n$ ").unwrap();
    let (command, preview) = opening.split_once("```").unwrap().0.split_once('\n').unwrap();
    assert_eq!(terminal.run(command, root), preview);
    require_point(TUTORIAL, &terminal.check(&Path::new(DOCS).join(TUTORIAL), root));

    let guides = guides(Path::new(DOCS));
    assert!(POINTS.iter().all(|(page, _)| guides.iter().any(|name| name == page)), "{guides:?}");
    for name in guides {
        if name == "integrate/integrations.md" {
            save_files(&read_page(FIRST_APP), terminal.folder());
        }
        require_point(&name, &run_page_in(&terminal, &name));
    }
}

/// The output differs from the manual here, because the log has other events.
#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn no_guide_needs_an_earlier_guide_but_the_tutorial() {
    let terminal = after_setup();
    require_point(TUTORIAL, &terminal.replay(&read_page(TUTORIAL), Path::new(ROOT)));
    let mut guides = guides(Path::new(DOCS));
    guides.reverse();
    // `charter init` overwrites no file, and other guides save a `docs.yaml`.
    guides.sort_by_key(|name| name != "integrate/connect.md");
    // This guide ends a session that other guides use.
    guides.sort_by_key(|name| name == "administer/signing-out.md");
    for name in guides {
        if name == "integrate/integrations.md" {
            save_files(&read_page(FIRST_APP), terminal.folder());
        }
        save_files(&read_page(&name), terminal.folder());
        require_point(&name, &terminal.replay(&read_page(&name), terminal.folder()));
    }
}
