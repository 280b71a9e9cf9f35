//! The table of options in `docs/reference/configuration.md`. It is generated from the options themselves, so that
//! it can't become outdated.

use super::options::options;

const BEGIN: &str = "<!-- options: begin -->\n";
const END: &str = "<!-- options: end -->\n";

fn table() -> String {
    let mut text = "| key | flag and variable | what it sets | default |\n|---|---|---|---|\n".to_owned();
    for option in options() {
        let names = format!("`{}`<br>`{}`", option.flag(), option.variable());
        let kind = match (option.is_switch(), option.is_list(), option.is_secret()) {
            (true, ..) => " `true` or `false`.",
            (_, true, _) => " A list.",
            (.., true) => " May hold a secret.",
            _ => "",
        };
        let default = option.default().map_or_else(|| "not set".to_owned(), |value| format!("`{value}`"));
        text += &format!("| `{}` | {names} | {}.{kind} | {default} |\n", option.key(), option.help());
    }
    text
}

#[test]
fn documented_options_match_command_line() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/configuration.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (before, rest) = page.split_once(BEGIN).unwrap();
    let (_, after) = rest.split_once(END).unwrap();
    let expected = format!("{before}{BEGIN}\n{}\n{END}{after}", table());
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(path, expected).unwrap();
    } else {
        assert_eq!(page, expected, "BLESS=1 writes it again");
    }
}
