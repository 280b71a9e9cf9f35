//! `charter application catalog types`.

use crate::support::{Home, Server};
use std::process::Command;

const CATALOG: &str = "namespace: docs
permissions:
  - {key: docs.doc.read, object_types: [doc]}
  - {key: docs.doc.create, object_types: [folder]}
  - {key: docs.doc.manage, object_types: [doc]}
  - {key: docs.2fa.reset-all}
object_types:
  - {name: doc, read: docs.doc.read, create: docs.doc.create, manage: docs.doc.manage}
";

fn types(language: &str) -> String {
    Home::new().run_with(&["application", "catalog", "types", language, "-"], CATALOG).done().stdout
}

#[test]
fn each_language_gets_the_keys_and_the_types() {
    assert!(
        types("python").ends_with(
            "    \"docs.doc.read\",\n]\n\nObjectType = Literal[\n    \"doc\",\n    \"folder\",\n]\n"
        )
    );
    assert!(
        types("typescript")
            .contains("export type Permission =\n  | \"docs.2fa.reset-all\"\n  | \"docs.doc.create\"\n")
    );
    let go = types("go");
    assert!(go.contains("\npackage permissions\n") && go.contains("\tTypeFolder = \"folder\"\n"), "{go}");
    assert!(
        go.contains("\tKey2faResetAll = \"docs.2fa.reset-all\"\n\tDocCreate      = \"docs.doc.create\"\n"),
        "{go}"
    );
}

#[test]
fn mistyped_key_does_not_compile_in_rust() {
    let home = Home::new();
    let compiles = |variant: &str| {
        let usage = format!("pub fn key() -> &'static str {{ Permission::{variant}.as_ref() }}");
        let file = home.file("keys.rs", &(types("rust") + &usage));
        let mut rustc = Command::new("rustc");
        rustc.args([
            "--edition=2024",
            "--crate-type=lib",
            "--emit=metadata",
            "--deny=warnings",
            &file,
            "--out-dir",
        ]);
        rustc.arg(home.folder.path()).output().unwrap().status.success()
    };
    assert!(compiles("DocRead"));
    assert!(!compiles("DocRaed"));
}

#[test]
fn server_gives_what_the_last_file_gives() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let earlier = CATALOG.replace("permissions:\n", "permissions:\n  - {key: docs.doc.print}\n");
    for catalog in [&earlier, CATALOG] {
        ada.run_with(&["application", "catalog", "apply", "-"], catalog).done();
    }
    ada.run("application catalog types python --namespace docs").is(0, &types("python"), "");
    assert_ne!(ada.run("application catalog types python --namespace dcos").code, 0);
}

#[test]
fn catalog_that_gives_no_valid_source_is_refused() {
    let run = |language: &str, permissions: &str| {
        let catalog = format!("namespace: x\npermissions: [{permissions}]\n");
        Home::new().run_with(&["application", "catalog", "types", language, "-"], &catalog)
    };
    for language in ["go", "rust"] {
        run(language, "{key: x.a.b-c}, {key: x.a.b_c}").fails(2, "would both be named `ABC`");
    }
    run("go", "{key: x.type.folder}").fails(2, "would both be named `TypeFolder`");
    run("python", "").fails(2, "has no permissions");
    run("python", "{key: y.a.b}").fails(2, "`y.a.b` is outside the namespace");
    Home::new().run("application catalog types go x.yaml --package func").fails(2, "no keyword of Go");
}
