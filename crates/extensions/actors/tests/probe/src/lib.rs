//! An actor for tests: it shows what a node gives it, and it fails in every way on request.
//!
//! `make guests` builds it into `probe.wasm`, beside this folder.

use charter::actor::{
    actors, alarm, env, host, sockets,
    storage::{self, Value},
    types::Address,
};
use exports::charter::probe::things;
use std::{
    hint::black_box,
    sync::atomic::{AtomicU64, Ordering},
};

// A component that defines a resource can make handles without asking the node.
wit_bindgen::generate!({
    path: "../../wit",
    inline: "
        package charter:probe;
        interface things { resource thing; }
        world probe { include charter:actor/actor@0.1.0; export things; }
    ",
    world: "charter:probe/probe",
    generate_all,
});
export!(Probe);

/// A test makes other code by replacing these bytes, so they are in the file once, and are read at run time.
static BUILD: [u8; 10] = *b"BUILD-0000";
/// The fetches of this instance. They are not stored, so they show whether an instance was kept.
static EVENTS: AtomicU64 = AtomicU64::new(0);

struct Probe;

impl things::Guest for Probe {
    type Thing = Self;
}

impl things::GuestThing for Probe {}

impl Guest for Probe {
    fn on_init() -> Result<(), String> {
        storage::execute(
            "CREATE TABLE IF NOT EXISTS counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL)",
            &[],
        )?;
        add("inits")?;
        fail_if_set("FAIL_INIT")
    }

    fn fetch(caller: Caller, request: Request) -> Result<Response, String> {
        EVENTS.fetch_add(1, Ordering::Relaxed);
        let (route, rest) = route(&request.path);
        let body = || String::from_utf8_lossy(&request.body).into_owned();
        match route {
            "state" => state(&caller),
            "add" => add("count").and_then(|()| state(&caller)),
            "env" => Ok(env::get(rest).map_or_else(|| text(404, "not set"), |value| text(200, value))),
            "headers" => {
                let lines = request.headers.iter().map(|(name, value)| format!("{name}: {value}\n"));
                Ok(text(200, lines.collect::<String>()))
            }
            "echo" => Ok(echo(&request)),
            "call" => Ok(call(&request).unwrap_or_else(|error| text(502, error))),
            "sql" => Ok(sql(&body()).map_or_else(|error| text(400, error), |rows| text(200, rows))),
            "fail" | "trap" | "loop" | "grow" => add("count").and_then(|()| fail(route)),
            "alarm" => {
                let delay: u64 = rest.parse().map_err(|_| "the delay is not a number")?;
                alarm::set(Some(host::now().saturating_add(delay)));
                state(&caller)
            }
            "handles" => {
                let count: u32 = rest.parse().map_err(|_| "the count is not a number")?;
                (0..count).for_each(|_| std::mem::forget(things::Thing::new(Self)));
                Ok(text(200, "kept"))
            }
            "broadcast" => {
                let all = sockets::all();
                let message = Message::Text(body());
                all.iter().try_for_each(|socket| sockets::send(socket, &message))?;
                Ok(text(200, all.len().to_string()))
            }
            _ => Ok(text(404, "the probe has no such path")),
        }
    }

    fn on_alarm() -> Result<(), String> {
        add("alarms")?;
        fail_if_set("FAIL_ALARM")
    }

    fn on_socket_open(socket: String, _: Caller, request: Request) -> Result<Option<Response>, String> {
        if route(&request.path).0 == "refuse" {
            return Ok(Some(text(418, "refused")));
        }
        sockets::send(&socket, &Message::Text("hello".into()))?;
        Ok(None)
    }

    fn on_socket_message(socket: String, _: Caller, message: Message) -> Result<(), String> {
        match &message {
            Message::Text(text) if text == "close" => sockets::close(&socket, 4000, "asked to close"),
            Message::Text(text) if text == "fail" => {
                sockets::send(&socket, &Message::Text("lost".into()))?;
                Err("asked to fail".into())
            }
            _ => add("count").and_then(|()| sockets::send(&socket, &message)),
        }
    }

    fn on_socket_close(_: String) -> Result<(), String> {
        add("closes")
    }
}

