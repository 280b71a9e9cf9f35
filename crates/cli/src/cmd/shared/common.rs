//! What several commands share: limits, confirmations, times and files.

use crate::{
    app::App,
    client::{Client, Rows},
    exit::{Failure, Outcome, ResultExt},
    output::TableLayout,
};
use charter_control::{Clock, SystemClock};
use charter_events::{InvalidName, Pattern, Slug, Timestamp};
use charter_server::input::text_file;
use charter_store::AsOf;
use serde_json::Value;
use std::{fmt::Display, io::Read, path::Path, str::FromStr};

const DOCUMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;
const SECOND_MICROS: i64 = 1_000_000;
const DAY_SECONDS: i64 = 86_400;

/// How much of a list.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct LimitArgs {
    /// Print at most this many rows
    #[arg(long, default_value_t = 1000, value_name = "ROWS")]
    pub(crate) limit: usize,
}

/// Which earlier version, if any.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct AsOfArgs {
    /// Use an earlier version: an offset, a time such as 2026-03-01T12:00:00Z, or how long ago, such as `90m` or `30d`.
    /// Needs `core.audit.read`
    #[arg(long, value_name = "OFFSET|TIME", value_parser = parse_version)]
    as_of: Option<AsOf>,
}

impl AsOfArgs {
    /// Selects the current state.
    pub(crate) const NOW: Self = Self { as_of: None };

    /// Whether the current state is selected.
    pub(crate) const fn is_now(self) -> bool {
        self.as_of.is_none()
    }

    /// Returns the query parameter that selects the version.
    pub(crate) fn query(self) -> Vec<(&'static str, String)> {
        self.as_of.map(|as_of| ("as_of", as_of.to_string())).into_iter().collect()
    }
}

/// What of a list, and in which order.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct SearchArgs {
    /// Only those with this text in a name; case and accents don't matter
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Sort by `name`, `created` or `changed`; groups and roles also by `slug`, objects by `type`. `-created` reverses
    /// the order
    #[arg(long, value_name = "ORDER", allow_hyphen_values = true)]
    sort: Option<String>,
}

impl SearchArgs {
    /// Returns the query parameters of the search.
    pub(crate) fn query(self) -> Vec<(&'static str, String)> {
        let search = self.search.map(|text| ("q", text));
        search.into_iter().chain(self.sort.map(|order| ("sort", order))).collect()
    }
}

/// The confirmation of a change that can't be undone easily.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct ConfirmArgs {
    /// Don't ask for confirmation
    #[arg(short, long)]
    pub(crate) yes: bool,
}

/// Reads a list and prints it.
pub(crate) async fn list(
    app: &App,
    client: &Client,
    path: &str,
    query: &[(&str, String)],
    (limit, shape): (LimitArgs, &TableLayout),
) -> Outcome<()> {
    let Rows { rows, has_more } = client.list(path, query, limit.limit).await?;
    app.out.rows(shape, &rows)?;
    if has_more {
        note_more(app, limit.limit);
    }
    Ok(())
}

/// Notes that a list has more rows than were printed.
pub(crate) fn note_more(app: &App, limit: usize) {
    app.out.note(&format!("Only the first {limit} are shown. `--limit` shows more."));
}

/// Formats a number with its noun.
pub(crate) fn counted<N: Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    if count == N::from(1) { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

/// Returns the name of a user, who may also be written like a subject, as `user:alice`.
pub(crate) fn without_user_prefix(text: &str) -> &str {
    text.strip_prefix("user:").unwrap_or(text)
}

/// Returns a user as the API names them. `me` is the caller, and `user:me` a user with that name.
pub(crate) async fn user_name(client: &Client, text: &str) -> Outcome<String> {
    if text != "me" {
        return Ok(without_user_prefix(text).to_owned());
    }
    let me = client.get("/user/me", &[]).await?.body;
    let id = me.pointer("/user/id").and_then(Value::as_str).map(str::to_owned);
    id.ok_or_else(|| Failure::error("the server's response does not name you"))
}

/// Parses the name of a new user. `me` would be ambiguous.
pub(crate) fn parse_username(text: &str) -> Result<Slug, String> {
    if text == "me" {
        return Err("choose another name: commands use `me` for the user who is signed in".to_owned());
    }
    text.parse().map_err(|error: InvalidName| error.to_string())
}

/// Parses a permission. If it is another argument or several permissions, the error says how to write them.
pub(crate) fn parse_permission<T: FromStr<Err = InvalidName>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: InvalidName| match text {
        _ if text.contains(',') => "repeat `-p` for each permission".to_owned(),
        _ if text.contains(':') => {
            "this looks like an object; the order is USER PERMISSION OBJECT".to_owned()
        }
        _ if text.parse::<Pattern>().is_ok() => {
            "wildcards go into roles: create one with `charter role create`, and grant it with `--role`"
                .to_owned()
        }
        _ => error.to_string(),
    })
}

pub(crate) fn now() -> Timestamp {
    SystemClock.now()
}

/// Parses the start of something: RFC 3339, a duration from now such as `90m`, or a date, which is its start in UTC.
pub(crate) fn parse_start(text: &str) -> Result<Timestamp, String> {
    start_of_date(text).map_or_else(|| time_from(text, now()), Ok)
}

/// Parses the end of something: the same, but a date is its end.
pub(crate) fn parse_end(text: &str) -> Result<Timestamp, String> {
    end_of_date(text).map_or_else(|| time_from(text, now()), Ok)
}

