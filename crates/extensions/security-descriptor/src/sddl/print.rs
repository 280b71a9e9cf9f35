//! Writes SDDL as Windows does.

use super::tables::{
    COMBINED_RIGHTS, FLAGS, GUID_ORDER, LABEL, LABEL_RIGHTS, NULL_LIST, SINGLE_RIGHTS, TYPES,
    TYPES_WITH_DATA, alias_of, name_of,
};
use crate::{
    Error,
    ace::{Ace, Guid},
    descriptor::{Acl, Descriptor},
    sid::Sid,
};

impl Descriptor {
    /// Returns the SDDL text. With a `domain`, its well-known accounts are abbreviated, such as `DA`.
    pub fn to_sddl(&self, domain: Option<&Sid>) -> Result<String, Error> {
        let mut text = String::new();
        for (label, account) in [("O:", &self.owner), ("G:", &self.group)] {
            if let Some(account) = account {
                text += label;
                text += &sid(account, domain);
            }
        }
        for (label, acl) in [("D:", &self.dacl), ("S:", &self.sacl)] {
            if let Some(acl) = acl {
                text += label;
                text += &list(acl, domain)?;
            }
        }
        Ok(text)
    }
}

fn list(acl: &Acl, domain: Option<&Sid>) -> Result<String, Error> {
    let flags = [
        (acl.protected, "P"),
        (acl.auto_inherit_required, "AR"),
        (acl.auto_inherited, "AI"),
        (acl.entries.is_none(), NULL_LIST),
    ];
    let flags = flags.iter().filter(|(is_set, _)| *is_set).map(|(_, name)| Ok((*name).to_owned()));
    flags.chain(acl.entries.iter().flatten().map(|ace| entry(ace, domain))).collect()
}

fn entry(ace: &Ace, domain: Option<&Sid>) -> Result<String, Error> {
    let types = if ace.data_in_sddl.is_some() { TYPES_WITH_DATA } else { TYPES };
    let data = ace.data_in_sddl.as_ref().map(|text| format!(";{text}")).unwrap_or_default();
    let kind = name_of(types, &ace.kind.0).filter(|_| ace.data.is_empty()).ok_or(Error::NotInSddl)?;
    let flags = bit_names(FLAGS, ace.flags.0.into()).unwrap_or_default();
    let rights = name_of(COMBINED_RIGHTS, &ace.mask)
        .map(str::to_owned)
        .or_else(|| bit_names(if ace.kind.0 == LABEL { LABEL_RIGHTS } else { SINGLE_RIGHTS }, ace.mask))
        .unwrap_or_else(|| format!("{:#x}", ace.mask));
    let [object, inherited] =
        [ace.object_type, ace.inherited_object_type].map(|g| g.map(guid).unwrap_or_default());
    Ok(format!("({kind};{flags};{rights};{object};{inherited};{}{data})", sid(&ace.sid, domain)))
}

/// Returns `None` if a bit has no name.
fn bit_names(table: &[(&str, u32)], bits: u32) -> Option<String> {
    let set = || table.iter().filter(|(_, bit)| bits & bit != 0);
    (set().map(|(_, bit)| bit).sum::<u32>() == bits).then(|| set().map(|(name, _)| *name).collect())
}

fn sid(sid: &Sid, domain: Option<&Sid>) -> String {
    alias_of(sid, domain).map_or_else(|| sid.to_string(), str::to_owned)
}

fn guid(bytes: Guid) -> String {
    let ordered = GUID_ORDER.iter().filter_map(|position| bytes.get(*position)).enumerate();
    ordered
        .map(|(n, byte)| format!("{}{byte:02x}", if matches!(n, 4 | 6 | 8 | 10) { "-" } else { "" }))
        .collect()
}
