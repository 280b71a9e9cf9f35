//! The first line of a plugin: an accepted one leads to loopback or into the host's folder, and nowhere else.

use crate::seeds::{self, Seeds};
use charter_plugin::{Address, parse_handshake};
use std::path::{Component, Path};

const SOCKETS: &str = "/s";

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(handshake) = parse_handshake(input, 1, Path::new(SOCKETS)) else { return false };
    assert!(!handshake.certificate.is_empty());
    match handshake.address {
        Address::Tcp(address) => assert!(address.ip().is_loopback(), "{address}"),
        Address::Unix(path) => {
            let below = path.strip_prefix(SOCKETS).expect("the socket is in the folder");
            let parts: Vec<_> = below.components().collect();
            assert!(matches!(parts[..], [Component::Normal(_)]), "{path:?}");
        }
    }
    true
}

pub(crate) fn seeds() -> Seeds {
    let addresses = ["unix|/s/plugin", "unix|/s/../plugin", "unix|/s/..", "tcp|127.0.0.1:9", "tcp|[::1]:9"];
    Ok(seeds::as_bytes(addresses.map(|address| format!("1|1|{address}|grpc|MIIBCg==\n"))))
}
