//! The client's address: the other end of the connection or, if that is a trusted proxy, the nearest address behind it
//! that is none. What other clients claim about addresses is ignored.

use axum::http::{HeaderMap, HeaderName, header};
use ipnet::IpNet;
use std::net::{IpAddr, SocketAddr};

/// The most proxies that are followed back.
const HOPS_MAX: usize = 32;

/// The other end of a connection.
#[derive(Debug, Clone, Copy)]
pub struct Peer {
    /// The address of the client, or of a proxy in front of it.
    pub address: SocketAddr,
    pub encrypted: bool,
}

/// Returns the address that a request comes from. `header_name` is the header that the operator configured.
pub fn client_ip(
    peer: Peer,
    headers: &HeaderMap,
    trusted: &[IpNet],
    header_name: Option<&HeaderName>,
) -> IpAddr {
    let is_trusted = |address: &IpAddr| trusted.iter().any(|network| network.contains(address));
    let mut client = peer.address.ip().to_canonical();
    if !is_trusted(&client) {
        return client;
    }
    for hop in forwarded_addresses(headers, header_name).into_iter().rev().take(HOPS_MAX) {
        // A trusted proxy does not write an unreadable address.
        let Some(address) = hop else { break };
        client = address;
        if !is_trusted(&client) {
            break;
        }
    }
    client
}

/// Returns the addresses in the headers, the nearest last. If the operator configured a header, only that one counts.
/// Otherwise, if a request has both kinds of header, it is unknown which one the proxy wrote. Then neither counts, and
/// the client has the address of the proxy.
fn forwarded_addresses(headers: &HeaderMap, header_name: Option<&HeaderName>) -> Vec<Option<IpAddr>> {
    let elements = |name: &str, of: fn(&str) -> Option<IpAddr>| -> Vec<Option<IpAddr>> {
        let values = headers.get_all(name).iter().map(|value| value.to_str().unwrap_or("?"));
        values.flat_map(|value| value.split(',')).map(of).collect()
    };
    if let Some(name) = header_name {
        return elements(
            name.as_str(),
            if *name == header::FORWARDED { parse_forwarded_for } else { parse_address },
        );
    }
    let plain = elements("x-forwarded-for", parse_address);
    let standard = elements("forwarded", parse_forwarded_for);
    match (plain.is_empty(), standard.is_empty()) {
        (false, true) => plain,
        (true, false) => standard,
        _ => Vec::new(),
    }
}

/// Parses an address, with or without a port, and IPv6 with or without brackets.
fn parse_address(text: &str) -> Option<IpAddr> {
    let text = text.trim();
    let plain = text.parse::<IpAddr>().or_else(|_| text.parse::<SocketAddr>().map(|address| address.ip()));
    let bracketed = || text.strip_prefix('[')?.strip_suffix(']')?.parse::<IpAddr>().ok();
    plain.ok().or_else(bracketed).map(|address| address.to_canonical())
}

