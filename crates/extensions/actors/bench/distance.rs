//! Puts a server on loopback at a distance, as a bucket in a cloud is.

use std::{
    io::{self, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    thread,
    time::Duration,
};

/// Returns the port of a proxy that delays the server's responses. It runs until the program ends.
pub(crate) fn delayed(server_port: u16, delay: Duration) -> io::Result<u16> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let port = listener.local_addr()?.port();
    thread::spawn(move || {
        for client in listener.incoming() {
            // A failure closes the connection, which the node reports.
            thread::spawn(move || connect(client?, server_port, delay));
        }
    });
    Ok(port)
}

fn connect(client: TcpStream, server_port: u16, delay: Duration) -> io::Result<()> {
    let server = TcpStream::connect(("127.0.0.1", server_port))?;
    thread::scope(|scope| {
        scope.spawn(|| pass(&client, &server, Duration::ZERO));
        pass(&server, &client, delay)
    })
}

fn pass(mut from: &TcpStream, mut to: &TcpStream, delay: Duration) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; 64 * 1024];
    while let length @ 1.. = from.read(&mut buffer)? {
        thread::sleep(delay);
        to.write_all(buffer.split_at(length).0)?;
    }
    to.shutdown(Shutdown::Write)
}
