//! Compares this checkout with the previous release, and plants breaks in that release's own files.

use super::*;

#[test]
#[ignore = "needs the history of the clone: make test"]
fn every_break_since_the_previous_release_has_an_upgrade_step() {
    let faults = check().unwrap();
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

/// A name that is replaced in one file.
struct Planted {
    file: &'static str,
    text: &'static str,
    replacement: &'static str,
    /// What an upgrade step has to name.
    names: &'static str,
    /// What a step about a similar break names.
    other_names: &'static str,
}

const PLANTED: [Planted; 8] = [
    Planted {
        file: "crates/server/openapi.json",
        text: "\"/api/v1/who-can\":",
        replacement: "\"/api/v1/who-may\":",
        names: "`POST /who-can`",
        other_names: "`GET /who-can`, `/api/v1`",
    },
    Planted {
        file: "crates/server/openapi.json",
        text: "\"has_password\"",
        replacement: "\"with_password\"",
        names: "`has_password` in `/api/v1`",
        other_names: "`has_password` in `GET /users`",
    },
    Planted {
        file: "docs/reference/commands.md",
        text: "`--token-file <FILE>`",
        replacement: "`--token-path <FILE>`",
        names: "`--token-file` of `charter`",
        other_names: "`--token-file` of `charter check`",
    },
    Planted {
        file: "docs/reference/commands.md",
        text: "## charter why\n",
        replacement: "## charter explain\n",
        names: "`charter why`",
        other_names: "`charter`",
    },
    Planted {
        file: "docs/reference/configuration.md",
        text: "| `session_idle` |",
        replacement: "| `idle_minutes` |",
        names: "`session_idle`",
        other_names: "`session`",
    },
    Planted {
        file: "docs/reference/configuration.md",
        text: "| `240` |",
        replacement: "| `30` |",
        names: "`session_idle`",
        other_names: "`240`",
    },
    Planted {
        file: "docs/reference/metrics.md",
        text: "`charter_servers`",
        replacement: "`charter_running_servers`",
        names: "`charter_servers`",
        other_names: "`charter_running_servers`",
    },
    Planted {
        file: "docs/reference/tables.md",
        text: "| `erase_at` |",
        replacement: "| `erased_at` |",
        names: "`users.erase_at`",
        other_names: "`erase_at`",
    },
];

fn with_replacement(tree: &Tree, path: &str, text: &str, replacement: &str) -> Tree {
    let mut changed = tree.clone();
    let file = changed.files.iter_mut().find(|file| file.path.ends_with(path)).unwrap();
    assert!(file.text.contains(text), "`{path}` lacks {text}");
    file.text = file.text.replace(text, replacement);
    changed
}

fn steps(change: &str, instructions: &str) -> Vec<UpgradeStep> {
    UpgradeStep::parse_all(&format!(
        "\n## Next\n\n#### A break\n\n{change}\n\n**What to do:** {instructions}"
    ))
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn planted_break_fails_until_an_upgrade_step_names_it() {
    let previous = previous_release().unwrap();
    for Planted { file, text, replacement, names, other_names } in PLANTED {
        let broken = with_replacement(&previous, file, text, replacement);
        let passes = |steps: &[UpgradeStep]| faults(&previous, &broken, steps).unwrap().is_empty();

        assert!(!passes(&steps(other_names, names)), "{text} passes with a step about something else");
        assert!(!passes(&steps(names, "")), "{text} passes without instructions");
        assert!(passes(&steps(names, "Use the new name.")), "{text} fails despite its step");
    }
}

#[test]
#[ignore = "needs the history of the clone: make test"]
fn no_upgrade_step_excuses_a_break_of_the_protocol_of_modules() {
    let previous = previous_release().unwrap();
    let broken = with_replacement(&previous, "module.proto", "message Task ", "message Job ");

    let faults = faults(&previous, &broken, &steps("`charter.module.v1.Task`, `Task`", "Rebuild.")).unwrap();

    assert!(faults.iter().any(|fault| fault.starts_with("`charter.module.v1.Task` is gone")), "{faults:?}");
}
