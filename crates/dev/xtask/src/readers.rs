//! Keeps each kind of input with its one reader, because two readers soon differ in what they take.

use crate::{
    metadata::Workspace,
    tree::{File, Tree},
};

struct Reader {
    of: &'static str,
    /// The folder of the reader.
    folder: &'static str,
    /// Parts of the names of packages that read this kind of input.
    packages: &'static [&'static str],
    /// Pieces of source code that read this kind of input.
    calls: &'static [&'static str],
}

const READERS: [Reader; 2] = [
    Reader {
        of: "YAML",
        folder: "crates/support/yaml",
        packages: &["yaml", "yml", "saphyr", "norway", "granit"],
        calls: &["parse } from \"yaml\"", "parse, stringify } from \"yaml\"", "import(\"yaml\")"],
    },
    Reader {
        of: "times",
        folder: "crates/events/src/time",
        // `httpdate` is allowed, because it reads only the format of HTTP's own headers.
        packages: &["humantime", "dateparser", "dtparse", "iso8601", "speedate"],
        calls: &[
            "parse_from_rfc",
            "parse_from_str",
            "parse_and_remainder",
            "parse::<DateTime",
            "parse::<Naive",
            "parse::<chrono::",
            "parse::<jiff::",
            "DateTime::from_str",
            "DateTime::<Utc>::from_str",
            "NaiveDate::from_str",
            "DateTimeParser",
            "strptime",
        ],
    },
];

/// Returns a fault for each dependency and each line of the product that makes a second reader.
pub(crate) fn check(workspace: &Workspace, tree: &Tree) -> Vec<String> {
    let mut faults = Vec::new();
    for reader in &READERS {
        let fault =
            |place: &str| format!("{place} reads {}: use the reader in `{}`", reader.of, reader.folder);
        for member in workspace.crates.iter().filter(|member| member.folder != reader.folder) {
            let others = member.edges.iter().filter(|edge| !edge.dev && workspace.member(&edge.on).is_none());
            let readers = others.filter(|edge| reader.packages.iter().any(|part| edge.on.contains(part)));
            faults.extend(readers.map(|edge| fault(&format!("`{}` with `{}`", member.name, edge.on))));
        }
        for file in tree.files.iter().filter(|file| is_product(file) && !file.path.starts_with(reader.folder))
        {
            let code = file.text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            let lines = (1..).zip(code.lines());
            let reading = lines.filter(|(_, line)| reader.calls.iter().any(|call| line.contains(call)));
            faults.extend(reading.map(|(number, _)| fault(&format!("{}:{number}", file.path))));
        }
    }
    faults
}

/// The SDKs in other languages only pass texts on to the server.
fn is_product(file: &File) -> bool {
    let folders = ["crates/", "projections/", "replay-tools/", "dashboard/src/"];
    let is_source = [".rs", ".ts", ".tsx"].iter().any(|ending| file.path.ends_with(ending));
    let is_test = file.path.contains("/tests") || file.path.starts_with("crates/dev/");
    is_source && !is_test && folders.iter().any(|folder| file.path.starts_with(folder))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::{Edge, Member};

    #[test]
    fn second_reader_is_reported() {
        let edges = vec![Edge { on: "serde_yaml".to_owned(), dev: false }];
        let member = Member { name: "charter-cli".to_owned(), edges, ..Member::default() };
        let workspace = Workspace { crates: vec![member], built_from: [].into() };
        let file = |path: &str| File {
            path: path.to_owned(),
            text: "\nDateTime::parse_from_rfc3339(text)".to_owned(),
        };
        let files = vec![file("crates/cli/src/a.rs"), file("crates/events/src/time/reader.rs")];

        assert_eq!(
            check(&workspace, &Tree { files, ..Tree::default() }),
            [
                "`charter-cli` with `serde_yaml` reads YAML: use the reader in `crates/support/yaml`",
                "crates/cli/src/a.rs:2 reads times: use the reader in `crates/events/src/time`",
            ]
        );
    }
}
