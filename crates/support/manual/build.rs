//! Lists the files that the manual is made from: `docs/`, the top-level pages, and the files that a reader is sent to,
//! such as an SDK's README or an event's schema. It also lists the sources of the SDKs, which the site offers as
//! archives.

use std::{
    collections::BTreeSet,
    env,
    error::Error,
    fmt::Write as _,
    fs, io,
    path::{Path, PathBuf},
};

const ALWAYS: [&str; 7] = [
    "docs",
    "README.md",
    "CHANGELOG.md",
    "SECURITY.md",
    "ARCHITECTURE.md",
    "CONTRIBUTING.md",
    "crates/server/openapi.json",
];
/// The pages in these folders are written for users, so the files that they link to belong to the site.
const FOR_USERS: [&str; 3] = ["docs", "sdks", "examples"];
/// Rust is left out, so that a change of the code does not compile the manual again.
const EXTENSIONS: [&str; 13] =
    ["md", "png", "json", "yaml", "toml", "conf", "service", "proto", "wit", "sql", "py", "ts", "go"];
/// The files of the SDKs' packages, apart from those in [`SDK_FOLDERS`].
const SDK_FILES: [&str; 12] = [
    "LICENSE",
    "sdks/go/README.md",
    "sdks/go/go.mod",
    "sdks/python/README.md",
    "sdks/python/pyproject.toml",
    "sdks/python/src/charter_sdk/py.typed",
    "sdks/typescript/.npmrc",
    "sdks/typescript/README.md",
    "sdks/typescript/mark-commonjs.js",
    "sdks/typescript/package.json",
    "sdks/typescript/tsconfig.commonjs.json",
    "sdks/typescript/tsconfig.json",
];
/// The folders with the SDKs' code, and the extension of that code.
const SDK_FOLDERS: [(&str, &str); 4] = [
    ("sdks/go", "go"),
    ("sdks/go/chartertest", "go"),
    ("sdks/python/src/charter_sdk", "py"),
    ("sdks/typescript/src", "ts"),
];

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../..").canonicalize()?;
    let mut files = BTreeSet::new();
    for name in ALWAYS {
        println!("cargo::rerun-if-changed=../../../{name}");
        collect(&root, &root.join(name), &mut files)?;
    }
    write_list(&root, files, "sources.rs")?;
    write_list(&root, sdk_files(&root)?, "sdk_sources.rs")
}

/// The folders are not watched, because tests write into them. A new file always comes with a change of another file.
fn sdk_files(root: &Path) -> io::Result<BTreeSet<PathBuf>> {
    let mut files: BTreeSet<PathBuf> = SDK_FILES.iter().map(|name| root.join(name)).collect();
    for (folder, extension) in SDK_FOLDERS {
        for entry in fs::read_dir(root.join(folder))? {
            let path = entry?.path();
            if path.extension().is_some_and(|found| found == extension) {
                files.insert(path);
            }
        }
    }
    Ok(files)
}

fn write_list(root: &Path, files: BTreeSet<PathBuf>, name: &str) -> Result<(), Box<dyn Error>> {
    let mut code = "&[\n".to_owned();
    for file in files {
        let path = file.strip_prefix(root)?.to_string_lossy().replace('\\', "/");
        println!("cargo::rerun-if-changed=../../../{path}");
        let bytes =
            format!("include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/../../../\", {path:?}))");
        writeln!(code, "    Source {{ path: {path:?}, bytes: {bytes} }},")?;
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join(name), code + "]\n")?)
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
