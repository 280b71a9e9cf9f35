//! Translates between permissions as they are declared and access control entries.

use crate::{accounts::Accounts, inheritance::CREATORS};
use charter_acl::{Affects, ChildTypes, Dialect, Effect, Permission, Right};
use charter_security_descriptor::{
    Ace, AceFlags, AceType, ObjectKind, Sid,
    rights::{
        APPEND_DATA, DELETE, DELETE_CHILD, EXECUTE, FILE_ALL, FILE_EXECUTE, FILE_MODIFY, FILE_READ,
        FILE_WRITE, READ_ATTRIBUTES, READ_CONTROL, READ_DATA, READ_EA, SYNCHRONIZE, WRITE_ATTRIBUTES,
        WRITE_DAC, WRITE_DATA, WRITE_EA, WRITE_OWNER, map_generic,
    },
};

/// Almost every program requests these with any other right, so denying them denies everything.
pub(super) const IN_EVERY_REQUEST: u32 = READ_CONTROL | SYNCHRONIZE;

/// The names of rights in a plan. Those of several bits come first.
const ACCESS_NAMES: &[(&str, u32)] = &[
    ("full", FILE_ALL),
    ("modify", FILE_MODIFY),
    ("read", FILE_READ & !IN_EVERY_REQUEST),
    ("write", FILE_WRITE & !IN_EVERY_REQUEST),
    ("read data", READ_DATA),
    ("write data", WRITE_DATA),
    ("append data", APPEND_DATA),
    ("execute", EXECUTE),
    ("delete", DELETE),
    ("delete children", DELETE_CHILD),
    ("read attributes", READ_ATTRIBUTES),
    ("write attributes", WRITE_ATTRIBUTES),
    ("read extended attributes", READ_EA),
    ("write extended attributes", WRITE_EA),
    ("read permissions", READ_CONTROL),
    ("change permissions", WRITE_DAC),
    ("take ownership", WRITE_OWNER),
    ("synchronize", SYNCHRONIZE),
];

/// Names exactly the bits of a mask.
pub(super) fn access_names(mut mask: u32) -> Vec<String> {
    let mut names = Vec::new();
    for (name, bits) in ACCESS_NAMES {
        if mask & bits == *bits {
            names.push((*name).to_owned());
            mask &= !bits;
        }
    }
    names
}

fn mask_of(right: &Right, effect: Effect, dialect: Dialect) -> Result<u32, String> {
    let mask = match (right, dialect) {
        (Right::Full, _) => return Ok(FILE_ALL),
        (Right::Mask(mask), _) => {
            let mapped = Some(map_generic(*mask)).filter(|mask| *mask != 0 && mask & !FILE_ALL == 0);
            return mapped.ok_or_else(|| format!("{mask:#x} is not a mask of rights on files"));
        }
        (Right::Role(_) | Right::Key(_), _) => return Err(format!("`{right}` is not a right on Windows")),
        (Right::Modify, _) => FILE_MODIFY,
        (Right::Write, Dialect::Arm16) => FILE_WRITE | FILE_READ | FILE_EXECUTE,
        (Right::Write, Dialect::PuppetlabsAcl) => FILE_WRITE,
        (Right::Read | Right::List, _) => FILE_READ,
        (Right::Execute, _) => FILE_EXECUTE,
    };
    Ok(match (effect, dialect, right) {
        (Effect::Deny, Dialect::Arm16, Right::Execute) => EXECUTE,
        (Effect::Deny, Dialect::Arm16, Right::List) => READ_DATA,
        (Effect::Deny, Dialect::Arm16, _) => mask & !IN_EVERY_REQUEST,
        _ => mask,
    })
}

fn flags_of(affects: Affects, child_types: ChildTypes) -> AceFlags {
    let children = match child_types {
        ChildTypes::All => AceFlags::OBJECT_INHERIT | AceFlags::CONTAINER_INHERIT,
        ChildTypes::Objects => AceFlags::OBJECT_INHERIT,
        ChildTypes::Containers => AceFlags::CONTAINER_INHERIT,
    };
    match affects {
        Affects::All => children,
        Affects::SelfOnly => AceFlags::NONE,
        Affects::ChildrenOnly => children | AceFlags::INHERIT_ONLY,
        Affects::SelfAndDirectChildren => children | AceFlags::NO_PROPAGATE,
        Affects::DirectChildrenOnly => children | AceFlags::NO_PROPAGATE | AceFlags::INHERIT_ONLY,
    }
}

