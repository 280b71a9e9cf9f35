//! Starts the user's browser: the program that `BROWSER` names, or else the system's.

use crate::prompts::{is_at_terminal, variable};
use std::{
    io,
    path::Path,
    process::{Command, Stdio},
};

/// Opens an address. Without `BROWSER` it does so only at a terminal, so that a script opens no window.
pub(super) fn open_browser(address: &str) -> io::Result<()> {
    let browsers = match variable("BROWSER") {
        Some(named) => named,
        None if !is_at_terminal() => return Ok(()),
        None if cfg!(target_os = "macos") => "open".to_owned(),
        None => "xdg-open".to_owned(),
    };
    let mut result = Err(io::ErrorKind::NotFound.into());
    // By convention, the variable lists commands with colons between them, and the first that starts is used.
    for browser in browsers.split(':') {
        let words = command_line(browser, address);
        let Some((program, arguments)) = words.split_first() else { continue };
        let mut command = Command::new(program);
        command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        result = command.spawn().map(drop);
        if result.is_ok() {
            break;
        }
    }
    result
}

/// Returns the program and its arguments. The address replaces `%s`, or comes last. No shell reads the address.
fn command_line(browser: &str, address: &str) -> Vec<String> {
    let words =
        if Path::new(browser).is_file() { vec![browser] } else { browser.split_whitespace().collect() };
    let with_address = |word: &str| word.trim_matches(['"', '\'']).replace("%s", address);
    let mut words: Vec<String> = words.into_iter().map(with_address).collect();
    if !words.is_empty() && !browser.contains("%s") {
        words.push(address.to_owned());
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_one_argument_of_the_browser() {
        let address = "https://charter.example/#/?a=1&b=2";
        assert_eq!(command_line("firefox", address), ["firefox", address]);
        assert_eq!(command_line("firefox '%s' --new-tab", address), ["firefox", address, "--new-tab"]);
        assert!(command_line(" ", address).is_empty());

        let file = tempfile::Builder::new().prefix("my browser").tempfile().unwrap();
        let path = file.path().to_str().unwrap();
        assert_eq!(command_line(path, address), [path, address]);
    }
}
