//! A proxy in front of S3 that can stop the writes of `current`, before or after S3 has them, or all requests.

use futures_util::{FutureExt, future::select};
use std::sync::Arc;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::watch,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Pass,
    /// Writes wait until the mode changes.
    HoldRequests,
    /// The next write reaches S3, and its response never arrives.
    LoseNextResponse,
    /// Every connection is closed, in whichever state it is.
    Cut,
}

pub(crate) struct Proxy {
    pub(crate) port: u16,
    mode: Arc<watch::Sender<Mode>>,
}

impl Proxy {
    pub(crate) async fn start(target: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = Self {
            port: listener.local_addr().unwrap().port(),
            mode: Arc::new(watch::channel(Mode::Pass).0),
        };
        let mode = Arc::clone(&proxy.mode);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let mut modes = mode.subscribe();
                let relay = relay(client, target, Arc::clone(&mode));
                let cut = async move { modes.wait_for(|mode| *mode == Mode::Cut).await.is_ok() };
                tokio::spawn(select(Box::pin(cut), Box::pin(relay)).map(drop));
            }
        });
        proxy
    }

    pub(crate) fn set(&self, mode: Mode) {
        self.mode.send_replace(mode);
    }
}

async fn relay(mut client: TcpStream, target: u16, mode: Arc<watch::Sender<Mode>>) -> std::io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", target)).await?;
    let mut request = vec![0; 65_536];
    let mut response = vec![0; 65_536];
    let mut is_lost = false;
    loop {
        tokio::select! {
            read = client.read(&mut request) => {
                let part = &request[..read?];
                if part.is_empty() {
                    return Ok(());
                }
                let first_line = part.split(|byte| *byte == b'\r').next().unwrap();
                if first_line.starts_with(b"PUT ") && first_line.ends_with(b"/current HTTP/1.1") {
                    let now = *mode.subscribe().wait_for(|mode| *mode != Mode::HoldRequests).await.unwrap();
                    if now == Mode::LoseNextResponse {
                        is_lost = true;
                        mode.send_replace(Mode::Pass);
                    }
                }
                server.write_all(part).await?;
            }
            read = server.read(&mut response), if !is_lost => match read? {
                0 => return Ok(()),
                bytes => client.write_all(&response[..bytes]).await?,
            },
        }
    }
}
