//! The files of `charter acl`: declarations and saved plans.

use super::to_failure;
use crate::{
    app::App,
    cmd::shared::documents::read_text,
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_acl::{CATALOG_BYTES_MAX, Plan, Set};
use charter_replace_file::{Access, replace_file};
use serde::de::IgnoredAny;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

/// The most files of one run.
const FILES_MAX: usize = 1_000;
const DEPTH_MAX: usize = 16;
/// The largest saved plan.
const PLAN_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// The files that count in a folder, whatever they hold.
const EXTENSIONS: [&str; 4] = ["pp", "acl", "yaml", "yml"];

pub(super) fn read_set(app: &App, name: &str, paths: &[PathBuf], mapping: Option<&Path>) -> Outcome<Set> {
    let mut declarations = Vec::new();
    for file in list(paths, mapping, |file| is_declaring_json(app, file))? {
        // The parser has a lower limit for what is no catalog.
        let text = read_text(&file, CATALOG_BYTES_MAX as u64)?;
        if text.trim().is_empty() {
            // A failed export leaves such a file, and its entries would all be removed.
            return Err(Failure::usage(format!("`{}` is empty", file.display()))
                .hint("to declare nothing on purpose, write a comment into it"));
        }
        declarations.extend(charter_acl::parse(&file.display().to_string(), &text).map_err(to_failure)?);
    }
    Set::new(name, declarations).map_err(to_failure)
}

/// Adds the files in a folder and in all below it, except hidden ones such as `.git`.
fn add_files(folder: &Path, depth: usize, found: &mut Vec<PathBuf>) -> Outcome<()> {
    let what = format!("read `{}`", folder.display());
    if depth > DEPTH_MAX {
        return Err(Failure::usage(format!(
            "can't {what}: folders nest more than {DEPTH_MAX} deep, or in a circle"
        )));
    }
    for entry in fs::read_dir(folder).context(&what)? {
        let path = entry.context(&what)?.path();
        match path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")) {
            true => {}
            false if path.is_dir() => add_files(&path, depth + 1, found)?,
            false => found.push(path),
        }
    }
    Ok(())
}

/// Whether a `.json` file in a folder belongs to the set. Saved plans and other data may lie there too.
fn is_declaring_json(app: &App, file: &Path) -> Outcome<bool> {
    let text = read_text(file, PLAN_BYTES_MAX)?;
    if charter_acl::is_catalog(&text) {
        // A folder may hold the catalogs of many nodes.
        app.out.warn(&format!(
            "warning: `{}` is left out: a catalog counts only if you name it",
            file.display()
        ));
        return Ok(false);
    }
    let members = match serde_json::from_str::<BTreeMap<String, IgnoredAny>>(&text) {
        Ok(members) => members,
        // The shell creates the file for this run's output before it starts.
        Err(error) if error.is_data() || text.trim().is_empty() => BTreeMap::new(),
        // It may be YAML, or declarations with a slip. The parser reads the one and explains the other.
        Err(_) => return Ok(true),
    };
    let is_declaring = members.contains_key("acl");
    if !is_declaring && !members.contains_key("steps") {
        app.out.warn(&format!("warning: `{}` is left out: it has no member `acl`", file.display()));
    }
    Ok(is_declaring)
}

/// Replaces each folder by its files, in the order of their names and without the mapping file.
fn list(
    paths: &[PathBuf],
    mapping: Option<&Path>,
    takes_json: impl Fn(&Path) -> Outcome<bool>,
) -> Outcome<Vec<PathBuf>> {
    let mapping = mapping.and_then(|path| path.canonicalize().ok());
    let counts = |file: &Path| {
        let has_extension =
            |wanted: &str| file.extension().is_some_and(|end| end.eq_ignore_ascii_case(wanted));
        if mapping.is_some() && file.canonicalize().ok() == mapping {
            return Ok(false);
        }
        if has_extension("json") { takes_json(file) } else { Ok(EXTENSIONS.into_iter().any(has_extension)) }
    };
    let mut files = Vec::new();
    for path in paths {
        if !path.is_dir() {
            files.push(path.clone());
            continue;
        }
        let mut found = Vec::new();
        add_files(path, 0, &mut found)?;
        found.sort();
        let count = files.len();
        for file in found {
            if counts(&file)? {
                files.push(file);
            }
        }
        if files.len() == count {
            // An empty set would remove every managed entry.
            return Err(Failure::usage(format!("`{}` has no .pp, .acl, .yaml or .yml file", path.display())));
        }
    }
    if files.len() > FILES_MAX {
        return Err(Failure::usage(format!("a set has at most {FILES_MAX} files")));
    }
    Ok(files)
}

/// Formats files. If one of them is refused, none is written.
pub(super) fn format(app: &App, paths: &[PathBuf], mapping: Option<&Path>, check: bool) -> Outcome {
    let mut changed = Vec::new();
    // The canonical form of a `.json` file is YAML, so it is only rewritten if it is named.
    for file in list(paths, mapping, |_| Ok(false))? {
        if file == Path::new("-") {
            return Err(Failure::usage("`fmt` rewrites files, and can't read stdin"));
        }
        let name = file.display().to_string();
        let text = read_text(&file, CATALOG_BYTES_MAX as u64)?;
        let formatted = charter_acl::format(&name, &text).map_err(to_failure)?;
        // The encoding and the line ends do not count: Git changes them on Windows.
        if formatted != text {
            changed.push((file, name, formatted));
        }
    }
    for (file, name, formatted) in &changed {
        if !check {
            replace(file, formatted).context(format!("write `{name}`"))?;
        }
        app.out.line(name)?;
    }
    Ok(if check && !changed.is_empty() { Exit::Changes } else { Exit::Done })
}

/// Replaces the text of a file in one step, and keeps its permissions and the links to it.
fn replace(file: &Path, text: &str) -> std::io::Result<()> {
    let file = file.canonicalize()?;
    replace_file(&file, text.as_bytes(), Access::of_existing(&file)?)
}

pub(super) fn read_plan(path: &Path) -> Outcome<Plan> {
    serde_json::from_str(&read_text(path, PLAN_BYTES_MAX)?).map_err(|error| {
        Failure::usage(format!("`{}` is not a plan: {error}", path.display()))
            .hint("`charter acl plan FILE --out PLAN` saves one")
    })
}

/// Saves a plan. It replaces an earlier plan, and no other file: a slip would cost the declarations.
pub(super) fn write_plan(path: &Path, plan: &Plan) -> Outcome<()> {
    let has_content = path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0);
    if has_content && read_plan(path).is_err() {
        return Err(Failure::usage(format!("`{}` exists and is not a plan", path.display())));
    }
    let text = serde_json::to_string_pretty(plan).context("write JSON")?;
    fs::write(path, text + "\n").context(format!("write `{}`", path.display()))
}
