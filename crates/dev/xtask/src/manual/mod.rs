//! `cargo xtask manual`: writes the tables of the manual that repeat the code, and checks that its lists are complete.
//!
//! A generated table stands between two comments in its page. The text around it is written by hand.

mod codes;
mod errors;
mod events;
mod limits;
mod metrics;
mod permissions;
mod routes;

use crate::tree::{Tree, root};
use anyhow::Context;

const INDEX: &str = "docs/README.md";

/// A generated table, and its place.
struct Table {
    page: &'static str,
    /// The name in the comments `<!-- NAME: begin -->` and `<!-- NAME: end -->`.
    name: &'static str,
    text: String,
}

impl Table {
    /// Returns the page with this table in place of the earlier one.
    fn put_into(&self, page: &str) -> anyhow::Result<String> {
        let begin = format!("<!-- {}: begin -->\n", self.name);
        let end = format!("<!-- {}: end -->\n", self.name);
        let lacks = |comment: &str| format!("`{}` lacks `{}`", self.page, comment.trim_end());
        let (before, rest) = page.split_once(&begin).with_context(|| lacks(&begin))?;
        let (_, after) = rest.split_once(&end).with_context(|| lacks(&end))?;
        Ok(format!("{before}{begin}\n{}\n{end}{after}", self.text))
    }
}

fn tables() -> anyhow::Result<Vec<Table>> {
    let api = read("crates/server/openapi.json")?;
    Ok(vec![
        Table { page: "docs/reference/permissions.md", name: "roles", text: permissions::roles()? },
        Table { page: "docs/reference/permissions.md", name: "permissions", text: permissions::core()? },
        Table { page: "docs/reference/events.md", name: "events", text: events::table()? },
        Table { page: errors::PAGE, name: "refusals", text: errors::refusals() },
        Table { page: errors::PAGE, name: "responses", text: errors::other_responses() },
        Table { page: "docs/reference/limits.md", name: "limits", text: limits::table() },
        Table { page: metrics::PAGE, name: "metrics", text: metrics::table() },
        Table { page: "docs/reference/routes.md", name: "routes", text: routes::sections(&api)? },
    ])
}

fn read(path: &str) -> anyhow::Result<String> {
    std::fs::read_to_string(root().join(path)).with_context(|| format!("read `{path}`"))
}

/// Writes the tables, and returns what is left to do by hand.
pub(crate) fn write() -> anyhow::Result<Vec<String>> {
    for table in tables()? {
        let page = table.put_into(&read(table.page)?)?;
        std::fs::write(root().join(table.page), page).with_context(|| format!("write `{}`", table.page))?;
    }
    check()
}

/// Returns a fault for each outdated table, undocumented code or metric, and unlisted page.
pub(crate) fn check() -> anyhow::Result<Vec<String>> {
    let tree = Tree::read()?;
    let mut faults = errors::check(&tree, &read(errors::PAGE)?);
    faults.extend(metrics::check(&tree, &read(metrics::PAGE)?));
    faults.extend(unlisted_pages(&tree, &read(INDEX)?));
    for table in tables()? {
        let page = read(table.page)?;
        if table.put_into(&page)? != page {
            faults.push(format!("`{}` has outdated {}: run `cargo xtask manual`", table.page, table.name));
        }
    }
    Ok(faults)
}

fn unlisted_pages(tree: &Tree, index: &str) -> Vec<String> {
    let paths = tree.paths.iter().filter(|path| path.ends_with(".md") && *path != INDEX);
    let pages = paths.filter_map(|path| path.strip_prefix("docs/"));
    let unlisted = pages.filter(|page| !index.contains(&format!("]({page})")));
    unlisted.map(|page| format!("`{INDEX}` does not list `{page}`")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_matches_the_code() {
        assert_eq!(check().unwrap(), Vec::<String>::new());
    }

    #[test]
    fn table_replaces_only_what_is_between_its_comments() {
        let table = Table { page: "a.md", name: "t", text: "new\n".to_owned() };
        let page = table.put_into("a\n<!-- t: begin -->\nold\n<!-- t: end -->\nb\n").unwrap();
        assert_eq!(page, "a\n<!-- t: begin -->\n\nnew\n\n<!-- t: end -->\nb\n");
        assert!(table.put_into("a\n<!-- t: begin -->\n").is_err());
    }

    #[test]
    fn page_outside_the_index_is_reported() {
        let mut tree = Tree::default();
        tree.paths.extend([INDEX, "docs/a.md", "docs/b.md", "SECURITY.md"].map(str::to_owned));
        assert_eq!(unlisted_pages(&tree, "[A](a.md)"), ["`docs/README.md` does not list `b.md`"]);
    }
}
