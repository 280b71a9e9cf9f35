//! `charter feed`: prints who gains and loses a permission, or publishes these changes to subjects of JetStream.

mod interruption;
mod message;
mod options;
mod pages;
mod publisher;
mod retries;
mod state_size;

pub(crate) use options::Args;

use super::follow::nats_config;
use crate::{
    app::App,
    exit::{Exit, Failure, Outcome},
    output::Format,
};
use charter_bus_nats::{Bus, NatsConfig};
use charter_events::PermissionKey;
use charter_server::shutdown_signal;
use futures_util::future::try_join_all;
use interruption::Interruption;
use message::{CloudEvent, Links, Message, lines_of};
use options::SubjectPattern;
use pages::{Pages, Position};
use publisher::Publisher;
use retries::Retries;
use std::sync::atomic::AtomicUsize;

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    if matches!(app.out.format(), Format::Csv | Format::Name) {
        return Err(Failure::usage("a feed is printed as lines or as CloudEvents").hint("use `-o jsonl`"));
    }
    args.require_subject_for_each_permission()?;
    let shutdown = shutdown_signal()?;
    if let Some(pattern) = &args.publish {
        tokio::select! {
            ended = publish_all(app, &args, pattern) => ended?,
            () = shutdown => {}
        }
    } else if let Some(permission) = args.permissions.first() {
        let mut pages = Pages::new(app, &args, permission)?;
        tokio::select! {
            ended = print_feed(app, &args, permission, &mut pages) => ended?,
            () = shutdown => {}
        }
        if let Some(cursor) = &pages.position.cursor {
            app.out.note(&format!("`--cursor {cursor}` continues from here."));
        }
    }
    Ok(Exit::Done)
}

async fn print_feed(
    app: &App,
    args: &Args,
    permission: &PermissionKey,
    pages: &mut Pages<'_>,
) -> Outcome<()> {
    let working_feeds = AtomicUsize::new(1);
    let mut retries = Retries::new(app, args.follow, String::new(), &working_feeds);
    loop {
        let page = match pages.read().await {
            Ok(page) => page,
            Err(interruption) => {
                retries.wait_after(interruption).await?;
                continue;
            }
        };
        retries.note_progress();
        for message in page.messages {
            let position = Position::after(&message);
            print(app, message, permission)?;
            pages.position = position;
        }
        pages.position.cursor = Some(page.cursor);
        if page.is_caught_up && !args.follow {
            return Ok(());
        }
    }
}

fn print(app: &App, message: Message, permission: &PermissionKey) -> Outcome<()> {
    match (app.out.format(), message) {
        (Format::Table, Message::Changed(change)) => {
            lines_of(&change).iter().try_for_each(|line| app.out.endless_line(line))
        }
        (Format::Table, _) => Ok(()),
        (_, message) => {
            app.out.endless_line(&CloudEvent::new(message, permission, Links::default())?.to_json()?)
        }
    }
}

async fn publish_all(app: &App, args: &Args, pattern: &SubjectPattern) -> Outcome<()> {
    let config = nats_config(args.nats_url.as_ref(), args.nats_credentials.clone(), "charter feed")?
        .ok_or_else(|| Failure::usage("`--publish` needs a NATS server").hint("set `CHARTER_NATS_URL`"))?;
    let working_feeds = AtomicUsize::new(args.permissions.len());
    let mut feeds = Vec::new();
    for permission in &args.permissions {
        let subject = pattern.subject_of(permission)?;
        let prefix = if args.permissions.len() > 1 { format!("{subject}: ") } else { String::new() };
        feeds.push(PublishedFeed {
            pages: Pages::new(app, args, permission)?,
            publisher: Publisher::new(app, args, permission, subject),
            retries: Retries::new(app, args.follow, prefix, &working_feeds),
        });
    }
    let bus = connect(app, args, &config).await?;
    try_join_all(feeds.into_iter().map(|feed| feed.run(&bus))).await.map(drop)
}

async fn connect(app: &App, args: &Args, config: &NatsConfig) -> Outcome<Bus> {
    let working_feeds = AtomicUsize::new(1);
    let mut retries = Retries::new(app, args.follow, String::new(), &working_feeds);
    loop {
        match charter_bus_nats::connect(config).await {
            Ok(bus) => return Ok(bus),
            Err(error) => retries.wait_after(Interruption::from(error)).await?,
        }
    }
}

struct PublishedFeed<'a> {
    pages: Pages<'a>,
    publisher: Publisher<'a>,
    retries: Retries<'a>,
}

impl PublishedFeed<'_> {
    async fn run(mut self, bus: &Bus) -> Outcome<()> {
        loop {
            let on_progress = || self.retries.note_progress();
            match self.publisher.publish_pages(bus.clone(), &mut self.pages, on_progress).await {
                Ok(()) => return Ok(()),
                Err(interruption) => self.retries.wait_after(interruption).await?,
            }
        }
    }
}
