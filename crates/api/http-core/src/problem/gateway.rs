//! What a gateway's refusal has besides.

use super::Problem;

impl Problem {
    /// Adds the page on which the user can ask for access.
    #[must_use]
    pub fn with_ask_url(mut self, url: Option<String>) -> Self {
        self.0.ask_url = url;
        self
    }

    /// Returns the page on which the user can ask for access.
    pub fn ask_url(&self) -> Option<&str> {
        self.0.ask_url.as_deref()
    }
}
