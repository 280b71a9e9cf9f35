//! Two network namespaces with a cable between them: the node's, and that of a gateway which forwards to the servers on
//! loopback. So the agent is behind address translation, and the host's own network stays as it is.

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use std::{
    fs::File,
    net::{TcpListener, UdpSocket},
    os::fd::AsFd,
    process::Command,
};
use tokio::net::TcpStream;

pub(super) const NODE_ADDRESS: &str = "192.0.2.2";
const GATEWAY_ADDRESS: &str = "192.0.2.1";

pub(super) struct Network {
    pub(super) node: String,
    gateway: String,
}

fn ip(arguments: &str) {
    assert!(Command::new("ip").args(arguments.split(' ')).status().unwrap().success(), "ip {arguments}");
}

impl Network {
    pub(super) fn new() -> Self {
        let [node, gateway] =
            ["node", "gateway"].map(|side| format!("charter-{}-{side}", std::process::id()));
        ip(&format!("netns add {node}"));
        ip(&format!("netns add {gateway}"));
        ip(&format!("-n {gateway} link add cable type veth peer name cable netns {node}"));
        for (side, address) in [(&node, NODE_ADDRESS), (&gateway, GATEWAY_ADDRESS)] {
            ip(&format!("-n {side} address add {address}/30 dev cable"));
            ip(&format!("-n {side} link set cable up"));
        }
        Self { node, gateway }
    }

    pub(super) fn set_cable(&self, state: &str) {
        ip(&format!("-n {} link set cable {state}", self.gateway));
    }

    /// A socket stays in the namespace of the thread that opened it.
    fn at_gateway<T: Send + 'static>(&self, open: fn((&'static str, u16)) -> std::io::Result<T>) -> T {
        let namespace = File::open(format!("/run/netns/{}", self.gateway)).unwrap();
        std::thread::spawn(move || {
            move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network)).unwrap();
            open((GATEWAY_ADDRESS, 0)).unwrap()
        })
        .join()
        .unwrap()
    }

    pub(super) fn player(&self) -> UdpSocket {
        self.at_gateway(UdpSocket::bind)
    }

    /// Returns the address at which the node reaches a server.
    pub(super) fn forward(&self, server: String) -> String {
        let listener = self.at_gateway(TcpListener::bind);
        listener.set_nonblocking(true).unwrap();
        let address = listener.local_addr().unwrap();
        let listener = tokio::net::TcpListener::from_std(listener).unwrap();
        tokio::spawn(async move {
            while let Ok((mut inside, _)) = listener.accept().await {
                if let Ok(mut outside) = TcpStream::connect(&server).await {
                    tokio::spawn(
                        async move { tokio::io::copy_bidirectional(&mut inside, &mut outside).await },
                    );
                }
            }
        });
        address.to_string()
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for side in [&self.node, &self.gateway] {
            ip(&format!("netns delete {side}"));
        }
    }
}
