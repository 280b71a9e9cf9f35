//! Serves an installation on a socket.

use crate::installation::Installation;
use charter_http::{ServerOptions, serve_with};
use std::net::SocketAddr;
use tokio::{net::TcpListener, sync::oneshot, task::JoinHandle};

/// An API that is served until this value is stopped or dropped.
pub struct Listening {
    pub at: SocketAddr,
    stop: Option<oneshot::Sender<()>>,
    served: JoinHandle<()>,
}

impl Installation {
    /// Serves the API on a free port of the loopback address.
    pub async fn listen(&self, options: ServerOptions) -> Listening {
        self.listen_on(TcpListener::bind("127.0.0.1:0").await.unwrap(), options)
    }

    pub fn listen_on(&self, listener: TcpListener, options: ServerOptions) -> Listening {
        let at = listener.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel::<()>();
        let router = self.router.clone();
        let served = tokio::spawn(async move {
            serve_with(listener, options, router, async move { drop(stopped.await) }).await.unwrap();
        });
        Listening { at, stop: Some(stop), served }
    }
}

impl Listening {
    /// Begins the shutdown of the API. The control plane continues.
    pub fn stop(&mut self) {
        self.stop.take().unwrap().send(()).unwrap();
    }

    /// Waits until the shutdown is complete.
    pub async fn stopped(&mut self) {
        (&mut self.served).await.unwrap();
    }
}
