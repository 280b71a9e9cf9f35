//! Runs the `console` blocks of a Markdown file against a real server, and compares their output. `BLESS=1` writes the
//! actual output into the file instead: read the difference before you commit it.

use crate::support::{Home, Server, finish, masked};
use std::{fs, path::Path, process::Command};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/transcripts");

/// A line of a transcript: plain text, a command with its continued lines, or expected output.
enum Line<'a> {
    Text(&'a str),
    Command(String),
    Output(&'a str),
}

/// Whether a command goes on in the next line: after a backslash, or inside the body of a request.
fn is_continued(command: &str) -> bool {
    command.ends_with('\\') || command.rsplit_once("--json '").is_some_and(|(_, body)| !body.contains('\''))
}

fn lines(text: &str) -> Vec<Line<'_>> {
    let mut inside = false;
    let mut found = Vec::new();
    for line in text.lines() {
        if let Some(Line::Command(command)) = found.last_mut()
            && is_continued(command)
        {
            command.push('\n');
            command.push_str(line);
            continue;
        }
        match (inside, line) {
            (false, "```console") | (true, "```") => {
                inside = !inside;
                found.push(Line::Text(line));
            }
            (true, line) => found
                .push(line.strip_prefix("$ ").map(str::to_owned).map_or(Line::Output(line), Line::Command)),
            (false, line) => found.push(Line::Text(line)),
        }
    }
    found
}

/// A command of a transcript, with the output that the transcript shows for it.
pub(crate) struct Example {
    pub(crate) command: String,
    pub(crate) output: String,
}

pub(crate) fn examples_in(text: &str) -> Vec<Example> {
    let mut examples: Vec<Example> = Vec::new();
    for line in lines(text) {
        match (line, examples.last_mut()) {
            (Line::Command(command), _) => examples.push(Example { command, output: String::new() }),
            (Line::Output(line), Some(example)) => example.output += &format!("{line}\n"),
            (Line::Output(_) | Line::Text(_), _) => {}
        }
    }
    examples
}