/// Returns the entry without what has no effect, so that entries with the same effect are equal.
pub(super) fn normalized(ace: &Ace, kind: ObjectKind) -> Ace {
    let passes_on = kind == ObjectKind::Folder && ace.flags.is_inheritable();
    let inheritance = AceFlags::OBJECT_INHERIT | AceFlags::CONTAINER_INHERIT | AceFlags::NO_PROPAGATE;
    let flags = if passes_on { ace.flags } else { ace.flags.without(inheritance) };
    Ace { flags, mask: map_generic(ace.mask), ..ace.clone() }
}

/// Returns an entry with the type and the reach of a permission.
pub(super) fn without_rights(permission: &Permission, sid: Sid) -> Ace {
    let mut flags = flags_of(permission.affects, permission.child_types);
    if CREATORS.contains(&sid) {
        flags = flags | AceFlags::INHERIT_ONLY;
    }
    let effect = if permission.effect == Effect::Deny { AceType::DENY } else { AceType::ALLOW };
    Ace::new(effect, flags, 0, sid)
}

/// Returns the entries of a permission. `list` can need one of its own: on a file, its bit would allow reading.
pub(super) fn entries_of(
    permission: &Permission,
    sid: Sid,
    kind: ObjectKind,
    dialect: Dialect,
) -> Result<Vec<Ace>, String> {
    let mut mask = 0;
    let mut list = 0;
    for right in &permission.rights {
        *if *right == Right::List { &mut list } else { &mut mask } |=
            mask_of(right, permission.effect, dialect)?;
    }
    let Ace { kind: effect, flags, .. } = without_rights(permission, sid);
    if kind == ObjectKind::Folder && !flags.has(AceFlags::OBJECT_INHERIT) {
        mask |= list;
    }
    let list = if kind == ObjectKind::File || mask & list == list { 0 } else { list };
    let entries = [(flags, mask), (flags.without(AceFlags::OBJECT_INHERIT), list)]
        .map(|(flags, mask)| normalized(&Ace::new(effect, flags, mask, sid), kind));
    let applies = |ace: &Ace| ace.mask != 0 && (ace.is_effective() || ace.flags.is_inheritable());
    let entries: Vec<Ace> = entries.into_iter().filter(applies).collect();
    if entries.is_empty() {
        let object = if kind == ObjectKind::File { "file" } else { "folder" };
        return Err(format!("`{permission}` would apply to nothing on this {object}"));
    }
    Ok(entries)
}

/// Returns the permission that gives exactly this entry in the dialect `arm16`, if there is one.
pub(super) fn permission_of(ace: &Ace, kind: ObjectKind, accounts: &Accounts) -> Option<Permission> {
    use Right::{Execute, Full, Modify, Read, Write};
    let ace = normalized(ace, kind);
    let effect = if ace.kind.denies() { Effect::Deny } else { Effect::Allow };
    let named = [vec![Full], vec![Modify], vec![Write], vec![Read, Execute], vec![Read], vec![Execute]];
    let mask = |rights: &[Right]| {
        rights
            .iter()
            .try_fold(0, |mask, right| mask_of(right, effect, Dialect::Arm16).map(|bits| mask | bits))
    };
    let rights = named.into_iter().find(|rights| mask(rights) == Ok(ace.mask));
    let mut strategies = Affects::WORDS
        .iter()
        .flat_map(|(_, affects)| ChildTypes::WORDS.iter().map(|(_, child_types)| (*affects, *child_types)));
    let (affects, child_types) = strategies.find(|(affects, child_types)| {
        normalized(&Ace { flags: flags_of(*affects, *child_types), ..ace.clone() }, kind) == ace
    })?;
    let name = accounts.name(&ace.sid);
    let permission = Permission {
        identity: if accounts.find(&name) == Ok(Some(ace.sid)) { name } else { ace.sid.to_string() },
        rights: rights.unwrap_or_else(|| vec![Right::Mask(ace.mask)]),
        effect,
        affects,
        child_types,
        ..Permission::default()
    };
    (entries_of(&permission, ace.sid, kind, Dialect::Arm16) == Ok(vec![ace])).then_some(permission)
}

/// Describes any entry for a plan.
pub(super) fn describe(ace: &Ace, kind: ObjectKind, accounts: &Accounts) -> String {
    permission_of(ace, kind, accounts).map_or_else(
        || {
            let effect = if ace.kind.denies() { "deny" } else { "allow" };
            let condition = if ace.kind.is_conditional() { ", conditional" } else { "" };
            format!(
                "{effect} {} {:#x} (flags {:#x}{condition})",
                accounts.name(&ace.sid),
                ace.mask,
                ace.flags.0
            )
        },
        |permission| permission.to_string(),
    )
}
