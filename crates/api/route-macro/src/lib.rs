//! The attribute `describe`, which `charter_http_core` exports.

use proc_macro::{Delimiter, Group, Punct, Spacing, TokenStream, TokenTree};

/// Describes a handler for the API document. It takes the arguments of `utoipa::path`, except the method and the path:
/// the row of the route has those. `utoipa` demands both, so it gets placeholders that nothing reads.
#[proc_macro_attribute]
pub fn describe(arguments: TokenStream, handler: TokenStream) -> TokenStream {
    let with_placeholders = tokens(r#"get, path = "","#).chain(arguments);
    let call = tokens("utoipa::path").chain([group(Delimiter::Parenthesis, with_placeholders)]);
    let attribute = [Punct::new('#', Spacing::Alone).into(), group(Delimiter::Bracket, call)];
    attribute.into_iter().chain(handler).collect()
}

/// The texts are constants of this file. If one could not be parsed, no handler would compile.
fn tokens(text: &str) -> impl Iterator<Item = TokenTree> {
    text.parse::<TokenStream>().unwrap_or_default().into_iter()
}

fn group(delimiter: Delimiter, content: impl Iterator<Item = TokenTree>) -> TokenTree {
    Group::new(delimiter, content.collect()).into()
}
