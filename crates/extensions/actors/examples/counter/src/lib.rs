//! A counter: `POST` adds one, and `GET` reads it. Each name is a counter of its own.

use charter::actor::{env, storage};

wit_bindgen::generate!({ world: "actor" });
export!(Counter);

struct Counter;

impl Guest for Counter {
    fn on_init() -> Result<(), String> {
        storage::execute("CREATE TABLE IF NOT EXISTS counter AS SELECT 0 AS count", &[]).map(drop)
    }

    fn fetch(_caller: Caller, request: Request) -> Result<Response, String> {
        let sql = match request.method.as_str() {
            "GET" => "SELECT count FROM counter",
            "POST" => "UPDATE counter SET count = count + 1 RETURNING count",
            _ => return Ok(text(405, "Use GET or POST.\n".into())),
        };
        let rows = storage::query(sql, &[])?.rows;
        let Some(storage::Value::Integer(count)) = rows.first().and_then(|row| row.first()) else {
            return Err("the table has no count".into());
        };
        let greeting = env::get("GREETING").unwrap_or("Hello".into());
        Ok(text(200, format!("{greeting}, the count is {count}\n")))
    }

    fn on_alarm() -> Result<(), String> {
        Ok(())
    }

    fn on_socket_open(_: String, _: Caller, _: Request) -> Result<Option<Response>, String> {
        Ok(Some(text(400, "A counter has no WebSockets.\n".into())))
    }

    fn on_socket_message(_: String, _: Caller, _: Message) -> Result<(), String> {
        Ok(())
    }

    fn on_socket_close(_: String) -> Result<(), String> {
        Ok(())
    }
}

fn text(status: u16, body: String) -> Response {
    let headers = vec![("content-type".into(), "text/plain; charset=utf-8".into())];
    Response { status, headers, body: body.into() }
}
