//! Names the characters that come with text from a web page or a word processor, and that no editor shows.
//! Must not know any format.

use std::fmt::Display;

fn name_of(character: char) -> Option<&'static str> {
    Some(match character {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "a no-break space",
        '\u{2000}'..='\u{200a}' | '\u{205f}' | '\u{3000}' => "an unusual space",
        '\u{200b}'..='\u{200d}' | '\u{2060}' | '\u{feff}' => "a character without width",
        '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => "a mark of direction",
        '\u{85}' | '\u{2028}' | '\u{2029}' => "an unusual line break",
        '\u{ad}' => "a soft hyphen",
        _ => return None,
    })
}

/// Returns the cause for which a text was refused, followed by the text's invisible character if it has any.
///
/// Of several such characters, the nearest to the line of the fault is named. A parser may notice the fault many lines
/// later, or report the line at which a whole block begins.
pub fn with_invisible_character(cause: impl Display, text: &str, line_of_fault: Option<usize>) -> String {
    let lines = (1_usize..).zip(text.trim_start_matches('\u{feff}').lines());
    let found =
        lines.filter(|(_, line)| !line.trim_ascii_start().starts_with('#')).filter_map(|(line, text)| {
            text.chars().find_map(|character| Some(Invisible { line, character, name: name_of(character)? }))
        });
    match found.min_by_key(|invisible| invisible.line.abs_diff(line_of_fault.unwrap_or(1))) {
        Some(Invisible { line, character, name }) => {
            format!("{cause}; line {line} has {name} (U+{:04X})", u32::from(character))
        }
        None => cause.to_string(),
    }
}

struct Invisible {
    line: usize,
    character: char,
    name: &'static str,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nearest_character_outside_comments_is_named() {
        let text = "\u{feff}# a\u{a0}b\na:\u{a0}b\n\n\u{200b}c: d\n";
        let named = |line| with_invisible_character("wrong", text, line);
        assert_eq!(named(None), "wrong; line 2 has a no-break space (U+00A0)");
        assert_eq!(named(Some(5)), "wrong; line 4 has a character without width (U+200B)");
        assert_eq!(with_invisible_character("wrong", "\u{feff}a: ö", None), "wrong");
    }
}