fn with_single_spaces(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A shell beside a new server.
pub(crate) struct Terminal {
    server: Server,
    home: Home,
    /// What stands for the default address of a node of actors.
    node_address: String,
    /// Where programs are found, after those of this build.
    pub(crate) path: std::ffi::OsString,
    pub(crate) variables: Vec<(&'static str, std::path::PathBuf)>,
}

impl Terminal {
    pub(crate) fn new() -> Self {
        Self::in_home(Home::new(), &[])
    }

    fn in_home(mut home: Home, settings: &[(&str, &str)]) -> Self {
        let settings = [settings, &[("CHARTER_AGENT_LISTEN", "127.0.0.1:0")]].concat();
        let server = Server::start_with(&home.path("data"), &settings);
        home.server = Some(server.url.clone());
        let node_address = format!("127.0.0.1:{}", charter_test_services::free_port().unwrap());
        Self { server, home, node_address, path: std::env::var_os("PATH").unwrap(), variables: Vec::new() }
    }

    /// Returns a folder that is deleted with the terminal.
    pub(crate) fn folder(&self) -> &Path {
        self.home.folder.path()
    }

    /// Returns a shell that runs one line.
    pub(crate) fn shell(&self, line: &str, folder: &Path) -> Command {
        let program = Path::new(env!("CARGO_BIN_EXE_charter"));
        let path = format!("{}:{}", program.parent().unwrap().display(), self.path.display());
        let agents = self.server.banner.lines().find_map(|line| line.trim().strip_prefix("agents:")).unwrap();
        let line = line.replace("127.0.0.1:7402", agents.trim()).replace("127.0.0.1:8080", "127.0.0.1:0");
        let line = line.replace("127.0.0.1:7500", &self.node_address);
        let line = line.replace("http://127.0.0.1:7400", &self.server.url);
        let mut shell = Command::new("bash");
        for (name, value) in self.home.command().get_envs() {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }
        shell
            .args(["-c", &format!("exec 2>&1\n{line}")])
            .env("PATH", path)
            .envs(self.variables.clone())
            .env("CHARTER_SETUP_CODE", self.server.code.as_deref().unwrap())
            .current_dir(folder);
        shell
    }

    /// Runs one line, and returns both outputs together as a terminal shows them, then the exit code unless it is 0.
    pub(crate) fn run(&self, line: &str, folder: &Path) -> String {
        let mut ran = finish(&mut self.shell(line, folder), "");
        // The responses that curl prints don't end their line.
        if !ran.stdout.is_empty() && !ran.stdout.ends_with('\n') {
            ran.stdout.push('\n');
        }
        let exit = if ran.code == 0 { String::new() } else { format!("[exit {}]\n", ran.code) };
        masked(&ran.stdout.replace(&self.server.url, "http://127.0.0.1:7400")) + &exit
    }

    /// Runs the commands of a text in a folder, and returns the text with the actual output.
    pub(crate) fn replay(&self, text: &str, folder: &Path) -> String {
        let with_output = |line| match line {
            Line::Text(text) => format!("{text}\n"),
            Line::Output(_) => String::new(),
            Line::Command(command) => format!("$ {command}\n{}", self.run(&command, folder)),
        };
        lines(text).into_iter().map(with_output).collect()
    }

    /// Like [`Self::replay`] for a file, whose output must be as the file has it.
    pub(crate) fn check(&self, file: &Path, folder: &Path) -> String {
        let expected = fs::read_to_string(file).unwrap();
        let actual = self.replay(&expected, folder);
        if std::env::var_os("BLESS").is_some() {
            fs::write(file, &actual).unwrap();
            return actual;
        }
        for (number, (expected, got)) in (1..).zip(expected.lines().zip(actual.lines())) {
            // The width of columns with times or ids differs from run to run.
            assert_eq!(with_single_spaces(expected), with_single_spaces(got), "{}:{number}", file.display());
        }
        assert_eq!(expected.lines().count(), actual.lines().count());
        actual
    }
}

/// Runs a transcript in the installation that `company.sh` sets up.
fn in_company(name: &str) {
    let terminal = Terminal::new();
    let folder = terminal.home.folder.path();
    let output = terminal.run(&format!("bash '{FOLDER}/company.sh'"), folder);
    assert!(!output.contains("[exit "), "{output}");
    terminal.check(&Path::new(FOLDER).join(name), folder);
}

#[test]
fn owners_share_without_an_administrator() {
    in_company("sharing.md");
}

#[test]
fn nothing_widens_silently() {
    in_company("warnings.md");
}

#[test]
fn names_are_found_as_people_type_them() {
    in_company("names.md");
}

#[test]
fn files_are_read_as_people_save_them() {
    in_company("spreadsheets.md");
}

#[test]
fn every_yaml_file_is_read_by_the_same_rules() {
    in_company("yaml_files.md");
}

#[test]
fn readers_name_what_is_wrong_with_a_file() {
    in_company("readers.md");
}

#[test]
fn exports_of_directories_are_imported_as_they_come() {
    let mut terminal = Terminal::new();
    terminal
        .variables
        .push(("SAMPLES", Path::new(env!("CARGO_MANIFEST_DIR")).join("../data/people-lists/samples")));
    let folder = terminal.folder();
    terminal
        .run("echo 'correct horse battery staple' | charter setup --username ada --password-stdin", folder);
    terminal.check(&Path::new(FOLDER).join("directories.md"), folder);
}

#[test]
fn imports_tell_users_and_groups_apart_by_their_ids() {
    let terminal = Terminal::new();
    let folder = terminal.folder();
    terminal
        .run("echo 'correct horse battery staple' | charter setup --username ada --password-stdin", folder);
    terminal.check(&Path::new(FOLDER).join("who_is_who.md"), folder);
}

#[test]
fn import_does_not_guess_whether_its_file_is_complete() {
    let terminal = Terminal::new();
    let folder = terminal.folder();
    terminal
        .run("echo 'correct horse battery staple' | charter setup --username ada --password-stdin", folder);
    terminal.check(&Path::new(FOLDER).join("import_sources.md"), folder);
}

#[test]
fn what_is_exported_is_imported_unchanged_into_another_installation() {
    let [first, second] = [Terminal::new(), Terminal::new()];
    let export = "charter export users; charter export groups";
    let setup = "echo 'correct horse battery staple' | charter -q setup --username ada --password-stdin
        charter -q object folder create eu; charter -q object folder make-home eu";
    let fill = r#"set -e
        charter user create jo --name $'Jo\xc2\xa0 Do\xc2\xade' --email +jo@example.net --external-id "X'4a'" \
            --login-name 'jo_example.net#EXT#@example.org'
        charter user create 007 --name '=1+1;"a", b' --kind service --external-id=-7
        charter user create user --name status; charter user suspend user
        charter group create eu/on-call --name '@night  shift'; charter group add eu/on-call jo user
        charter group create group --name 12; charter group add group 007; charter group create empty
        for kind in users groups; do charter export $kind >$kind.csv; charter export $kind -o json >$kind.json; done"#;
    first.run(setup, first.folder());
    let filled = first.run(fill, first.folder());
    assert!(!filled.contains("[exit "), "{filled}");
    second.run(setup, first.folder());
    second.run("charter import users users.csv; charter import groups groups.csv", first.folder());
    assert_eq!(second.run(export, first.folder()), first.run(export, first.folder()));
    let again = "for file in {users,groups}.{csv,json}; do charter import ${file%.*} $file >rows; done";
    let unchanged = "users: 4 unchanged.\n".repeat(2) + &"groups: 3 unchanged.\n".repeat(2);
    assert_eq!(second.run(again, first.folder()), unchanged);
}

#[test]
fn messages_leave_nothing_out() {
    in_company("messages.md");
}

#[test]
fn containers_work_wherever_folders_do() {
    in_company("containers.md");
}

#[test]
fn ci_tests_the_catalog_that_an_application_ships() {
    in_company("shipping.md");
}

#[test]
fn help_desk_keeps_nothing_of_an_account() {
    in_company("help_desk.md");
}

#[test]
fn eligibility_is_shown_as_access() {
    in_company("eligibilities.md");
}

#[test]
fn revocation_says_whether_the_cluster_has_confirmed() {
    in_company("clusters.md");
}

#[test]
fn one_word_serves_for_each_thing_and_mistakes_get_suggestions() {
    in_company("one_word.md");
}

#[test]
fn only_a_yes_exits_with_0() {
    in_company("exit_codes.md");
}

/// Runs a transcript on a new installation, and returns it.
fn on_new_installation(file: &Path) -> String {
    let terminal = crate::manual::after_setup();
    terminal.check(file, terminal.folder())
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn access_is_kept_in_files() {
    on_new_installation(&Path::new(FOLDER).join("acl.md"));
    let page = crate::manual::read_page("reference/acl-language.md");
    assert!(page.contains(include_str!("../../../extensions/acl-charter/src/default_mapping.yaml")));
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn nodes_apply_files_of_access() {
    let page =
        on_new_installation(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/acl/acl-nodes.md"));
    assert!(!page.contains("[exit "), "{page}");
    on_new_installation(&Path::new(FOLDER).join("acl_nodes.md"));
}

#[test]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
fn walkthroughs_work_as_printed() {
    charter_test_services::Tool::MINETEST.require().unwrap();
    let root = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    // Only the runtimes that `make minetest` builds.
    let runtimes = tempfile::tempdir().unwrap();
    for name in ["charter-runtime-acl", "charter-runtime-minetest"] {
        let built = Path::new(env!("CARGO_BIN_EXE_charter")).with_file_name(name);
        std::os::unix::fs::symlink(built, runtimes.path().join(name)).unwrap();
    }
    let printed = ["docs/modules/minetest.md", "docs/modules/agents.md", "docs/modules/writing-modules.md"]
        .map(|page| {
            let mut terminal = Terminal::new();
            terminal.variables.push(("CHARTER_AGENT_RUNTIMES", runtimes.path().to_owned()));
            let folder = terminal.home.folder.path();
            terminal.run(
                "echo 'correct horse battery staple' | charter setup --username ada --password-stdin",
                folder,
            );
            terminal.check(&root.join(page), folder)
        })
        .concat();
    assert!(!printed.contains("[exit "), "{printed}");
    assert!(printed.contains(include_str!("../../../extensions/module-sdk/example/notes.rs")));
}

#[test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
fn actor_is_deployed_hardened_and_rolled_back_as_printed() {
    charter_test_services::Tool::CURL.require().unwrap();
    charter_test_services::require_program("charter-actors").unwrap();
    let root = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    let home = Home::new();
    std::os::unix::fs::symlink(root.join("crates"), home.path("crates")).unwrap();
    let bucket = home.path("target/bucket").display().to_string();
    let terminal = Terminal::in_home(home, &[("CHARTER_BUCKET", &bucket)]);
    let folder = terminal.home.folder.path();
    terminal
        .run("echo 'correct horse battery staple' | charter setup --username ada --password-stdin", folder);
    let printed = terminal.check(&root.join("docs/deploys/deploys.md"), folder);
    assert!(printed.contains("the count is 2") && !printed.contains("[exit "), "{printed}");
}
