//! The stream's description as an AsyncAPI 3.1 document, from the event types it carries. Owns the document's form; the
//! payloads' schemas are the files of `event-schemas`, which it refers to. Must not touch a file.
//!
//! The examples are made by the code that publishes events, so their headers and hashes are valid.

use crate::message::Message;
use charter_events::{
    Actor, CommandId, CommandMeta, EventId, Hash, LogId, Offset, StoredEvent, Timestamp, UserId, Via,
};
use charter_store::chain;
use serde_json::Value;
use std::{collections::BTreeMap, fmt::Write};

const HEAD: &str = include_str!("head.yaml");
const TAIL: &str = include_str!("tail.yaml");

/// One version of an event type, as the document shows it.
#[derive(Debug, Clone)]
pub struct EventDoc {
    /// The event type, such as `grant.issued`.
    pub type_name: String,
    /// The version of the payload.
    pub schema: u16,
    /// One sentence about what the event records.
    pub summary: String,
    /// An example payload as JSON. Whitespace is removed.
    pub example: String,
}

/// Writes the document as YAML. It refers to the payload schemas as files beside it, `<type>.v<version>.json`.
///
/// # Errors
/// Fails if an example is not JSON or exceeds the limits of an event.
pub fn asyncapi(events: &[EventDoc]) -> Result<String, charter_store::BoxError> {
    let mut types = BTreeMap::<&str, Vec<&EventDoc>>::new();
    for event in events {
        types.entry(&event.type_name).or_default().push(event);
    }
    let mut text = HEAD.to_owned();
    text.push_str("channels:\n");
    for (name, versions) in &types {
        channel(&mut text, name, versions)?;
    }
    text.push_str("operations:\n");
    for (name, versions) in &types {
        operation(&mut text, name, versions)?;
    }
    text.push_str("components:\n  messages:\n");
    for event in types.values().flatten() {
        message(&mut text, event)?;
    }
    text.push_str(TAIL);
    Ok(text)
}

fn channel(text: &mut String, name: &str, versions: &[&EventDoc]) -> std::fmt::Result {
    write!(
        text,
        "  {name}:
    address: charter.{{log}}.{name}
    title: {name}
    description: {}
    servers:
      - $ref: '#/servers/nats'
    parameters:
      log:
        $ref: '#/components/parameters/log'
    messages:
",
        quoted(versions.last().map_or("", |event| &event.summary))
    )?;
    for EventDoc { schema, .. } in versions {
        write!(text, "      v{schema}:\n        $ref: '#/components/messages/{name}.v{schema}'\n")?;
    }
    Ok(())
}

fn operation(text: &mut String, name: &str, versions: &[&EventDoc]) -> std::fmt::Result {
    write!(
        text,
        "  {name}:
    action: send
    summary: Charter publishes each `{name}`.
    description: In the order of the log, each once, when it is durable.
    channel:
      $ref: '#/channels/{name}'
    messages:
"
    )?;
    for EventDoc { schema, .. } in versions {
        writeln!(text, "      - $ref: '#/channels/{name}/messages/v{schema}'")?;
    }
    Ok(())
}

fn message(text: &mut String, event: &EventDoc) -> Result<(), charter_store::BoxError> {
    let EventDoc { type_name: name, schema, summary, .. } = event;
    let (headers, payload) = example(event)?;
    write!(
        text,
        "    {name}.v{schema}:
      name: {name}.v{schema}
      title: {name}, version {schema}
      summary: {}
      contentType: application/json
      headers:
        type: object
        allOf:
          - $ref: '#/components/schemas/headers'
          - properties:
              ce-type:
                const: charter.{name}.v{schema}
      payload:
        type: object
        allOf:
          - $ref: '#/components/schemas/envelope'
          - properties:
              type:
                const: {name}
              schema:
                const: {schema}
              payload:
                $ref: './{name}.v{schema}.json'
      examples:
        - name: example
          summary: The first event of a log, by a user.
          headers:
",
        quoted(summary)
    )?;
    for (header, value) in headers {
        writeln!(text, "            {header}: {}", quoted(&value))?;
    }
    writeln!(text, "          payload: {payload}")?;
    Ok(())
}

