//! Writes the OpenAPI document as Markdown: a page for each group of routes, and a page of the types.

use crate::{
    addresses::{address_of, slug},
    api_examples::{self, Example},
    schemas::{self, cell, entries, items, member, resolved, text},
};
use serde_json::Value;
use std::collections::BTreeMap;

const INTRODUCTION: &str = "This is one group of [the API's routes](../reference/routes.md). Every route can also \
    respond with [an error](types.md#problembody), which has [a code](../reference/errors.md). In the examples, \
    `$CHARTER_SERVER` is the server's address, and `$CHARTER_TOKEN` is an administrator's \
    [API token](../administer/accounts.md). `$SESSION` is the secret of their recent sign-in. \
    Other examples create the names, such as `alice` and `server:s1`.";
pub(crate) const EXAMPLES: &str = include_str!("../assets/api-examples.txt");

#[derive(Default)]
pub(crate) struct Api {
    /// The Markdown of each page, by the path that it would have in the repository.
    pub(crate) pages: BTreeMap<String, String>,
    /// The address of each route's description.
    pub(crate) routes: BTreeMap<String, String>,
}

pub(crate) fn describe(document: &Value) -> Api {
    let mut api = Api::default();
    // A test fails if the file can't be read, or lacks an operation.
    let examples = api_examples::parse(EXAMPLES, document).unwrap_or_default();
    for (path, methods) in entries(document, "paths") {
        for (method, operation) in methods.as_object().into_iter().flatten() {
            let group = items(operation, "tags").find_map(Value::as_str).unwrap_or("other");
            let page = format!("docs/api/{}.md", slug(group));
            let route = format!("{} {path}", method.to_uppercase());
            api.routes.insert(route.clone(), format!("{}#{}", address_of(&page), slug(&route)));
            let markdown =
                api.pages.entry(page).or_insert_with(|| format!("# API: {group}\n\n{INTRODUCTION}\n\n"));
            let example = example_of(&route, &examples).unwrap_or_default();
            *markdown += &format!("## {route}\n\n{}", describe_operation(document, operation, &example));
        }
    }
    let mut types =
        "# API: types\n\nThe [routes](../reference/routes.md) take and return these types.\n\n".to_owned();
    for (name, schema) in entries(member(document, "components"), "schemas") {
        types += &format!("## {name}\n\n{}\n\n{}", text(schema, "description"), schemas::describe(schema));
    }
    api.pages.insert("docs/api/types.md".to_owned(), types);
    api
}

/// Returns a route's command, followed by its note and by where the values of its variables come from.
fn example_of(route: &str, examples: &[Example]) -> Option<String> {
    let position = examples.iter().position(|it| it.route == route && !it.is_preparation)?;
    let example = examples.get(position)?;
    let mut markdown = format!("```sh\n{}\n```\n\n{}", example.command, example.note);
    if let Some(code) = &example.refusal {
        markdown += &format!("Otherwise the response is the error `{code}`. ");
    }
    let mut variables = Vec::new();
    for after_dollar in example.command.split('$').skip(1) {
        let variable = after_dollar.split(|c: char| !c.is_ascii_uppercase() && c != '_').next()?;
        if variable != api_examples::TOKEN && !variables.contains(&variable) {
            variables.push(variable);
        }
    }
    let earlier = examples.get(..position)?;
    markdown.extend(variables.iter().filter_map(|variable| origin_of(variable, earlier)));
    Some(markdown + "\n\n")
}

fn origin_of(variable: &str, earlier: &[Example]) -> Option<String> {
    earlier.iter().rev().find_map(|example| {
        let saved = example.saved.iter().find(|saved| saved.variable == variable)?;
        let place = saved.pointer.trim_start_matches('/').replace("/0", "[0]").replace('/', ".");
        Some(format!("`${variable}` is `{place}` in the response of `{}`. ", example.route))
    })
}

fn describe_operation(document: &Value, operation: &Value, example: &str) -> String {
    let mut markdown =
        format!("{} {}\n\n{example}", text(operation, "summary"), text(operation, "description"));
    // Most routes have the same headers, so those come last.
    let (headers, in_address): (Vec<_>, Vec<_>) =
        items(operation, "parameters").partition(|it| text(it, "in") == "header");
    markdown += &parameters("Parameters", &in_address);
    if let Some(request) = operation.get("requestBody") {
        markdown += &body(document, "Request body", request);
    }
    for (status, response) in entries(operation, "responses").filter(|(status, _)| *status != "default") {
        let response = resolved(document, response);
        markdown += &body(document, &format!("Response {status}"), response);
        if let Some((_, content)) = entries(response, "content").next() {
            markdown += &schemas::example(resolved(document, member(content, "schema")));
            markdown += &schemas::example(content);
        }
    }
    markdown + &parameters("Request headers", &headers)
}

fn parameters(title: &str, list: &[&Value]) -> String {
    let mut markdown = String::new();
    for parameter in list {
        if markdown.is_empty() {
            markdown = format!("**{title}:**\n\n| name | type | meaning |\n|---|---|---|\n");
        }
        markdown += &format!(
            "| `{}`<br>*{}{}* | {} | {} |\n",
            text(parameter, "name"),
            text(parameter, "in"),
            if member(parameter, "required") == true { ", required" } else { "" },
            cell(&schemas::type_of(member(parameter, "schema"))),
            cell(text(parameter, "description")),
        );
    }
    markdown + "\n"
}

fn body(document: &Value, title: &str, body: &Value) -> String {
    let mut markdown = format!("**{title}:** {}", text(body, "description"));
    let mut details = String::new();
    for (media_type, content) in entries(body, "content") {
        let schema = member(content, "schema");
        markdown += &format!("<br>{} as `{media_type}`", schemas::type_of(schema));
        if details.is_empty() {
            details = schemas::members(resolved(document, schema));
        }
    }
    format!("{markdown}\n\n{details}")
}
