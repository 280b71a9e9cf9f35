//! The methods of a route. A misspelt one would match no request, and leave its requests to a later route.

/// The registered methods of HTTP and WebDAV, and `PURGE` of caches.
const KNOWN: &str = "ACL BASELINE-CONTROL BIND CHECKIN CHECKOUT CONNECT COPY DELETE GET HEAD LABEL LINK LOCK MERGE \
                     MKACTIVITY MKCALENDAR MKCOL MKREDIRECTREF MKWORKSPACE MOVE OPTIONS ORDERPATCH PATCH POST \
                     PROPFIND PROPPATCH PURGE PUT QUERY REBIND REPORT SEARCH TRACE UNBIND UNCHECKOUT UNLINK UNLOCK \
                     UPDATE UPDATEREDIRECTREF VERSION-CONTROL";

/// The most methods that a file may add.
const EXTRA_METHODS_MAX: usize = 32;

pub(super) fn is_method(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'-')
}

/// Checks the methods that a file adds to the known ones.
pub(super) fn check_extra(methods: &[String]) -> Result<(), String> {
    if methods.len() > EXTRA_METHODS_MAX {
        return Err(format!("`extra_methods` has more than {EXTRA_METHODS_MAX} methods"));
    }
    match methods.iter().find(|method| !is_method(method)) {
        Some(wrong) => Err(format!("`{wrong}` in `extra_methods` is not a method: write it in capitals")),
        None => Ok(()),
    }
}

/// Parses methods with commas between them. `None` stands for all.
pub(super) fn parse_methods(text: &str, extra: &[String]) -> Result<Option<Vec<String>>, String> {
    if text == "*" {
        return Ok(None);
    }
    let mut methods: Vec<String> = text.split(',').map(|method| method.trim().to_owned()).collect();
    for method in &methods {
        if !is_method(method) {
            return Err(format!("`{method}` is not a method: write it in capitals, such as `GET`"));
        }
        if !KNOWN.split(' ').any(|known| known == method) && !extra.contains(method) {
            return Err(format!(
                "`{method}` is not a method of HTTP or WebDAV: write `*` for all methods, or list it in \
                 `extra_methods`"
            ));
        }
    }
    // Applications answer HEAD with the handler of GET.
    if methods.iter().any(|method| method == "GET") {
        methods.push("HEAD".to_owned());
    }
    methods.sort_unstable();
    methods.dedup();
    Ok(Some(methods))
}
