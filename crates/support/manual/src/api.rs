//! Writes the OpenAPI document as Markdown: a page for each group of routes, and a page of the types.

use crate::{
    addresses::{address_of, slug},
    schemas::{self, cell, entries, items, member, text},
};
use serde_json::Value;
use std::collections::BTreeMap;

const INTRODUCTION: &str = "This is one group of [the API's routes](../reference/routes.md). Every route can also \
    respond with [an error](types.md#problembody), which has [a code](../reference/errors.md).";

#[derive(Default)]
pub(crate) struct Api {
    /// The Markdown of each page, by the path that it would have in the repository.
    pub(crate) pages: BTreeMap<String, String>,
    /// The address of each route's description.
    pub(crate) routes: BTreeMap<String, String>,
}

pub(crate) fn describe(document: &Value) -> Api {
    let mut api = Api::default();
    for (path, methods) in entries(document, "paths") {
        for (method, operation) in methods.as_object().into_iter().flatten() {
            let group = items(operation, "tags").find_map(Value::as_str).unwrap_or("other");
            let page = format!("docs/api/{}.md", slug(group));
            let route = format!("{} {path}", method.to_uppercase());
            api.routes.insert(route.clone(), format!("{}#{}", address_of(&page), slug(&route)));
            let markdown =
                api.pages.entry(page).or_insert_with(|| format!("# API: {group}\n\n{INTRODUCTION}\n\n"));
            *markdown += &format!("## {route}\n\n{}", describe_operation(document, operation));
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

fn describe_operation(document: &Value, operation: &Value) -> String {
    let mut markdown = format!("{} {}\n\n", text(operation, "summary"), text(operation, "description"));
    // Most routes have the same headers, so those come last.
    let (headers, in_address): (Vec<_>, Vec<_>) =
        items(operation, "parameters").partition(|it| text(it, "in") == "header");
    markdown += &parameters("Parameters", &in_address);
    if let Some(request) = operation.get("requestBody") {
        markdown += &body(document, "Request body", request);
    }
    for (status, response) in entries(operation, "responses").filter(|(status, _)| *status != "default") {
        markdown += &body(document, &format!("Response {status}"), resolved(document, response));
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
            details = schemas::members(resolved(document, schema)) + &schemas::example(content);
        }
    }
    format!("{markdown}\n\n{details}")
}

fn resolved<'a>(document: &'a Value, value: &'a Value) -> &'a Value {
    let target = text(value, "$ref").strip_prefix('#').and_then(|pointer| document.pointer(pointer));
    target.unwrap_or(value)
}
