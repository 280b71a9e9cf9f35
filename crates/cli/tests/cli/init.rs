//! `charter init`, from an installation with nothing but an administrator to the first answered check.

use crate::{dev_server::Running, manual::after_setup};
use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    os::unix::fs::PermissionsExt,
    process::Stdio,
};

#[test]
#[ignore = "needs curl: make test"]
fn printed_example_sends_the_check_that_init_waits_for() {
    charter_test_services::Tool::CURL.require().unwrap();
    let terminal = after_setup();
    let folder = terminal.folder();
    // The second application has the same type and the same object as the first.
    for (name, users, asked_about) in [("docs", "own", "alice"), ("wiki", "people", "ada")] {
        let mut init =
            terminal.shell(&format!("exec charter init {name} --type document --users {users}"), folder);
        let mut init = Running(init.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap());
        let mut lines = BufReader::new(init.0.stdout.take().unwrap()).lines().map(Result::unwrap);
        let printed: Vec<_> = lines.by_ref().take_while(|line| !line.starts_with("Listening")).collect();
        let printed = printed.join("\n");
        let (_, example) = printed.split_once("run the example:").expect(&printed);

        terminal.run(&example.replace(".read", ".raed"), folder);
        let refusal = lines.next().unwrap();
        assert!(refusal.contains("was refused") && refusal.contains(".raed"), "{refusal}");
        assert!(terminal.run(example, folder).contains(r#""allowed":true"#));
        assert_eq!(lines.next().unwrap(), "Your application asked its first question.");
        let answer = lines.next().unwrap();
        assert!(answer.contains(asked_about) && answer.contains("? Yes, "), "{answer}");
        assert!(init.0.wait().unwrap().success());
    }
}

#[test]
fn share_that_the_application_would_not_honour_warns_with_a_command_that_cures_it() {
    let terminal = after_setup();
    let run = |line: &str| terminal.run(line, terminal.folder());
    run("charter init docs --type doc --no-wait");

    let warned = run("charter grant allow ada --role docs.viewer --on folder:docs");
    let (_, cure) = warned.split_once("to change that, run `").expect(&warned);
    run(cure.split('`').next().unwrap());

    assert!(warned.contains("the application `docs` does not serve `ada`"), "{warned}");
    let cured = run("charter grant allow ada --role docs.editor --on folder:docs");
    assert!(!cured.contains("does not serve") && !cured.contains("[exit"), "{cured}");
}

#[test]
fn second_run_resumes_and_no_file_is_overwritten() {
    let terminal = after_setup();
    let run = |line: &str| terminal.run(line, terminal.folder());
    let token_file = terminal.folder().join("docs.token");
    run("charter init Docs --type document --no-wait");
    let token = fs::read(&token_file).unwrap();
    assert_eq!(fs::metadata(&token_file).unwrap().permissions().mode() & 0o777, 0o600);

    assert!(run("charter grant allow ada --role viewer --on folder:docs").contains("like `docs.viewer`"));
    assert!(run("charter request ask folder:docs --role editor").contains("did you mean `docs.editor`?"));
    assert!(!run("charter role rm docs.viewer --yes").contains("[exit"));
    assert!(run("charter init Docs --no-wait").contains("document:welcome"));
    assert!(
        run("charter init docs --type page --no-wait").contains("`docs.yaml` exists, and is not overwritten")
    );
    assert_eq!(fs::read(&token_file).unwrap(), token);
    File::create(terminal.folder().join("shop.token")).unwrap();
    assert!(run("charter init shop --type order --no-wait").contains("`shop.token` exists"));
    assert_eq!(run("charter application ls -o name"), "docs\n");
}
