//! An application's file and its containers on the command line, with the application's own token.

use crate::support::Server;

const FILE: &str = "namespace: docs
revision: 1
permissions: [{key: docs.doc.read, object_types: [doc]}, {key: docs.team.use, object_types: [team]}]
object_types:
  - {name: doc, read: docs.doc.read, create: docs.doc.read, manage: docs.doc.read}
  - {name: team, container: true, read: docs.team.use, create: docs.team.use, manage: docs.team.use}
roles: [{slug: member, permissions: [docs.doc.read]}]
";

#[test]
fn application_tries_applies_and_exports_its_file_and_its_rows_are_checked_by_their_parent() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let first = ada.file("first.yaml", &format!("\u{feff}{}", FILE.replace('\n', "\r\n")));
    let second = FILE.replace("revision: 1", "revision: 2").replace("[docs.doc.read]", "[docs.*]");
    let second = ada.file("second.yaml", &second);
    let created =
        ada.run(&format!("application create docs --folder docs --catalog {first} -o json")).done().json();
    let token = [("CHARTER_TOKEN", created["secret"].as_str().unwrap())];
    let catalog = |args: &str| ada.run_in(&token, &format!("application catalog {args}")).done();

    let planned = "Would change the role member +docs.* -docs.doc.read\nWould change the revision to 2\n";
    assert_eq!(catalog(&format!("apply {second} --dry-run")).stdout, planned);
    assert!(
        catalog(&format!("apply {second}"))
            .stdout
            .ends_with(&format!("revision 2.\n{}", planned.replace("Would change", "Changed")))
    );
    assert!(catalog(&format!("apply {first}")).stderr.contains("already at revision 2"));
    let exported = ada.file("exported.yaml", &catalog("export docs").stdout);
    assert_eq!(catalog(&format!("apply {exported} --dry-run")).stdout, "Nothing would change.\n");

    ada.run("object create team:7 --in docs").done();
    for verb in ["check", "why"] {
        let answer = ada.run(&format!("{verb} me docs.doc.read doc:1 --parent team:7")).done();
        assert!((answer.stdout + &answer.stderr).contains("not registered"));
        let answer = ada.run(&format!("{verb} me docs.doc.read doc:1 --parent team:7 --private")).done();
        assert!((answer.stdout + &answer.stderr).contains("as a private row it inherits nothing"));
    }
    let filter = "filter me docs.doc.read doc --within team:7";
    assert!(ada.run(filter).done().stdout.contains("team:7"));
    assert!(ada.run(&format!("{filter} -o json")).stderr.contains("--containers"));
    assert_eq!(
        ada.run(&format!("{filter} -o json --containers")).done().json()["container_parents"]["team"][0],
        "7"
    );
}