/// Parses a version of the log: an offset, a time, or a duration before now.
pub(crate) fn parse_version(text: &str) -> Result<AsOf, String> {
    text.parse().or_else(|_| past_time_from(text, now()).map(AsOf::Time)).map_err(|_| {
        "use an offset, a time such as 2026-03-01T12:00:00Z, or how long ago, such as 90m, 12h or 30d"
            .to_owned()
    })
}

/// Parses the first version of a range. A date is its start in UTC.
pub(crate) fn parse_first_version(text: &str) -> Result<AsOf, String> {
    start_of_date(text).map_or_else(|| parse_version(text), |time| Ok(AsOf::Time(time)))
}

/// Parses the last version of a range. A date is its end in UTC, or now if it has not ended.
pub(crate) fn parse_last_version(text: &str) -> Result<AsOf, String> {
    end_of_date(text).map_or_else(|| parse_version(text), |time| Ok(AsOf::Time(time.min(now()))))
}

fn start_of_date(text: &str) -> Option<Timestamp> {
    if text.len() == "2026-12-31".len() { format!("{text}T00:00:00Z").parse().ok() } else { None }
}

fn end_of_date(text: &str) -> Option<Timestamp> {
    start_of_date(text).map(|start| start.saturating_add_micros(DAY_SECONDS * SECOND_MICROS - SECOND_MICROS))
}

fn past_time_from(text: &str, now: Timestamp) -> Result<Timestamp, String> {
    if text.parse::<Timestamp>().is_ok() {
        return time_from(text, now);
    }
    let span = time_from(text, now)?.as_micros().saturating_sub(now.as_micros());
    Ok(now.saturating_add_micros(-span))
}

fn time_from(text: &str, now: Timestamp) -> Result<Timestamp, String> {
    let unit = |unit: char| match unit {
        's' => Some(1),
        'm' => Some(60),
        'h' => Some(3_600),
        'd' => Some(DAY_SECONDS),
        'w' => Some(604_800),
        _ => None,
    };
    let relative = text.char_indices().last().and_then(|(at, last)| {
        let count: i64 = text.get(..at)?.parse().ok().filter(|c| *c >= 0)?;
        count.checked_mul(unit(last)?)?.checked_mul(SECOND_MICROS)
    });
    match relative {
        Some(micros) => Ok(now.saturating_add_micros(micros)),
        None => text.parse().map_err(|_| {
            "use a date such as 2026-12-31, a time such as 2026-03-01T12:00:00Z, or a duration such as 90m, 12h or 30d"
                .to_owned()
        }),
    }
}

/// Reads a text from a file, or from stdin if the path is `-`.
pub(crate) fn read_document(path: &Path) -> Outcome<String> {
    read_text(path, DOCUMENT_BYTES_MAX)
}

/// Reads a file, or stdin if the path is `-`. It is a usage error if there are more bytes than this.
pub(crate) fn read_text(path: &Path, bytes_max: u64) -> Outcome<String> {
    let what = format!("read `{}`", path.display());
    let mut bytes = Vec::new();
    let count = if path == Path::new("-") {
        std::io::stdin().lock().take(bytes_max.saturating_add(1)).read_to_end(&mut bytes)
    } else {
        std::fs::File::open(path).and_then(|f| f.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes))
    };
    if count.context(&what)? as u64 > bytes_max {
        return Err(Failure::usage(format!("`{}` is larger than {bytes_max} bytes", path.display())));
    }
    Ok(text_file::decode(path, &bytes)?)
}

/// Whether a member of a response is present and true.
pub(crate) fn is_true(value: &Value, member: &str) -> bool {
    value.get(member) == Some(&Value::Bool(true))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_is_absolute_or_relative_to_now() {
        let now: Timestamp = "2026-03-01T12:00:00Z".parse().unwrap();
        for (text, expected) in [
            ("90m", "2026-03-01T13:30:00Z"),
            ("12h", "2026-03-02T00:00:00Z"),
            ("30d", "2026-03-31T12:00:00Z"),
            ("0s", "2026-03-01T12:00:00Z"),
            ("2027-01-01T00:00:00+01:00", "2026-12-31T23:00:00Z"),
        ] {
            assert_eq!(time_from(text, now).unwrap().to_string(), expected, "{text}");
        }
        for (text, expected) in
            [("90m", "2026-03-01T10:30:00Z"), ("2026-02-01T00:00:00Z", "2026-02-01T00:00:00Z")]
        {
            assert_eq!(past_time_from(text, now).unwrap().to_string(), expected, "{text}");
        }
        for text in ["", "m", "-5m", "5y", "tomorrow", "2026-03-01", "99999999999999999999d"] {
            assert!(time_from(text, now).is_err(), "{text}");
        }
    }

    #[test]
    fn date_is_its_start_or_its_end() {
        assert_eq!(parse_start("2026-12-31").unwrap().to_string(), "2026-12-31T00:00:00Z");
        assert_eq!(parse_end("2026-12-31").unwrap().to_string(), "2026-12-31T23:59:59Z");
        assert_eq!(parse_first_version("2024-02-29").unwrap().to_string(), "2024-02-29T00:00:00Z");
        assert_eq!(parse_last_version("2024-02-29").unwrap().to_string(), "2024-02-29T23:59:59Z");
        for text in ["2026-02-30", "31.12.2026", "2026-12-1", "2026-12-31T"] {
            assert!(parse_end(text).is_err(), "{text}");
        }
    }

    #[test]
    fn user_may_be_written_like_a_subject() {
        assert_eq!(["alice", "user:alice", "user:me"].map(without_user_prefix), ["alice", "alice", "me"]);
        assert!(parse_username("me").is_err() && parse_username("mei").is_ok());
    }
}
