//! Keeps a webhook away from private addresses. The addresses that are checked are those that are connected to.

use ipnet::IpNet;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use std::net::IpAddr;

const GLOBAL: [&str; 2] = ["0.0.0.0/0", "2000::/3"];
/// From IANA's registries of special-purpose addresses, with multicast and the tunnels that embed an IPv4 address.
const SPECIAL: [&str; 17] = [
    "0.0.0.0/8",
    "10.0.0.0/8",
    "100.64.0.0/10",
    "127.0.0.0/8",
    "169.254.0.0/16",
    "172.16.0.0/12",
    "192.0.0.0/24",
    "192.0.2.0/24",
    "192.168.0.0/16",
    "198.18.0.0/15",
    "198.51.100.0/24",
    "203.0.113.0/24",
    "224.0.0.0/3",
    "2001::/23",
    "2001:db8::/32",
    "2002::/16",
    "3fff::/20",
];

pub(crate) fn require_public(addresses: impl IntoIterator<Item = IpAddr>) -> Result<(), &'static str> {
    let is_in = |networks: &[&str], address| {
        networks
            .iter()
            .flat_map(|text| text.parse::<IpNet>())
            .any(|network| network.contains(&IpAddr::to_canonical(&address)))
    };
    if addresses.into_iter().all(|address| is_in(&GLOBAL, address) && !is_in(&SPECIAL, address)) {
        Ok(())
    } else {
        Err("the webhook has a private address, which needs `--webhook-allow-private`")
    }
}

pub(crate) struct PublicResolver;

impl Resolve for PublicResolver {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let found: Vec<_> = tokio::net::lookup_host((name.as_str(), 0)).await?.collect();
            require_public(found.iter().map(|address| address.ip()))?;
            Ok(Box::new(found.into_iter()) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_private_address_among_public_ones_is_refused() {
        let public = ["1.1.1.1", "2606:4700::1"].map(|text| text.parse().unwrap());
        require_public(public).unwrap();
        for network in SPECIAL.map(|text| text.parse::<IpNet>().unwrap()) {
            assert!(require_public([public[0], network.broadcast()]).is_err(), "{network}");
        }
    }
}
