//! How an actor chooses the protocol of a WebSocket: `on-socket-open` returns 101 with the header that names it.

use crate::bindings::{Request, Response};
use anyhow::{Result, ensure};

const HEADER: &str = "sec-websocket-protocol";

impl Request {
    pub(crate) fn offered_protocols(&self) -> Vec<String> {
        let lists = self.headers.iter().filter(|(name, _)| name == HEADER);
        let names = lists.flat_map(|(_, list)| list.split(',')).map(str::trim);
        names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
    }
}

impl Response {
    pub(crate) fn accepts_socket(&self) -> bool {
        self.status == 101
    }

    pub(crate) fn chosen_protocol(&self) -> Option<&str> {
        match self.headers.as_slice() {
            [(name, protocol)] if name.eq_ignore_ascii_case(HEADER) => Some(protocol),
            _ => None,
        }
    }

    /// A client would fail the connection on any other protocol, and the actor would never learn why.
    pub(crate) fn check_protocol(&self, offered: &[String]) -> Result<()> {
        let is_offered = offered.iter().any(|name| Some(name.as_str()) == self.chosen_protocol());
        ensure!(
            is_offered && self.body.is_empty(),
            "a response of 101 has no body and only the header `{HEADER}`, with one of the offered {offered:?}"
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_offered_protocol_can_be_chosen() {
        let offered = ["mqtt".to_owned(), "v12.stomp".to_owned()];
        for (chosen, is_valid) in [
            (&["mqtt"][..], true),
            (&["MQTT"], false),
            (&["mqtt, v12.stomp"], false),
            (&["mqtt", "v12.stomp"], false),
            (&[], false),
        ] {
            let headers =
                chosen.iter().map(|name| ("Sec-WebSocket-Protocol".into(), (*name).into())).collect();
            let response = Response { status: 101, headers, body: Vec::new() };
            assert_eq!(response.check_protocol(&offered).is_ok(), is_valid, "{chosen:?}");
        }
    }
}
