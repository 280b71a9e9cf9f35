//! Removes the objects from a listing whose keys `object_store` can't represent, such as `a//b`. It would fail the
//! whole listing for one such key. Charter never writes such a key, so the object is another program's.

use object_store::{client::HttpRequest, path::Path as Key};

pub(super) fn is_listing(request: &HttpRequest) -> bool {
    request.uri().query().is_some_and(|query| query.split('&').any(|pair| pair == "list-type=2"))
}

/// A key has `<` only in its escaped form, so no key can contain these tags.
pub(super) fn without_invalid_keys(page: &str) -> String {
    let mut kept = String::with_capacity(page.len());
    for part in page.split_inclusive("</Contents>") {
        match part.split_once("<Contents>") {
            Some((before, object)) if has_invalid_key(object) => kept.push_str(before),
            _ => kept.push_str(part),
        }
    }
    kept
}

fn has_invalid_key(object: &str) -> bool {
    let escaped = object.split_once("<Key>").and_then(|(_, rest)| rest.split_once("</Key>"));
    escaped.is_some_and(|(key, _)| !quick_xml::escape::unescape(key).is_ok_and(|key| Key::parse(key).is_ok()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_objects_with_invalid_keys_leave_a_page() {
        let page = |keys: &[&str]| {
            let objects =
                keys.iter().map(|key| format!("<Contents><Key>{key}</Key><Size>1</Size></Contents>"));
            format!("<Result><Name>a</Name>{}<Next>b</Next></Result>", objects.collect::<String>())
        };
        let listed = page(&["a//b", "a/b&amp;&#34;", "a/../b", "a/&#x1;", "a/c", "a/./"]);
        assert_eq!(super::without_invalid_keys(&listed), page(&["a/b&amp;&#34;", "a/c"]));
    }
}
