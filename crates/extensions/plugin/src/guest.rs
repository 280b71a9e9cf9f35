//! The plugin's end: listens, prints the handshake, and serves its host.

use crate::{
    handshake::{self, CLIENT_CERTIFICATE, Protocol, SOCKET_FOLDER},
    proto::{
        CheckRequest, CheckResponse, Empty, SERVING,
        grpc_controller_server::{GrpcController, GrpcControllerServer},
        health_server::{Health, HealthServer},
    },
    tls::Identity,
    transport::{Listener, serve},
};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use std::{
    io::{self, Write},
    path::Path,
};
use tokio::net::UnixListener;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, service::Routes};

/// Serves the application's services until the host asks the process to exit. There is no mode without TLS.
pub async fn serve_plugin(protocol: Protocol, routes: Routes) -> io::Result<()> {
    let variable = |name| std::env::var(name).map_err(|_| io::Error::other(format!("`{name}` is not set")));
    if variable(protocol.cookie_key)? != protocol.cookie_value {
        return Err(io::Error::other("the host has another magic cookie"));
    }
    let host =
        CertificateDer::from_pem_slice(variable(CLIENT_CERTIFICATE)?.as_bytes()).map_err(io::Error::other)?;
    let identity = Identity::generate()?;
    let tls = identity.trusting(&host)?;
    let socket = Path::new(&variable(SOCKET_FOLDER)?).join("plugin");
    let listener = Listener::Unix(UnixListener::bind(&socket)?);
    writeln!(io::stdout(), "{}", handshake::line(protocol.version, &socket, identity.certificate()))?;

    let lifecycle = Lifecycle { exit: CancellationToken::new() };
    let routes = routes
        .add_service(HealthServer::new(lifecycle.clone()))
        .add_service(GrpcControllerServer::new(lifecycle.clone()));
    lifecycle.exit.run_until_cancelled(serve(listener, tls, routes)).await;
    Ok(())
}

#[derive(Clone)]
struct Lifecycle {
    exit: CancellationToken,
}

#[tonic::async_trait]
impl Health for Lifecycle {
    async fn check(&self, _: Request<CheckRequest>) -> Result<Response<CheckResponse>, Status> {
        Ok(Response::new(CheckResponse { status: SERVING }))
    }
}

#[tonic::async_trait]
impl GrpcController for Lifecycle {
    async fn shutdown(&self, _: Request<Empty>) -> Result<Response<Empty>, Status> {
        self.exit.cancel();
        Ok(Response::new(Empty {}))
    }
}
