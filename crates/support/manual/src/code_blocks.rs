//! Renders a block of code, or a transcript of commands with their output.

use crate::{escape::escape, highlight};

/// Endings of a command that are there only because the example runs as a test.
const SCAFFOLDING: [&str; 3] = [" || true", " > /dev/null 2>&1", " > /dev/null"];

pub(crate) struct Block {
    pub(crate) html: String,
    /// What a reader sees, for the search.
    pub(crate) text: String,
}

pub(crate) fn render(language: &str, code: &str) -> Block {
    let Block { html, text } = match language {
        "console" => transcript(code),
        _ => Block { html: highlight::html(language, code), text: code.to_owned() },
    };
    // `copy.js` adds its button to this class. Plain text is output or a drawing, which readers do not paste.
    let class = if matches!(language, "" | "text") { "plain" } else { "code" };
    let html = format!("<div class=\"{class}\"><pre tabindex=\"0\"><code>{html}</code></pre></div>\n");
    Block { html, text }
}

/// Each command is in a `<kbd>`, without its prompt, so that the commands can be copied without their output.
fn transcript(code: &str) -> Block {
    let mut block = Block { html: String::new(), text: String::new() };
    let mut lines = code.lines();
    while let Some(line) = lines.next() {
        let Some(start) = line.strip_prefix("$ ") else {
            block.html += &format!("{}\n", escape(line));
            block.text += &format!("{line}\n");
            continue;
        };
        let mut command = start.to_owned();
        while is_continued(&command)
            && let Some(continuation) = lines.next()
        {
            command += &format!("\n{continuation}");
        }
        let shown = SCAFFOLDING.iter().fold(command.as_str(), |it, end| it.strip_suffix(end).unwrap_or(it));
        let highlighted = highlight::html("console", shown);
        block.html += &format!("<span class=\"prompt\">$ </span><kbd>{highlighted}</kbd>\n");
        block.text += &format!("{shown}\n");
    }
    block
}

/// A command goes on in the next line after a backslash, and inside the body of a request.
fn is_continued(command: &str) -> bool {
    command.ends_with('\\') || command.rsplit_once("--json '").is_some_and(|(_, body)| !body.contains('\''))
}