/// Parses the `for` of one element of `Forwarded` (RFC 7239).
fn parse_forwarded_for(element: &str) -> Option<IpAddr> {
    let mut pairs = element.split(';').filter_map(|pair| pair.split_once('='));
    let (_, value) = pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case("for"))?;
    let value = value.trim();
    parse_address(value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client_of(peer: &str, headers: &[(&'static str, &str)], trusted: &[&str]) -> String {
        client_with_header(None, peer, headers, trusted)
    }

    fn client_with_header(
        header_name: Option<&'static str>,
        peer: &str,
        headers: &[(&'static str, &str)],
        trusted: &[&str],
    ) -> String {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.append(*name, value.parse().unwrap());
        }
        let trusted: Vec<IpNet> = trusted.iter().map(|text| text.parse().unwrap()).collect();
        let peer = Peer { address: format!("{peer}:9").parse().unwrap(), encrypted: false };
        client_ip(peer, &map, &trusted, header_name.map(HeaderName::from_static).as_ref()).to_string()
    }

    const PROXY: &[&str] = &["10.0.0.0/8", "fd00::/8"];

    #[test]
    fn headers_of_untrusted_peer_are_ignored() {
        for name in ["x-forwarded-for", "forwarded", "x-real-ip"] {
            for value in ["192.0.2.1", "for=192.0.2.1"] {
                assert_eq!(client_of("198.51.100.7", &[(name, value)], PROXY), "198.51.100.7");
                assert_eq!(client_of("10.0.0.1", &[(name, value)], &[]), "10.0.0.1");
            }
        }
    }

    #[test]
    fn trusted_proxy_yields_nearest_untrusted_address() {
        for (headers, client) in [
            (vec![("x-forwarded-for", "192.0.2.1")], "192.0.2.1"),
            // What the client wrote comes before what the proxy adds.
            (vec![("x-forwarded-for", "127.0.0.1, 10.9.9.9, 192.0.2.1")], "192.0.2.1"),
            (vec![("x-forwarded-for", "203.0.113.5, 192.0.2.1, 10.0.0.2, 10.0.0.3")], "192.0.2.1"),
            (vec![("x-forwarded-for", "203.0.113.5"), ("x-forwarded-for", "192.0.2.1")], "192.0.2.1"),
            (vec![("x-forwarded-for", "192.0.2.1:4711")], "192.0.2.1"),
            (vec![("x-forwarded-for", "[2001:db8::1]:4711")], "2001:db8::1"),
            (vec![("x-forwarded-for", "::ffff:192.0.2.1")], "192.0.2.1"),
            (vec![("forwarded", "for=203.0.113.5, For=\"[2001:db8::1]:9\";proto=https")], "2001:db8::1"),
            (vec![("forwarded", "proto=https;for=192.0.2.1")], "192.0.2.1"),
        ] {
            assert_eq!(client_of("10.0.0.1", &headers, PROXY), client, "{headers:?}");
        }
    }

    #[test]
    fn unreadable_header_yields_last_readable_address() {
        for (headers, client) in [
            (vec![], "10.0.0.1"),
            (vec![("x-forwarded-for", "192.0.2.1, nonsense")], "10.0.0.1"),
            (vec![("x-forwarded-for", "192.0.2.1, nonsense, 10.0.0.2")], "10.0.0.2"),
            (vec![("x-forwarded-for", "")], "10.0.0.1"),
            (vec![("forwarded", "for=_hidden")], "10.0.0.1"),
            (vec![("forwarded", "for=unknown;by=10.0.0.1")], "10.0.0.1"),
            (vec![("x-forwarded-for", "192.0.2.1"), ("forwarded", "for=203.0.113.5")], "10.0.0.1"),
        ] {
            assert_eq!(client_of("10.0.0.1", &headers, PROXY), client, "{headers:?}");
        }
    }

    #[test]
    fn only_the_configured_header_counts() {
        let both =
            [("x-forwarded-for", "192.0.2.1"), ("forwarded", "for=203.0.113.5"), ("x-real-ip", "192.0.2.9")];
        for (header_name, client) in [
            ("x-forwarded-for", "192.0.2.1"),
            ("forwarded", "203.0.113.5"),
            ("x-real-ip", "192.0.2.9"),
            ("cf-connecting-ip", "10.0.0.1"),
        ] {
            assert_eq!(
                client_with_header(Some(header_name), "10.0.0.1", &both, PROXY),
                client,
                "{header_name}"
            );
        }
    }

    #[test]
    fn proxy_with_ipv4_mapped_address_is_trusted() {
        assert_eq!(client_of("[::ffff:10.0.0.1]", &[("x-forwarded-for", "192.0.2.1")], PROXY), "192.0.2.1");
        assert_eq!(client_of("[fd00::1]", &[("x-forwarded-for", "192.0.2.1")], PROXY), "192.0.2.1");
    }
}
