//! Parses the names of LDAP (RFC 4514), so that all spellings of one name are equal.

use crate::person::in_one_line;
use charter_events::unicode::comparable;

/// FreeIPA keeps its roles, permissions, rules and copies of entries below these names. They look like groups or users.
const OTHER_CONTAINERS: [&[&str]; 8] = [
    &["cn=roles", "cn=accounts"],
    &["cn=hostgroups", "cn=accounts"],
    &["cn=pbac"],
    &["cn=hbac"],
    &["cn=sudo"],
    &["cn=selinux"],
    &["cn=alt"],
    &["cn=compat"],
];

/// A distinguished name.
#[derive(Debug, Clone)]
pub(crate) struct DistinguishedName {
    /// The parts from the entry to the root, each in one spelling.
    parts: Vec<String>,
    /// The first attribute, in lower case.
    pub(crate) attribute: String,
    /// Its value as it is written: `Lind, Lena` for `CN=Lind\, Lena,OU=People`.
    pub(crate) value: String,
}

impl DistinguishedName {
    /// Returns none if the text is no distinguished name.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        // `uniqueMember` may end with a serial number, as in `#'0101'B`.
        let mut rest = text.rsplit_once("#'").filter(|_| text.ends_with("'B")).map_or(text, |(name, _)| name);
        let mut name: Option<Self> = None;
        let mut pairs = Vec::new();
        loop {
            let (attribute, after) = split_attribute(rest)?;
            let (value, after) = split_value(after.trim_start());
            pairs.push(format!("{attribute}={}", escaped(&comparable(&value))));
            let name = name.get_or_insert_with(|| Self { parts: Vec::new(), attribute, value });
            if !after.starts_with('+') {
                pairs.sort();
                name.parts.push(std::mem::take(&mut pairs).join("+"));
            }
            match after.get(1..) {
                Some(next) => rest = next,
                None => break,
            }
        }
        // An id in Base64 also has an equals sign.
        name.filter(|name| {
            name.parts.len() > 1 || ["cn", "uid", "ou", "dc", "o"].contains(&name.attribute.as_str())
        })
    }

    /// Returns the one spelling that all spellings of this name have. It is printable ASCII without spaces.
    pub(crate) fn key(&self) -> String {
        self.parts.join(",")
    }

    /// Whether this is the other entry, or lies below it.
    pub(crate) fn is_within(&self, other: &Self) -> bool {
        self.parts.ends_with(&other.parts)
    }

    pub(crate) fn is_no_user_or_group(&self) -> bool {
        self.attribute == "ipauniqueid" || OTHER_CONTAINERS.iter().any(|container| self.is_below(container))
    }

    /// Whether FreeIPA keeps the account for a user who has left or has not begun.
    pub(crate) fn is_out_of_use(&self) -> bool {
        self.is_below(&["cn=accounts", "cn=provisioning"])
    }

    /// Whether the entry lies in a container that is directly below the domain.
    fn is_below(&self, container: &[&str]) -> bool {
        let above = self.parts.iter().skip(1).rev().skip_while(|part| part.starts_with("dc="));
        above.take(container.len()).map(String::as_str).eq(container.iter().rev().copied())
    }
}

/// Returns the attribute with which a text begins, and the text after its equals sign.
fn split_attribute(text: &str) -> Option<(String, &str)> {
    let text = text.trim_start();
    let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && !"-.".contains(letter))?;
    let (attribute, rest) = text.split_at(end);
    let value = rest.trim_start().strip_prefix('=').filter(|_| !attribute.is_empty())?;
    let attribute = attribute.to_ascii_lowercase();
    let short = match attribute.as_str() {
        "2.5.4.3" | "commonname" => "cn",
        "2.5.4.11" | "organizationalunitname" => "ou",
        "0.9.2342.19200300.100.1.1" | "userid" => "uid",
        "0.9.2342.19200300.100.1.25" | "domaincomponent" => "dc",
        other => other,
    };
    Some((short.to_owned(), value))
}

/// Whether a text begins with a separator. A comma that no attribute follows belongs to the value, escaped or not.
fn is_at_separator(text: &str) -> bool {
    text.strip_prefix([',', '+']).and_then(split_attribute).is_some()
}

/// Returns the value with which a text begins, and the text from the separator after it.
fn split_value(text: &str) -> (String, &str) {
    if let Some((quoted, rest)) = text.strip_prefix('"').and_then(|inner| inner.split_once('"'))
        && (rest.trim().is_empty() || is_at_separator(rest.trim_start()))
    {
        return (in_one_line(quoted), rest.trim_start());
    }
    let mut value = Vec::new();
    let mut at = 0;
    let is_separator = |at: usize| text.get(at..).is_some_and(is_at_separator);
    loop {
        let (byte, length) = match text.as_bytes().get(at..).unwrap_or_default() {
            [] => break,
            [b',' | b'+', ..] if is_separator(at) => break,
            [b'\\', high, low, ..] if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (hex_digit(*high) * 16 + hex_digit(*low), 3)
            }
            // `csvde` doubles the backslash.
            [b'\\', b'\\', byte, ..] if b",+;\"<>#=".contains(byte) && !is_separator(at + 2) => (*byte, 3),
            [b'\\', byte, ..] => (*byte, 2),
            [byte, ..] => (*byte, 1),
        };
        value.push(byte);
        at += length;
    }
    (in_one_line(&String::from_utf8_lossy(&value)), text.get(at..).unwrap_or_default())
}

fn hex_digit(digit: u8) -> u8 {
    if digit.is_ascii_digit() { digit - b'0' } else { digit.to_ascii_lowercase() - b'a' + 10 }
}

fn escaped(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for byte in value.bytes() {
        if byte.is_ascii_graphic() && !b",+\\=".contains(&byte) {
            text.push(char::from(byte));
        } else {
            text.push_str(&format!("\\{byte:02x}"));
        }
    }
    text
}