/// Builds the example as the first event of a log. Returns its headers by name, and its JSON body, which is valid YAML.
fn example(event: &EventDoc) -> Result<(BTreeMap<String, String>, String), charter_store::BoxError> {
    let id = |number: u128| 0x0193_5f3a_7c00_7000_8000_0000_0000_0000 + number;
    let log_id = LogId::from_u128(id(1));
    let mut stored = StoredEvent {
        offset: Offset::new(1).unwrap_or_default(),
        event_id: EventId::from_u128(id(2)),
        command: CommandMeta {
            command_id: CommandId::from_u128(id(3)),
            actor: Actor::User(UserId::from_u128(id(4))),
            via: Via::Api,
            request_id: Some("req-1".to_owned()),
            reason: Some("an example".to_owned()),
        },
        command_index: 0,
        command_size: 1,
        type_name: event.type_name.clone(),
        schema: event.schema,
        recorded_at: Timestamp::from_micros(1_772_366_400_000_000).unwrap_or_default(),
        payload: compact(&event.example).into_bytes(),
        prev_hash: Hash::ZERO,
        hash: Hash::ZERO,
    };
    stored.hash = chain::hash(log_id, &stored);
    let message = Message::new(log_id, &stored)?;
    let values = |(name, values): (&async_nats::HeaderName, &Vec<async_nats::HeaderValue>)| {
        values.first().map(|value| (name.to_string(), value.to_string()))
    };
    Ok((message.headers.iter().filter_map(values).collect(), String::from_utf8(message.body)?))
}

/// Removes the whitespace between JSON tokens.
fn compact(json: &str) -> String {
    let mut in_text = false;
    let mut escaped = false;
    json.trim()
        .chars()
        .filter(|&c| {
            let keep = in_text || !c.is_ascii_whitespace();
            if c == '"' && !escaped {
                in_text = !in_text;
            }
            escaped = in_text && c == '\\' && !escaped;
            keep
        })
        .collect()
}

/// Quotes a string for one line of YAML.
fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::read_body;

    fn event_doc() -> EventDoc {
        let example =
            "{\n  \"group\": \"01935f3a-7c00-7000-8020-a11ce0000020\",\n  \"name\": \"a \\\" b\"\n}\n";
        EventDoc {
            type_name: "group.renamed".into(),
            schema: 1,
            summary: "A group: \"renamed\".".into(),
            example: example.into(),
        }
    }

    #[test]
    fn compact_removes_insignificant_whitespace() {
        assert_eq!(compact(" {\n \"a b\" : [ 1, \"c\\\" d\\\\\" ] }\n"), r#"{"a b":[1,"c\" d\\"]}"#);
    }

    #[test]
    fn example_message_has_a_valid_hash() {
        let (headers, body) = example(&event_doc()).unwrap();
        let event = read_body(body.as_bytes()).unwrap();
        let log_id = LogId::from_u128(0x0193_5f3a_7c00_7000_8000_0000_0000_0001);
        assert_eq!(chain::hash(log_id, &event), event.hash);
        assert_eq!(headers.get("charter-hash"), Some(&event.hash.to_string()));
        assert!(event.decode().is_ok());
    }

    #[test]
    fn example_that_is_not_json_is_rejected() {
        let event = EventDoc { example: "{".into(), ..event_doc() };
        assert!(asyncapi(&[event]).is_err());
    }

    #[test]
    fn each_version_is_listed_in_the_channel_of_its_type() {
        let next = EventDoc { schema: 2, ..event_doc() };
        let text = asyncapi(&[event_doc(), next]).unwrap();
        for part in [
            "  group.renamed:\n    address: charter.{log}.group.renamed\n",
            "      v2:\n        $ref: '#/components/messages/group.renamed.v2'\n",
            "      - $ref: '#/channels/group.renamed/messages/v1'\n",
            "                $ref: './group.renamed.v2.json'\n",
            "    description: \"A group: \\\"renamed\\\".\"\n",
        ] {
            assert!(text.contains(part), "{part}");
        }
    }
}
