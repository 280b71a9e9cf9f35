//! A server that is started with a low limit of open files raises it.

use crate::support::Server;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{
    io::{Read, Write},
    net::TcpStream,
};

#[test]
fn server_answers_with_more_connections_than_the_inherited_limit() {
    let data = tempfile::tempdir().unwrap();
    let own = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: Some(128), ..own }).unwrap();
    let server = Server::start(data.path());
    setrlimit(Resource::Nofile, own).unwrap();

    let mut idle: Vec<_> =
        (0..200).map(|_| TcpStream::connect(server.url.trim_start_matches("http://")).unwrap()).collect();

    // The last one is answered first, so all are open at once.
    for connection in idle.iter_mut().rev() {
        connection.write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n").unwrap();
        let mut status = [0; 12];
        connection.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 200");
    }
}
