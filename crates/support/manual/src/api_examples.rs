//! The examples of the API's operations, as commands of curl. `assets/api-examples.txt` has them, and explains its
//! format. The site shows these commands, and a test of the program sends the same commands to a server.

use crate::schemas::{entries, items, member, resolved};
use serde_json::Value;

/// The variable with the token that an example sends, unless the example names another variable.
pub const TOKEN: &str = "CHARTER_TOKEN";
/// The variable with the server's address.
pub const SERVER: &str = "CHARTER_SERVER";
/// A body from the API's document is written on one line if it is at most this long.
const ONE_LINE_BYTES_MAX: usize = 80;

/// One request, and what its response must be.
#[derive(Debug, Default)]
pub struct Example {
    /// The method and the path, as the API's document has them: `GET /api/v1/groups/{id}`.
    pub route: String,
    /// What a reader types into a shell.
    pub command: String,
    /// The request only prepares later examples, so the site does not show it.
    pub is_preparation: bool,
    /// What a reader must know about the request, as Markdown.
    pub note: String,
    /// The error code with which a server responds that lacks what the note names.
    pub refusal: Option<String>,
    /// The values of the response that later examples use.
    pub saved: Vec<Saved>,
    /// The request is repeated until its response has these values.
    pub awaited: Vec<Awaited>,
}

/// A value of a response that becomes a variable of the shell.
#[derive(Debug)]
pub struct Saved {
    pub variable: String,
    /// A JSON pointer, such as `/token/secret`.
    pub pointer: String,
}

/// A value that a response has once the server has finished some work.
#[derive(Debug)]
pub struct Awaited {
    pub pointer: String,
    /// The value as JSON.
    pub value: String,
}

/// The parts of a command.
#[derive(Default)]
struct Request<'a> {
    method: &'a str,
    /// The path and the query, with their values.
    target: String,
    token: Option<&'a str>,
    assignments: Vec<String>,
    headers: Vec<&'a str>,
    options: Vec<&'a str>,
    body: Vec<&'a str>,
}

/// Reads the examples in their order. The OpenAPI document supplies the media types, and some of the bodies.
///
/// # Errors
///
/// The error quotes the first line that has no meaning.
pub fn parse(text: &str, document: &Value) -> Result<Vec<Example>, String> {
    let mut lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).peekable();
    let mut examples = Vec::new();
    while let Some(first) = lines.next() {
        let details: Vec<_> = std::iter::from_fn(|| lines.next_if(|line| line.starts_with("  "))).collect();
        examples.push(parse_example(first, &details, document)?);
    }
    Ok(examples)
}

fn parse_example(first: &str, details: &[&str], document: &Value) -> Result<Example, String> {
    let (method, address) = first.split_once(' ').ok_or_else(|| format!("`{first}` has no path"))?;
    let template = address.split('?').next().unwrap_or(address);
    let path = replace_parameters(template, |name, _| format!("{{{name}}}"));
    let operation = member(member(member(document, "paths"), &path), &method.to_lowercase());
    let is_public = items(operation, "security").any(|it| it.as_object().is_some_and(|it| it.is_empty()));
    let mut example = Example { route: format!("{method} {path}"), ..Example::default() };
    let mut request = Request {
        method,
        target: replace_parameters(address, |_, value| value.to_owned()),
        token: (!is_public).then_some(TOKEN),
        ..Request::default()
    };
    for line in details {
        let line = line.strip_prefix("  ").unwrap_or(line);
        let (keyword, rest) = line.split_once(' ').unwrap_or((line, ""));
        let (name, value) = rest.split_once(' ').unwrap_or((rest, ""));
        match keyword {
            "as" => request.token = Some(rest),
            "let" => request.assignments.push(format!("{name}=$({value})\n")),
            "header" => request.headers.push(rest),
            "option" => request.options.push(rest),
            "|" => request.body.push(rest),
            "prepares" => example.is_preparation = true,
            "note" => example.note += &format!("{rest} "),
            "refused" => example.refusal = Some(rest.to_owned()),
            "save" => example.saved.push(Saved { variable: name.to_owned(), pointer: value.to_owned() }),
            "await" => example.awaited.push(Awaited { pointer: name.to_owned(), value: value.to_owned() }),
            _ => return Err(format!("`{line}` below `{first}` begins with an unknown word")),
        }
    }
    example.command = command(&request, document, operation);
    Ok(example)
}

/// Replaces each `{name=value}` by what a function makes of the name and the value.
fn replace_parameters(address: &str, replacement: impl Fn(&str, &str) -> String) -> String {
    let replace = |part: &str| match part.split_once('}') {
        Some((parameter, rest)) => {
            let (name, value) = parameter.split_once('=').unwrap_or((parameter, ""));
            replacement(name, value) + rest
        }
        None => part.to_owned(),
    };
    address.split('{').map(replace).collect()
}

fn command(request: &Request<'_>, document: &Value, operation: &Value) -> String {
    let method = if request.method == "GET" { String::new() } else { format!("-X {} ", request.method) };
    let mut lines = vec![format!("curl {method}\"${SERVER}{}\"", request.target)];
    lines.extend(request.token.map(|token| format!("-H \"Authorization: Bearer ${token}\"")));
    lines.extend(request.headers.iter().map(|header| format!("-H '{header}'")));
    lines.extend(request.options.iter().map(|option| (*option).to_owned()));
    let content = entries(member(operation, "requestBody"), "content").next();
    let written = (!request.body.is_empty()).then(|| request.body.join("\n"));
    let documented = content.and_then(|(_, media)| documented_body(document, media)).map(json_text);
    if let Some(body) = written.or(documented) {
        let media_type = content.map_or("application/json", |(name, _)| name.as_str());
        lines.push(format!("-H 'Content-Type: {media_type}'"));
        lines.push(body_option(&body));
    }
    request.assignments.concat() + &lines.join(" \\\n  ")
}

/// The example is beside the body's schema, or inside the schema.
fn documented_body<'a>(document: &'a Value, media: &'a Value) -> Option<&'a Value> {
    media.get("example").or_else(|| resolved(document, member(media, "schema")).get("example"))
}

fn json_text(value: &Value) -> String {
    let one_line = value.to_string();
    if one_line.len() <= ONE_LINE_BYTES_MAX { one_line } else { format!("{value:#}") }
}

/// The shell replaces no variable between single quotes, so a body with a variable is a here-document.
fn body_option(body: &str) -> String {
    if body.contains('$') {
        return format!("-d @- <<EOF\n{body}\nEOF");
    }
    format!("-d '{}'", body.replace('\'', r"'\''").replace('\n', "\n  "))
}
