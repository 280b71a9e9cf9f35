//! Reads a one-time link and the new password that goes with it.

use crate::{
    app::App,
    client::Client,
    exit::{Failure, Outcome},
};
use charter_api_types::Secret;

/// A link, and a password. Never as an argument: other users of the machine would see it.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct LinkArgs {
    /// Read the link and the new password from stdin, one on each line
    #[arg(long)]
    stdin: bool,
}

/// Creates a client without a credential.
pub(crate) fn anonymous_client(app: &App) -> Outcome<Client> {
    Client::new(app.target()?.server, None, None)
}

impl LinkArgs {
    pub(crate) fn read(self, app: &App) -> Outcome<(Secret, Secret)> {
        let given = self.stdin.then(crate::prompts::line_from_stdin).transpose()?;
        let link = app.text_or_prompt(given, "The link, or the code after `#` in it", "--stdin")?;
        let secret = code_in_link(&link);
        if secret.is_empty() {
            return Err(Failure::usage("the link has no code").hint("the code is the part after `#`"));
        }
        Ok((Secret::new(secret), app.password(self.stdin, true)?))
    }
}

/// Returns the code in a link. What mail programs put around a link is removed.
fn code_in_link(link: &str) -> &str {
    let is_around = |sign: char| sign.is_whitespace() || "\"'`<>()“”„‘’«»".contains(sign);
    link.rsplit('#').next().unwrap_or_default().trim_matches(is_around)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_link_may_be_quoted() {
        let link = "https://charter.example/invitation#chi_x";
        for text in [
            link.to_owned(),
            format!("\"{link}\""),
            format!(" <{link}> "),
            format!("“{link}”"),
            "'chi_x'".into(),
        ] {
            assert_eq!(code_in_link(&text), "chi_x", "{text}");
        }
        assert_eq!(code_in_link("\"\""), "");
    }
}
