//! `charter application module call --parts`: moves a file that is too large for one message of a module.

use crate::{
    client::Client,
    exit::{Failure, Outcome, ResultExt},
};
use reqwest::{Method, header::CONTENT_TYPE};
use std::{
    fs::File,
    io::{self, IsTerminal, Read, Write},
    path::Path,
};

const DOWNLOAD_PART_BYTES: usize = 4 * 1024 * 1024;
const DOWNLOAD_BYTES_MAX: u64 = 1 << 40;
/// The most that the body of a request may have.
const UPLOAD_PART_BYTES: usize = 1024 * 1024;

/// Prints parts until one is short.
pub(super) async fn download(client: &Client, route: &str) -> Outcome<()> {
    if io::stdout().is_terminal() {
        return Err(Failure::usage("`--parts` prints a binary file").hint("add `> FILE`"));
    }
    for offset in (0..DOWNLOAD_BYTES_MAX).step_by(DOWNLOAD_PART_BYTES) {
        let query = [("offset", offset.to_string()), ("length", DOWNLOAD_PART_BYTES.to_string())];
        let part = client.bytes(client.request(Method::GET, route).query(&query)).await?;
        if part.len() > DOWNLOAD_PART_BYTES {
            return Err(Failure::error("this route does not send parts").hint("leave out `--parts`"));
        }
        io::stdout().write_all(&part).and_then(|()| io::stdout().flush()).context("write to stdout")?;
        if part.len() < DOWNLOAD_PART_BYTES {
            return Ok(());
        }
    }
    Err(Failure::error("the file is larger than 1 TiB, and was cut there"))
}

pub(super) async fn upload(client: &Client, route: &str, path: &Path) -> Outcome<()> {
    let what = format!("read `{}`", path.display());
    if path == Path::new("-") || !path.metadata().context(&what)?.is_file() {
        return Err(Failure::usage("`--parts` needs the size first, so it reads only plain files"));
    }
    let mut file = File::open(path).context(&what)?;
    let total = file.metadata().context(&what)?.len();
    // An empty file has one part too.
    for offset in (0..total.max(1)).step_by(UPLOAD_PART_BYTES) {
        let rest = usize::try_from(total - offset).unwrap_or(usize::MAX);
        let mut part = vec![0; rest.min(UPLOAD_PART_BYTES)];
        file.read_exact(&mut part).context(&what)?;
        let query = [("offset", offset.to_string()), ("total", total.to_string())];
        let request = client.request(Method::PUT, route).query(&query);
        client.bytes(request.header(CONTENT_TYPE, "application/octet-stream").body(part)).await?;
    }
    Ok(())
}
