//! Captures the log output of a program, so that tests can search it.

use std::{
    io,
    sync::{Arc, Mutex, PoisonError},
};

/// A writer that stores its output in memory. Its clones share the same output.
#[derive(Debug, Clone, Default)]
pub struct CapturedOutput(Arc<Mutex<Vec<u8>>>);

impl CapturedOutput {
    /// Returns all output so far.
    pub fn bytes(&self) -> Vec<u8> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns all output so far as text.
    ///
    /// # Panics
    /// Panics if the output is not UTF-8.
    pub fn text(&self) -> String {
        String::from_utf8(self.bytes()).expect("logs are text")
    }
}

impl io::Write for CapturedOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
