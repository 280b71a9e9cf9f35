//! Where a file of the repository is on the site. A path begins at the repository's root, an address at the site's.

pub(crate) fn address_of(path: &str) -> String {
    let name = path.strip_prefix("docs/").map_or_else(|| format!("source/{path}"), str::to_owned);
    match name.strip_suffix(".md") {
        Some("README") => "index.html".to_owned(),
        Some(stem) => format!("{stem}.html"),
        None if name.ends_with(".png") => name,
        // With this ending, a browser shows the file instead of saving it.
        None => format!("{name}.txt"),
    }
}

/// Returns what leads from an address to the site's root, such as `../`.
pub(crate) fn root_from(address: &str) -> String {
    "../".repeat(address.matches('/').count())
}

/// Returns the path that a relative link of a page names, and the link's fragment with its `#`.
pub(crate) fn resolve<'a>(page: &str, link: &'a str) -> (String, &'a str) {
    let (relative, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in relative.split('/').filter(|part| !matches!(*part, "" | ".")) {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    (parts.join("/"), fragment)
}

/// Returns the anchor of a heading, by the rule that `cargo xtask tidy` checks links with.
pub(crate) fn slug(heading: &str) -> String {
    let text = heading.trim().to_lowercase().replace(' ', "-");
    text.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}