/// Splits a path into its first segment and the rest, without the query.
fn route(path: &str) -> (&str, &str) {
    let path = path.split_once('?').map_or(path, |(path, _)| path).trim_start_matches('/');
    path.split_once('/').unwrap_or((path, ""))
}

fn text(status: u16, body: impl Into<String>) -> Response {
    Response { status, headers: Vec::new(), body: body.into().into_bytes() }
}

fn add(counter: &str) -> Result<(), String> {
    let sql = "INSERT INTO counters VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET value = value + 1";
    storage::execute(sql, &[Value::Text(counter.into())]).map(drop)
}

fn stored(counter: &str) -> Result<i64, String> {
    let found = storage::query("SELECT value FROM counters WHERE name = ?", &[Value::Text(counter.into())])?;
    match found.rows.first().and_then(|row| row.first()) {
        None => Ok(0),
        Some(Value::Integer(value)) => Ok(*value),
        Some(_) => Err(format!("{counter} is not an integer")),
    }
}

fn state(caller: &Caller) -> Result<Response, String> {
    let caller = match caller {
        Caller::Anonymous => "anonymous".to_owned(),
        Caller::User(user) => format!("user:{}", user.username),
        Caller::Actor(actor) => format!("actor:{}/{}", actor.class, actor.name),
    };
    let mut members = vec![
        ("build", json(&String::from_utf8_lossy(black_box(&BUILD)))),
        ("events", EVENTS.load(Ordering::Relaxed).to_string()),
        ("greeting", env::get("GREETING").map_or_else(|| "null".to_owned(), |value| json(&value))),
        ("caller", json(&caller)),
        ("name", json(&host::this().name)),
    ];
    for counter in ["inits", "count", "alarms", "closes"] {
        members.push((counter, stored(counter)?.to_string()));
    }
    let members: Vec<_> = members.iter().map(|(name, value)| format!("\"{name}\":{value}")).collect();
    let headers = vec![("content-type".into(), "application/json".into())];
    Ok(Response { headers, ..text(200, format!("{{{}}}", members.join(","))) })
}

/// Returns a text as a JSON string.
fn json(text: &str) -> String {
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' | '\0'..' ' => format!("\\u{:04x}", u32::from(c)),
        _ => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

fn echo(request: &Request) -> Response {
    let replies = request.headers.iter();
    let replies =
        replies.filter_map(|(name, value)| Some((name.strip_prefix("x-reply-")?.to_owned(), value.clone())));
    Response { status: 200, headers: replies.collect(), body: request.body.clone() }
}

fn call(request: &Request) -> Result<Response, String> {
    let mut segments = request.path.splitn(5, '/').skip(2);
    let (Some(class), Some(name)) = (segments.next(), segments.next()) else {
        return Err("the path is not /call/CLASS/NAME/REST".into());
    };
    let to = Address { class: class.into(), name: name.replace("%20", " ") };
    let path = format!("/{}", segments.next().unwrap_or_default());
    actors::call(&to, &Request { path, headers: Vec::new(), ..request.clone() })
}

fn sql(statement: &str) -> Result<String, String> {
    let shown = |value: &Value| match value {
        Value::Null => "NULL".to_owned(),
        Value::Integer(number) => number.to_string(),
        Value::Real(number) => number.to_string(),
        Value::Text(text) => text.clone(),
        Value::Blob(bytes) => bytes.iter().map(|byte| format!("{byte:02x}")).collect(),
    };
    let rows = storage::query(statement, &[])?.rows;
    let lines: Vec<_> = rows.iter().map(|row| row.iter().map(shown).collect::<Vec<_>>().join("|")).collect();
    Ok(lines.join("\n"))
}

fn fail_if_set(name: &str) -> Result<(), String> {
    env::get(name).map_or(Ok(()), |_| Err(format!("{name} is set")))
}

fn fail(how: &str) -> Result<Response, String> {
    match how {
        "trap" => core::arch::wasm32::unreachable(),
        "loop" => loop {
            black_box(());
        },
        "grow" => loop {
            std::mem::forget(black_box(Vec::<u8>::with_capacity(1 << 20)));
        },
        _ => Err("asked to fail".into()),
    }
}
