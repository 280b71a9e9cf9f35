//! Signs in with a credentials file, as `nsc` writes it. The file is read at each connection, so that renewed
//! credentials need no restart.

use async_nats::{Auth, AuthError, ConnectOptions};
use nkeys::KeyPair;
use std::{io, path::Path};
use tokio::io::AsyncReadExt;
use zeroize::Zeroizing;

/// NATS takes no JWT that is larger.
const FILE_BYTES_MAX: u64 = 1024 * 1024;

/// Returns options that sign in with the file. It is read once now, so that a wrong file is reported at the start.
pub(crate) async fn options(path: &Path) -> io::Result<ConnectOptions> {
    read(path).await?;
    let path = path.to_owned();
    Ok(ConnectOptions::with_auth_callback(move |nonce| {
        let path = path.clone();
        async move {
            let (jwt, key) = read(&path).await.map_err(AuthError::new)?;
            let mut auth = Auth::new();
            auth.jwt = Some(jwt);
            auth.signature = Some(key.sign(&nonce).map_err(AuthError::new)?);
            Ok(auth)
        }
    }))
}

/// Returns the JWT and the key: the first two lines that follow a line such as `-----BEGIN NATS USER JWT-----`.
async fn read(path: &Path) -> io::Result<(String, KeyPair)> {
    let mut text = Zeroizing::new(String::new());
    tokio::fs::File::open(path).await?.take(FILE_BYTES_MAX).read_to_string(&mut text).await?;
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let mut values = lines
        .clone()
        .zip(lines.skip(1))
        .filter(|(before, _)| before.ends_with("---") && before.contains("BEGIN"))
        .map(|(_, value)| value);
    let invalid = |why| io::Error::new(io::ErrorKind::InvalidData, why);
    let jwt = values.next().ok_or_else(|| invalid("it has no JWT"))?;
    let key = values
        .next()
        .and_then(|seed| KeyPair::from_seed(seed).ok())
        .ok_or_else(|| invalid("it has no valid key"))?;
    Ok((jwt.to_owned(), key))
}
