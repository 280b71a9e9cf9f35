//! Lists the files that the manual is made from: `docs/`, the top-level pages, and the files that a reader is sent to,
//! such as an SDK's README or an event's schema.

use std::{
    collections::BTreeSet,
    env,
    error::Error,
    fmt::Write as _,
    fs, io,
    path::{Path, PathBuf},
};

const ALWAYS: [&str; 6] =
    ["docs", "README.md", "SECURITY.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "crates/server/openapi.json"];
/// The pages in these folders are written for users, so the files that they link to belong to the site.
const FOR_USERS: [&str; 3] = ["docs", "sdks", "examples"];
/// Rust is left out, so that a change of the code does not compile the manual again.
const EXTENSIONS: [&str; 13] =
    ["md", "png", "json", "yaml", "toml", "conf", "service", "proto", "wit", "sql", "py", "ts", "go"];

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../..").canonicalize()?;
    let mut files = BTreeSet::new();
    for name in ALWAYS {
        println!("cargo::rerun-if-changed=../../../{name}");
        collect(&root, &root.join(name), &mut files)?;
    }
    let mut code = "&[\n".to_owned();
    for file in files {
        let path = file.strip_prefix(&root)?.to_string_lossy().replace('\\', "/");
        println!("cargo::rerun-if-changed=../../../{path}");
        let bytes =
            format!("include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/../../../\", {path:?}))");
        writeln!(code, "    Source {{ path: {path:?}, bytes: {bytes} }},")?;
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("sources.rs"), code + "]\n")?)
}

fn collect(root: &Path, path: &Path, files: &mut BTreeSet<PathBuf>) -> io::Result<()> {
    if path.is_dir() {
        return fs::read_dir(path)?.try_for_each(|entry| collect(root, &entry?.path(), files));
    }
    let extension = path.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
    let is_new = EXTENSIONS.contains(&extension) && files.insert(path.to_owned());
    if is_new && extension == "md" && FOR_USERS.iter().any(|folder| path.starts_with(root.join(folder))) {
        let page = fs::read_to_string(path)?;
        let links = page.split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next());
        let targets = links.filter_map(|link| path.parent()?.join(link).canonicalize().ok());
        for target in targets.filter(|target| target.is_file() && target.starts_with(root)) {
            collect(root, &target, files)?;
        }
    }
    Ok(())
}
