//! Reads SDDL in one pass.

use super::{
    SDDL_BYTES_MAX,
    tables::{
        COMBINED_RIGHTS, DOMAIN_RIDS, FLAGS, GUID_ORDER, LABEL_RIGHTS, NULL_LIST, REGISTRY_RIGHTS,
        SINGLE_RIGHTS, TYPES, TYPES_WITH_DATA, sid_of, value_of,
    },
};
use crate::{
    Error,
    ace::{Ace, AceFlags, AceType, Guid},
    descriptor::{Acl, Descriptor},
    sid::{Sid, number},
};

impl Descriptor {
    /// Reads an SDDL text. Abbreviations of a domain's accounts, such as `DA`, need the SID of that `domain`.
    pub fn from_sddl(text: &str, domain: Option<&Sid>) -> Result<Self, Error> {
        if text.len() > SDDL_BYTES_MAX {
            return Err(Error::Sddl { column: 1, cause: format!("it has more than {SDDL_BYTES_MAX} bytes") });
        }
        let mut parser = Parser { rest: text, domain };
        let descriptor = parser.descriptor().map_err(|cause| Error::Sddl {
            column: text.chars().count() - parser.rest.chars().count() + 1,
            cause,
        })?;
        descriptor.check_size().map(|()| descriptor)
    }
}

/// After an error, `rest` begins with the part that is wrong.
struct Parser<'a> {
    rest: &'a str,
    domain: Option<&'a Sid>,
}

impl Parser<'_> {
    /// Skips spaces, and then `word` if it follows.
    fn accept(&mut self, word: &str) -> bool {
        self.rest = self.rest.trim_start_matches(' ');
        self.rest.strip_prefix(word).map(|rest| self.rest = rest).is_some()
    }

    fn descriptor(&mut self) -> Result<Descriptor, String> {
        let mut descriptor = Descriptor::default();
        loop {
            if descriptor.owner.is_none() && self.accept("O:") {
                descriptor.owner = Some(self.account()?);
            } else if descriptor.group.is_none() && self.accept("G:") {
                descriptor.group = Some(self.account()?);
            } else if descriptor.dacl.is_none() && self.accept("D:") {
                descriptor.dacl = Some(self.list()?);
            } else if descriptor.sacl.is_none() && self.accept("S:") {
                descriptor.sacl = Some(self.list()?);
            } else if self.rest.trim_start_matches(' ').is_empty() {
                return Ok(descriptor);
            } else {
                return Err("expected `O:`, `G:`, `D:` or `S:`, each at most once".to_owned());
            }
        }
    }

    /// An owner or a group ends before the letter of the next part, which may be a hexadecimal digit.
    fn account(&mut self) -> Result<Sid, String> {
        let end = self.rest.find(':').map_or(self.rest.len(), |colon| colon.saturating_sub(1));
        let (text, rest) = self.rest.split_at_checked(end).ok_or("expected a SID")?;
        let sid = self.sid(text.trim_end_matches(' '))?;
        self.rest = rest;
        Ok(sid)
    }

    fn sid(&self, text: &str) -> Result<Sid, String> {
        let alias = text.trim_matches(' ');
        if self.domain.is_none() && value_of(DOMAIN_RIDS, alias).is_some() {
            return Err(format!("`{alias}` is an account of a domain whose SID is not known: write its SID"));
        }
        sid_of(alias, self.domain).map_or_else(
            || {
                text.trim_start_matches(' ')
                    .replace("- ", "-")
                    .parse()
                    .map_err(|error: Error| error.to_string())
            },
            Ok,
        )
    }

    fn list(&mut self) -> Result<Acl, String> {
        let mut acl = Acl { entries: Some(Vec::new()), ..Acl::default() };
        loop {
            if self.accept("P") {
                acl.protected = true;
            } else if self.accept("AI") {
                acl.auto_inherited = true;
            } else if self.accept("AR") {
                acl.auto_inherit_required = true;
            } else if self.accept(NULL_LIST) {
                acl.entries = None;
            } else {
                break;
            }
        }
        while self.accept("(") {
            let (text, rest) = split_entry(self.rest).ok_or("an entry lacks its `)`")?;
            acl.entries.as_mut().ok_or("a null list can't have entries")?.push(self.entry(text)?);
            self.rest = rest;
        }
        Ok(acl)
    }

    fn entry(&self, text: &str) -> Result<Ace, String> {
        let fields: Vec<&str> = text.splitn(7, ';').map(|field| field.trim_start_matches(' ')).collect();
        let [kind, flags, rights, _, _, sid, ref data @ ..] = fields[..] else {
            return Err("an entry has six fields, separated by `;`".to_owned());
        };
        let data = data.first().map(|data| data.trim_end_matches(' '));
        let kind = match (value_of(TYPES, kind), value_of(TYPES_WITH_DATA, kind), data) {
            (Some(code), _, None) => AceType(code),
            (Some(_), _, Some(_)) => return Err("this type of entry has only six fields".to_owned()),
            (_, Some(code), Some(data)) if data.starts_with('(') && data.ends_with(')') => AceType(code),
            (_, Some(_), _) => {
                return Err("this type of entry has a seventh field, in parentheses".to_owned());
            }
            (None, None, _) => return Err("unknown type of entry".to_owned()),
        };
        let flags = abbreviations(&[FLAGS], flags).and_then(|bits| u8::try_from(bits).ok());
        let flags = AceFlags(flags.ok_or("unknown flags")?);
        let mut ace = Ace::new(kind, flags, mask(rights).ok_or("unknown rights")?, self.sid(sid)?);
        ace.data_in_sddl = data.map(str::to_owned);
        // Windows accepts no space before a GUID, so these two fields are read as they are.
        for (field, target) in
            text.split(';').skip(3).zip([&mut ace.object_type, &mut ace.inherited_object_type])
        {
            if !field.trim_matches(' ').is_empty() {
                *target = Some(guid(field).ok_or("an object type is not a GUID")?);
                if !kind.has_object_types() {
                    return Err("this type of entry can't have an object type".to_owned());
                }
            }
        }
        Ok(ace)
    }
}

