//! Runs the README and the guides of the previous release with this build. Only what a program would read is judged:
//! exit codes and the members of JSON.

use crate::{
    manual::{FIRST_APP, TUTORIAL, guides, save_files},
    transcripts::{Example, Terminal, examples_in},
};
use charter_test_services::{Tool, UpgradeStep, files_of_previous_release};
use std::{collections::BTreeSet, fs, path::Path};

/// Returns the lines that tell an exit code, whether the terminal or the guide itself prints them.
fn exit_codes(output: &str) -> Vec<&str> {
    output.lines().filter(|line| line.starts_with("[exit ") || line.starts_with("exit code ")).collect()
}

fn members(output: &str) -> BTreeSet<&str> {
    let before_colons = output.match_indices("\":").filter_map(|(end, _)| output.get(..end));
    before_colons.filter_map(|text| text.rsplit('"').next()).collect()
}

/// Returns how the output differs from the guide in a way that no upgrade step names.
fn fault_of(example: &Example, output: &str, steps: &[UpgradeStep]) -> Option<String> {
    let command = &example.command;
    if exit_codes(&example.output) != exit_codes(output) {
        let is_named = steps.iter().any(|step| step.changes(command));
        return (!is_named).then(|| format!("`{command}` ends with another exit code:\n{output}"));
    }
    let printed = members(output);
    let is_lacking =
        |member: &&str| !printed.contains(member) && !steps.iter().any(|step| step.changes(member));
    let lacking = members(&example.output).into_iter().find(is_lacking)?;
    Some(format!("`{command}` no longer prints the member `{lacking}`:\n{output}"))
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn examples_of_the_previous_release_work_or_have_an_upgrade_step() {
    Tool::CURL.require().unwrap();
    let release = files_of_previous_release(&["README.md", "docs", "examples"]).unwrap();
    let docs = release.path().join("docs");
    let read_page = |name: &str| fs::read_to_string(docs.join(name)).unwrap();
    let steps = UpgradeStep::read_all().unwrap();
    let terminal = Terminal::new();
    let mut faults = Vec::new();
    let mut run_page = |name: &str, folder: &Path| {
        let examples = examples_in(&read_page(name));
        assert!(!examples.is_empty(), "{name} has no commands");
        for example in examples {
            let fault = fault_of(&example, &terminal.run(&example.command, folder), &steps);
            faults.extend(fault.map(|fault| format!("{name}: {fault}")));
        }
    };

    run_page("../README.md", release.path());
    run_page(TUTORIAL, release.path());
    for name in guides(&docs) {
        if name == "integrate/integrations.md" {
            save_files(&read_page(FIRST_APP), terminal.folder());
        }
        save_files(&read_page(&name), terminal.folder());
        run_page(&name, terminal.folder());
    }

    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn other_exit_code_and_lacking_member_are_faults() {
    let example = Example { command: "ask".into(), output: "{\"allowed\":true,\"why\":1}\n".into() };
    let steps = UpgradeStep::parse_all("\n## Next\n### A break\n`why` is gone. **What to do:** Ask again.");

    assert_eq!(fault_of(&example, "{\"why\":2,\"more\":3,\"allowed\":false}", &[]), None);
    assert_eq!(fault_of(&example, "{\"allowed\":true}", &steps), None);
    assert!(fault_of(&example, "{\"allowed\":true}", &[]).unwrap().contains("the member `why`"));
    assert!(
        fault_of(&example, &format!("{}[exit 2]", example.output), &steps).unwrap().contains("exit code")
    );
}
