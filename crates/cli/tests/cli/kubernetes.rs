//! Runs `docs/kubernetes.md`, and then `docs/kubernetes/direct.md`, as printed, on a fresh cluster.

use crate::transcripts::Terminal;
use charter_test_services::{Kubernetes, path_with_tools, require_program, signal};
use std::{fs, path::Path};

/// Ends the connector that the page starts in the background.
struct Connector<'a>(&'a Path);

impl Drop for Connector<'_> {
    fn drop(&mut self) {
        if let Ok(pid) = fs::read_to_string(self.0.join("connector.pid")) {
            // It may have ended by itself, which the page then shows.
            drop(signal(pid.trim().parse().unwrap(), "TERM"));
        }
    }
}

fn first_file(page: &Path) -> String {
    fs::read_to_string(page).unwrap().split("```").nth(1).unwrap().trim_start_matches("yaml").to_owned()
}

#[test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
fn installation_works_as_printed() {
    require_program("charter-kubernetes").unwrap();
    let cluster = Kubernetes::start().unwrap();
    let page = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/kubernetes.md"));
    let folder = cluster.folder();
    fs::write(folder.join("prod.yaml"), first_file(page)).unwrap();
    let mut terminal = Terminal::new();
    terminal.path = path_with_tools();
    terminal.variables =
        vec![("KUBECONFIG", cluster.kubeconfig("admin")), ("KUBECACHEDIR", folder.join("cache"))];
    terminal
        .run("echo 'correct horse battery staple' | charter setup --username ada --password-stdin", folder);
    let _connector = Connector(folder);
    let printed = terminal.check(page, folder);
    assert!(!printed.contains("[exit "), "{printed}");
    assert_eq!(terminal.run("charter-kubernetes register", folder), "");

    let page = page.with_file_name("kubernetes/direct.md");
    fs::write(folder.join("direct.yaml"), first_file(&page)).unwrap();
    let printed = terminal.check(&page, folder);
    assert!(!printed.contains("[exit "), "{printed}");
}