/// Splits at the `)` that ends an entry. A condition has its own parentheses, and texts in quotes without escapes.
fn split_entry(text: &str) -> Option<(&str, &str)> {
    let mut depth = 0;
    let mut is_quoted = false;
    for (position, character) in text.char_indices() {
        match character {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '(' => depth += 1,
            ')' if depth == 0 => return text.get(..position).zip(text.get(position + 1..)),
            ')' => depth -= 1,
            _ => {}
        }
    }
    None
}

fn mask(text: &str) -> Option<u32> {
    if !text.starts_with(|c: char| c.is_ascii_digit()) {
        return abbreviations(&[SINGLE_RIGHTS, COMBINED_RIGHTS, REGISTRY_RIGHTS, LABEL_RIGHTS], text);
    }
    if text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return u32::from_str_radix(text, 8).ok();
    }
    u32::try_from(number(text)?).ok()
}

fn abbreviations(tables: &[&[(&str, u32)]], mut text: &str) -> Option<u32> {
    let mut bits = 0;
    while !text.is_empty() {
        let (name, rest) = text.trim_start_matches(' ').split_at_checked(2)?;
        bits |= tables.iter().find_map(|table| value_of(table, name))?;
        text = rest;
    }
    Some(bits)
}

fn guid(text: &str) -> Option<Guid> {
    let digits = text.replace('-', "");
    if !text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) || digits.starts_with('+') {
        return None;
    }
    let bytes = u128::from_str_radix(&digits, 16).ok()?.to_be_bytes();
    Some(GUID_ORDER.map(|position| bytes.get(position).copied().unwrap_or_default()))
}
