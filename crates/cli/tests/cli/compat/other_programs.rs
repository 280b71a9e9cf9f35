//! The verbs, flags and variables of the programs beside `charter`, as their `--help` shows them. The keys of the
//! runtime's `apps.toml` are the flags of `charter-actors serve`.

use super::assert_compatible;
use crate::support::{Home, finish, program};
use charter_testkit::Surface;

/// Lines that are indented further continue the item above them.
const ITEM_INDENT_MAX: usize = 6;

/// A verb, an argument or a flag in a help text.
struct Item<'a> {
    /// The heading above it, such as `Commands:`.
    section: &'a str,
    /// What stands before its description, such as `-n, --namespace <NAME>`.
    head: &'a str,
    /// All its words, on one line.
    text: String,
}

impl Item<'_> {
    /// Returns the values of a note such as `[possible values: a, b]`.
    fn note(&self, label: &str) -> Vec<&str> {
        let rest = self.text.split_once(&format!("[{label}: ")).map(|(_, rest)| rest);
        let values = rest.and_then(|rest| rest.split(']').next());
        values.into_iter().flat_map(|values| values.split(", ")).collect()
    }

    fn aliases(&self) -> Vec<&str> {
        [self.note("alias"), self.note("aliases")].concat()
    }
}

fn items(help: &str) -> Vec<Item<'_>> {
    let mut items: Vec<Item<'_>> = Vec::new();
    let mut section = "";
    for line in help.lines().filter(|line| !line.trim().is_empty()) {
        let indent = line.len() - line.trim_start().len();
        if indent == 0 {
            section = line;
        } else if indent <= ITEM_INDENT_MAX {
            let head = line.trim().split("  ").next().unwrap();
            items.push(Item { section, head, text: line.trim().to_owned() });
        } else if let Some(item) = items.last_mut() {
            item.text = format!("{} {}", item.text, line.trim());
        }
    }
    items
}

/// Describes one help text, and returns the verbs that it lists.
fn describe(surface: &mut Surface, path: &str, help: &str) -> Vec<String> {
    surface.offer(path);
    let usage = help.lines().find(|line| line.starts_with("Usage:")).unwrap();
    usage.split(' ').filter(|word| word.starts_with("--")).for_each(|flag| surface.demand(path, flag));
    let mut verbs = Vec::new();
    let mut arguments = 0;
    for item in items(help) {
        match item.section {
            "Commands:" if item.head == "help" => {}
            "Commands:" => verbs.extend(item.aliases().into_iter().chain([item.head]).map(str::to_owned)),
            "Arguments:" => {
                arguments += 1;
                surface.offer(&format!("{path} argument {arguments}"));
                if item.head.starts_with('<') {
                    surface.demand(path, &format!("argument {arguments}"));
                }
            }
            _ => describe_flag(surface, path, &item),
        }
    }
    verbs
}

fn describe_flag(surface: &mut Surface, path: &str, item: &Item<'_>) {
    // An example is no flag, although it names some.
    if !item.head.starts_with('-') {
        return;
    }
    let names = item.head.split([',', ' ']).filter(|word| word.starts_with('-'));
    for name in names.chain(item.aliases()) {
        let flag = format!("{path} {name}");
        surface.offer_with(&flag, if item.head.contains('<') { "value" } else { "switch" });
        for variable in item.note("env") {
            surface.offer_with(&flag, &format!("variable {}", variable.trim_end_matches('=')));
        }
        // A default in several words is a description, which may be reworded.
        if let [value] = item.note("default")[..]
            && !value.contains(' ')
        {
            surface.offer_with(&flag, &format!("default {value}"));
        }
        item.note("possible values").iter().for_each(|word| surface.offer_with(&flag, &format!("= {word}")));
    }
}

/// Returns the help of a program and its arguments, which have to be valid.
fn help_of(path: &str) -> String {
    let home = Home::new();
    let mut words = path.split(' ');
    let mut command = home.command_of(&program(words.next().unwrap()));
    finish(command.env_clear().args(words).arg("--help"), "").done().stdout
}

/// Compares some programs, and all their verbs, with a list.
fn assert_programs_compatible(file: &str, programs: &[&str]) {
    let mut surface = Surface::default();
    let mut paths: Vec<String> = programs.iter().map(ToString::to_string).collect();
    while let Some(path) = paths.pop() {
        let verbs = describe(&mut surface, &path, &help_of(&path));
        paths.extend(verbs.iter().map(|verb| format!("{path} {verb}")));
    }
    assert_compatible(file, &surface, "scripts and units call it");
}

#[test]
#[ignore = "needs the programs of the agent and the modules: make test"]
fn verbs_and_flags_of_the_agent_exist() {
    assert_programs_compatible("program-agent.txt", &["charter-agent"]);
}

#[test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
fn verbs_and_flags_of_the_actor_node_exist() {
    assert_programs_compatible("program-actor-node.txt", &["charter-actors"]);
}

#[test]
#[ignore = "needs the connector: make test SUITE=kubernetes"]
fn verbs_and_flags_of_the_kubernetes_programs_exist() {
    assert_programs_compatible("programs-kubernetes.txt", &["charter-kubernetes", "kubectl-escalate"]);
}

#[test]
#[ignore = "needs the connector: make test SUITE=kubernetes"]
fn hidden_flag_of_the_kubernetes_plug_in_is_accepted() {
    let help = help_of("kubectl-escalate targets --operator-namespace kube-escalate");
    assert!(help.contains("Usage: kubectl escalate targets"), "{help}");
}

#[test]
fn help_is_resolved_to_its_verbs_and_flags() {
    let help = "\
Does things

Usage: tool [OPTIONS] --key <FILE> <NAME> [COMMAND]

Commands:
  run   Run it [aliases: go]
  help  Print this message

Arguments:
  <NAME>  Its name

Options:
      --key <FILE>     The key, which is not --secret [env:
                       TOOL_KEY=]
  -a, --all            Everything
      --mode <MODE>
          How

          [default: slow]
          [possible values: slow, fast]

Example:
  tool --gone
";
    let expected = "\
tool: !--key, !argument 1
tool --all: switch
tool --key: value, variable TOOL_KEY
tool --mode: = fast, = slow, default slow, value
tool -a: switch
tool argument 1
";
    let mut surface = Surface::default();
    assert_eq!(describe(&mut surface, "tool", help), ["go", "run"]);
    assert_eq!(surface.to_string(), expected);

    let mut later = Surface::default();
    describe(&mut later, "tool", &help.replace("-a, --all", "    --all"));
    assert_eq!(surface.broken_by(&later, "scripts call it"), ["`tool -a` is gone: scripts call it"]);
}
