//! The call `feed`, and its pages as lines of text.

use charter_client::application::{Charter, Error, FeedOptions, FeedPage};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub(crate) struct Following {
    permission: String,
    #[serde(rename = "type")]
    object_type: Option<String>,
    within: Option<String>,
    start: Option<String>,
    cursor: Option<String>,
    pages: usize,
}

impl Following {
    pub(crate) async fn follow(self, client: &Charter) -> Result<Value, Error> {
        let Self { permission, object_type, within, start, cursor, pages } = self;
        let start_now = start.as_deref() == Some("now");
        let mut feed = client.feed(permission, FeedOptions { object_type, within, start_now, cursor });
        let mut lines = Vec::new();
        let mut last_cursor = None;
        for _ in 0..pages {
            let page = feed.next_page().await?;
            lines.extend(describe(&page));
            last_cursor = Some(page.cursor);
        }
        Ok(json!({"lines": lines, "cursor": last_cursor}))
    }
}

fn describe(page: &FeedPage) -> Vec<String> {
    let mut lines = Vec::new();
    if page.reset {
        lines.push("reset".to_owned());
    }
    for change in &page.changes {
        let cause = format!("{:?}", change.cause.kind).to_lowercase();
        let lost = change.lost.iter().map(|row| ('-', row));
        let gained = change.gained.iter().map(|row| ('+', row));
        for (sign, row) in lost.chain(gained) {
            let Some(user) = &row.user else { continue };
            let object_type = row.object_type.as_deref().unwrap_or_default();
            let object = row.object.as_deref().unwrap_or_default();
            let cause = if row.renamed { "renamed" } else { &cause };
            lines.push(format!("{sign}{user} {object_type}:{object} {cause}"));
        }
    }
    if let Some(outage) = &page.outage {
        lines.push(outage.code().to_owned());
    }
    if page.caught_up {
        lines.push("caught_up".to_owned());
    }
    lines
}
