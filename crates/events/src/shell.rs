//! Builds the commands that messages suggest. People paste those into a shell, and an application's users choose ids.

use std::fmt::Display;

/// Formats a command like `format!`, and quotes each value as one word of a shell.
#[macro_export]
#[doc(hidden)]
macro_rules! suggested_command {
    ($template:literal $(, $value:expr)+ $(,)?) => {
        format!($template $(, $crate::shell::word(&$value))+)
    };
}

/// Quotes a value, unless a shell takes it as it is. A control character would act when it is pasted, so it is
/// replaced.
pub fn word(value: &dyn Display) -> String {
    let text = value.to_string().replace(char::is_control, "\u{fffd}");
    // Quoting fails only for a NUL, which is a control character.
    shlex::try_quote(&text).map(Into::into).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #[test]
    fn shell_reads_each_value_as_one_unchanged_word() {
        for id in [
            "task:x;touch MARK;y",
            "Q1 plan",
            "o'n",
            "$(id)",
            "`id`",
            "a\"b\\c",
            "*",
            "~",
            "!!",
            "#x",
            "é",
            "",
        ] {
            let command = suggested_command!("printf '<%s>' {} end", id);
            let output = std::process::Command::new("sh").args(["-c", &command]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("<{id}><end>"));
        }
        assert_eq!(suggested_command!("charter why {}", "folder:eu/a-1.b"), "charter why folder:eu/a-1.b");
    }
}
