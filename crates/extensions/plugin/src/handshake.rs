//! The first line of a plugin's stdout: `1|VERSION|NETWORK|ADDRESS|grpc|CERTIFICATE`.

use crate::{error::PluginError, transport::Address};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use rustls::pki_types::CertificateDer;
use std::{net::SocketAddr, path::Path};

/// The variable with the host's certificate.
pub(crate) const CLIENT_CERTIFICATE: &str = "PLUGIN_CLIENT_CERT";
/// The variable with the folder for the plugin's socket.
pub(crate) const SOCKET_FOLDER: &str = "PLUGIN_UNIX_SOCKET_DIR";

/// What an application and its plugins agree on.
#[derive(Debug, Clone, Copy)]
pub struct Protocol {
    /// The version of the application's services.
    pub version: u32,
    /// The variable by which a plugin recognises that its host started it.
    pub cookie_key: &'static str,
    /// The value of that variable. It prevents mistakes, and protects nothing.
    pub cookie_value: &'static str,
}

/// Where a plugin listens, and how it proves that it is the one.
#[derive(Debug, PartialEq, Eq)]
pub struct Handshake {
    /// Where it listens.
    pub address: Address,
    /// Its certificate, which has not been read yet.
    pub certificate: CertificateDer<'static>,
}

/// Returns the line of a plugin that listens on a Unix socket.
pub(crate) fn line(version: u32, socket: &Path, certificate: &[u8]) -> String {
    format!("1|{version}|unix|{}|grpc|{}", socket.display(), STANDARD_NO_PAD.encode(certificate))
}

/// Whether a line has the form of a handshake, valid or not.
pub(crate) fn is_handshake(line: &str) -> bool {
    line.starts_with("1|") && matches!(line.split('|').nth(2), Some("unix" | "tcp"))
}

/// Reads the line. The address has to be on loopback, or in the folder that the host made for this start.
pub fn parse(line: &[u8], expected: u32, sockets: &Path) -> Result<Handshake, PluginError> {
    let refused = PluginError::Handshake;
    let line = std::str::from_utf8(line).map_err(|_| refused("it is not UTF-8"))?;
    let fields: Vec<&str> = line.trim().splitn(7, '|').collect();
    let [core, version, network, address, transport, certificate] = fields[..] else {
        return Err(refused("the first line on stdout must be `1|VERSION|NETWORK|ADDRESS|grpc|CERTIFICATE`"));
    };
    if core != "1" {
        return Err(refused("its core protocol is not 1"));
    }
    let found = version.parse().map_err(|_| refused("its protocol version is not a number"))?;
    if found != expected {
        return Err(PluginError::Version { found, expected });
    }
    if transport != "grpc" {
        return Err(refused("it does not offer gRPC"));
    }
    // The parent of `FOLDER/..` is the folder too.
    let is_in_folder =
        Path::new(address).parent() == Some(sockets) && Path::new(address).file_name().is_some();
    let address = match (network, address.parse::<SocketAddr>()) {
        ("unix", _) if is_in_folder => Address::Unix(address.into()),
        ("unix", _) => return Err(refused("its socket is not in the folder of `PLUGIN_UNIX_SOCKET_DIR`")),
        ("tcp", Ok(address)) if address.ip().is_loopback() => Address::Tcp(address),
        ("tcp", _) => return Err(refused("its address is not a port on loopback")),
        _ => return Err(refused("its network is neither `unix` nor `tcp`")),
    };
    match STANDARD_NO_PAD.decode(certificate.trim_end_matches('=')) {
        Ok(bytes) if !bytes.is_empty() => Ok(Handshake { address, certificate: bytes.into() }),
        _ => Err(refused("it has no certificate in base64")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::Identity;
    use charter_testkit::Rng;

    #[test]
    fn socket_has_to_be_a_file_of_the_folder() {
        for (socket, is_accepted) in [("/s/plugin", true), ("/s/..", false), ("/s/.", false)] {
            let line = line(1, Path::new(socket), b"certificate");
            assert_eq!(parse(line.as_bytes(), 1, Path::new("/s")).is_ok(), is_accepted, "{socket}");
        }
    }

    #[test]
    fn mutated_lines_never_lead_off_this_machine_or_panic() {
        let identity = Identity::from_seed(&[7; 32]).unwrap();
        let unix = line(1, Path::new("/s/plugin"), identity.certificate());
        let tcp = unix.replace("unix|/s/plugin", "tcp|127.0.0.1:9");
        let mut rng = Rng::new(1);
        let mut accepted = 0;
        for _ in 0..20_000 {
            let mut bytes = rng.pick(&[&unix, &tcp]).as_bytes().to_vec();
            for _ in 0..rng.between(1, 3) {
                let end = if rng.percent(50) { 30 } else { bytes.len() };
                bytes[rng.below(end)] = *rng.pick(b"|/.:019Az+ \0\xff");
            }
            let Ok(handshake) = parse(&bytes, 1, Path::new("/s")) else { continue };
            match handshake.address {
                Address::Unix(path) => assert!(path.starts_with("/s"), "{path:?}"),
                Address::Tcp(address) => assert!(address.to_string().starts_with("127."), "{address}"),
            }
            accepted += usize::from(identity.trusting(&handshake.certificate).is_ok());
        }
        assert!(accepted > 500, "only {accepted} lines reached the parser of certificates");
    }
}
