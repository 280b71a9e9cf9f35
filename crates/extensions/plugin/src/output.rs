//! Turns what a plugin prints into lines of this process's log. A plugin whose output is not read would block.

use charter_input::has_reserved_key;
use serde_json::{Map, Value};
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, PoisonError},
};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};
use tracing::Level;

/// Longer lines are read in pieces.
pub(crate) const LINE_BYTES_MAX: usize = 64 * 1024;
const KEPT_LINES_MAX: usize = 10;
const KEPT_LINE_CHARS_MAX: usize = 300;

/// Returns the next line, or `None` once nothing more can be read.
pub(crate) async fn next_line(pipe: &mut (impl AsyncBufRead + Unpin)) -> Option<Vec<u8>> {
    let mut line = Vec::new();
    let count = pipe.take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut line).await.ok()?;
    (count > 0).then_some(line)
}

#[derive(Clone)]
pub(crate) struct PluginLog {
    name: String,
    cookie: &'static str,
    last_lines: Arc<Mutex<VecDeque<String>>>,
}

impl PluginLog {
    pub(crate) fn new(name: &str, cookie: &'static str) -> Self {
        Self { name: name.to_owned(), cookie, last_lines: Arc::default() }
    }

    pub(crate) fn last_lines(&self) -> Vec<String> {
        self.last_lines.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
    }

    fn keep(&self, text: &str) {
        let mut lines = self.last_lines.lock().unwrap_or_else(PoisonError::into_inner);
        if lines.len() == KEPT_LINES_MAX {
            lines.pop_front();
        }
        lines.push_back(text.trim().chars().take(KEPT_LINE_CHARS_MAX).collect());
    }

    pub(crate) fn write(&self, line: &str) {
        let (level, text) = level_and_text(line.trim_end());
        // Without control characters a plugin can't forge a line of the host's.
        let text = text.replace(self.cookie, "[cookie]").replace(char::is_control, " ");
        if text.is_empty() {
            return;
        }
        self.keep(&text);
        let module = &self.name;
        match level {
            Level::ERROR => tracing::error!(target: "charter::module", %module, "{text}"),
            Level::WARN => tracing::warn!(target: "charter::module", %module, "{text}"),
            Level::INFO => tracing::info!(target: "charter::module", %module, "{text}"),
            _ => tracing::debug!(target: "charter::module", %module, "{text}"),
        }
    }
}

/// Reads a line of hclog's JSON, a line with a prefix such as `[WARN]`, or plain text.
fn level_and_text(line: &str) -> (Level, String) {
    if !has_reserved_key(line.as_bytes())
        && let Ok(entry) = serde_json::from_str::<Map<String, Value>>(line)
        && let Some(message) = entry.get("@message").and_then(Value::as_str)
    {
        let level = entry.get("@level").and_then(|level| level.as_str()?.parse().ok());
        let mut text = message.to_owned();
        text.extend(
            entry
                .iter()
                .filter(|(key, _)| !key.starts_with('@'))
                .map(|(key, value)| format!(" {key}={value}")),
        );
        return (level.unwrap_or(Level::INFO), text);
    }
    if let Some((level, text)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']'))
        && level.bytes().all(|byte| byte.is_ascii_uppercase())
        && let Ok(level) = level.parse()
    {
        return (level, text.trim_start().to_owned());
    }
    let is_crash = line.starts_with("panic: ") || line.starts_with("fatal error: ");
    (if is_crash { Level::ERROR } else { Level::INFO }, line.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_keep_their_level_and_fields() {
        let nested = r#"{"@message":"m","a":{"$serde_json::private::RawValue":"[]"}}"#;
        for (line, level, text) in [
            (nested, Level::INFO, nested),
            (r#"{"@level":"warn","@message":"slow","@timestamp":"t","ms":7}"#, Level::WARN, "slow ms=7"),
            ("[ERROR] no disk", Level::ERROR, "no disk"),
            ("[1] first", Level::INFO, "[1] first"),
            ("panic: nil", Level::ERROR, "panic: nil"),
            (r#"{"a":1}"#, Level::INFO, r#"{"a":1}"#),
        ] {
            assert_eq!(level_and_text(line), (level, text.to_owned()));
        }
    }
}
