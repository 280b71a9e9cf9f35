//! Foreign messages on the stream never keep a follower from following the log.

use crate::{
    fake_server::{after, changed_in, line},
    faults::suspended,
    nats::NatsFixture,
    wait::{SOON, until},
};
use charter_bus_nats::subject;
use charter_events::{Event, Head, StoredEvent, UserRegistered};
use charter_follower::{Source, StaleError, StoppedError};
use charter_testkit::{history::History, rng::Rng};
use serde_json::json;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

/// Publishes a message on the log's subjects, as any other NATS client could.
async fn publish_foreign(fixture: &NatsFixture, text: &str) {
    let url = fixture.nats.url();
    let mut stream = TcpStream::connect(url.trim_start_matches("nats://")).await.unwrap();
    let subject = subject(fixture.server.control.log_id(), "grant.issued");
    let message =
        format!("CONNECT {{\"verbose\":false}}\r\nPUB {subject} {}\r\n{text}\r\nPING\r\n", text.len());
    stream.write_all(message.as_bytes()).await.unwrap();
    let mut response = Vec::new();
    while !String::from_utf8_lossy(&response).contains("PONG") {
        assert!(stream.read_buf(&mut response).await.unwrap() > 0);
    }
}

/// Creates an event that continues the server's log and was never in it.
fn forged(fixture: &NatsFixture, event: Event) -> StoredEvent {
    after(fixture.server.control.head(), &[event]).pop().unwrap()
}

/// The registration of a user that the server does not know.
fn unknown_user() -> Event {
    let mut events = History::new().user("stranger").into_events();
    let found =
        events.iter().position(|(_, event)| matches!(event, Event::UserRegistered(UserRegistered { .. })));
    events.remove(found.unwrap()).1
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn foreign_messages_on_the_stream_do_not_stop_following() {
    for what in ["no event", "another history", "an unknown event", "a contradiction"] {
        let fixture =
            NatsFixture::with(|config| (config.check_every, config.stale_max) = (SOON * 20, None)).await;
        let mut rng = Rng::new(21);
        fixture.source(Source::Nats).await;
        fixture.command(&mut rng, 5).await;
        let log_id = fixture.server.control.log_id();
        let head = fixture.server.control.head();
        let text = match what {
            "no event" => "hello".to_owned(),
            "another history" => {
                let other = Head { hash: charter_events::Hash::new([7; 32]), ..head };
                line(&after(other, &[unknown_user()])[0])
            }
            "an unknown event" => {
                let foreseen = forged(&fixture, unknown_user());
                line(&changed_in(log_id, &foreseen, |event| event.type_name = "grant.foreseen".to_owned()))
            }
            _ => line(&forged(&fixture, suspended("nobody"))),
        };
        publish_foreign(&fixture, &text).await;
        until("it has noticed", || fixture.follower.status().last_error.is_some()).await;
        for _ in 0..3 {
            fixture.command(&mut rng, 5).await;
        }
        assert_eq!(fixture.follower.status().stopped, None, "{what}");
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn forged_event_on_the_stream_is_never_confirmed() {
    let fixture = NatsFixture::with(|config| {
        config.check_every = SOON * 5;
        config.stale_max = Some(SOON * 100);
    })
    .await;
    fixture.source(Source::Nats).await;
    fixture.command(&mut Rng::new(22), 5).await;
    let decides = || fixture.follower.fresh_policy().map(drop);
    until("it decides", || decides().is_ok()).await;
    publish_foreign(&fixture, &line(&forged(&fixture, unknown_user()))).await;
    until("it has come", || fixture.follower.version() > fixture.server.control.head().offset).await;
    until("nothing is decided", || matches!(decides(), Err(StaleError::Stale { .. }))).await;
    assert_eq!(fixture.follower.status().stopped, None);
    assert_eq!(fixture.server.post("/groups", json!({"slug": "ops"})).await, 201);
    let is_over = || matches!(decides(), Err(StaleError::Stopped(StoppedError::Fork { .. })));
    until("the server contradicts", is_over).await;
}
