//! Reads a line of stdin while the program also waits for something else.

use crate::prompts::SECRET_BYTES_MAX;
use rustix::io::{ioctl_fionread, read};
use std::{io::stdin, time::Duration};

const POLL_PAUSE: Duration = Duration::from_millis(100);

/// Waits for the next line. Returns `None` if stdin can't be read. A line that is too long is returned in parts.
///
/// This reads only input that is waiting. A thread that waits in a read can't be cancelled, and would take the answer
/// to the command's next question.
pub(super) async fn next_line() -> Option<String> {
    let mut line = Vec::new();
    while (line.len() as u64) < SECRET_BYTES_MAX {
        if !has_waiting_input()? {
            tokio::time::sleep(POLL_PAUSE).await;
            // The last line of a pipe may have no line break.
            if !line.is_empty() && !has_waiting_input()? {
                break;
            }
            continue;
        }
        let mut byte = [0];
        match (read(stdin(), &mut byte).ok()?, byte) {
            (0, _) => return None,
            (_, [b'\n']) => break,
            (_, [byte]) => line.push(byte),
        }
    }
    Some(String::from_utf8_lossy(&line).into_owned())
}

fn has_waiting_input() -> Option<bool> {
    ioctl_fionread(stdin()).ok().map(|bytes| bytes > 0)
}
