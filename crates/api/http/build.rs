//! Lists the built files of the dashboard for `src/pages`, each with a compressed copy and an entity tag. The files are
//! in the repository, so this needs no Node.js.

use flate2::{Compression, write::GzEncoder};
use std::{
    env,
    error::Error,
    fmt::Write as _,
    fs,
    hash::{DefaultHasher, Hash, Hasher},
    io::Write as _,
    path::{Path, PathBuf},
};

const BUILT: &str = "../../../dashboard/dist";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={BUILT}");
    let built = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join(BUILT);
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let mut assets: Vec<PathBuf> =
        fs::read_dir(built.join("assets"))?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<_>>()?;
    assets.sort();
    let mut code = format!("const PAGE: File = {};\n", describe(&built.join("index.html"), &out)?);
    code.push_str("const ASSETS: &[File] = &[\n");
    for asset in &assets {
        writeln!(code, "    {},", describe(asset, &out)?)?;
    }
    code.push_str("];\n");
    Ok(fs::write(out.join("dashboard.rs"), code)?)
}

/// Writes the compressed copy of a file, and returns the Rust expression for both.
fn describe(path: &Path, out: &Path) -> Result<String, Box<dyn Error>> {
    let name = path.file_name().and_then(|name| name.to_str()).ok_or("a file name is not UTF-8")?;
    let content_type = match path.extension().and_then(|extension| extension.to_str()) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("txt") => "text/plain; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => return Err(format!("the content type of `{name}` is not known").into()),
    };
    let bytes = fs::read(path)?;
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(&bytes)?;
    let compressed = out.join(format!("{name}.gz"));
    fs::write(&compressed, encoder.finish()?)?;
    let mut hasher = DefaultHasher::new();
    bytes.hash(&mut hasher);
    // The tag is weak, because it stands for both encodings.
    let tag = format!("W/\"{:016x}\"", hasher.finish());
    Ok(format!(
        "File {{ name: {name:?}, content_type: {content_type:?}, tag: {tag:?}, \
         plain: include_bytes!({path:?}), gzip: include_bytes!({compressed:?}) }}"
    ))
}
