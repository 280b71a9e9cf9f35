//! Writes the canonical form: parameters in one order, defaults left out, and one line for each permission.

use super::{Notation, comments::Attached};
use crate::model::{Affects, ChildTypes, Declaration, Dialect, Effect, Ensure, Permission, Right};

/// A longer permission gets one line for each of its rights.
const LINE_CHARS_MAX: usize = 110;
/// YAML needs `? ` before a key of more than 1,024 characters.
const PLAIN_KEY_BYTES_MAX: usize = 1_000;

pub(super) fn file(
    notation: Notation,
    stated: Option<Dialect>,
    declarations: &[Declaration],
    comments: &Attached,
) -> String {
    let dialect = stated.unwrap_or_default();
    let mut printer = Printer { notation, dialect, comments, lines: Vec::new() };
    match (notation, stated) {
        (_, None) => {}
        (Notation::Puppet, _) => printer.lines.extend([format!("# dialect: {dialect}"), String::new()]),
        (Notation::Yaml, _) => printer.lines.push(format!("dialect: {dialect}")),
    }
    if notation == Notation::Yaml {
        printer.lines.push(if declarations.is_empty() { "acl: {}" } else { "acl:" }.to_owned());
    }
    for (index, declaration) in declarations.iter().enumerate() {
        printer.declaration(index, declaration);
        printer.lines.push(String::new());
    }
    printer.comments("", declarations.len(), None);
    let text = printer.lines.join("\n");
    if text.is_empty() { text } else { format!("{}\n", text.trim_end()) }
}

struct Printer<'a> {
    notation: Notation,
    dialect: Dialect,
    comments: &'a Attached,
    lines: Vec<String>,
}

impl Printer<'_> {
    fn comments(&mut self, indent: &str, declaration: usize, permission: Option<usize>) {
        let lines = self.comments.above(declaration, permission).iter();
        self.lines.extend(lines.map(|line| format!("{indent}{line}").trim_end().to_owned()));
    }

    fn declaration(&mut self, index: usize, declaration: &Declaration) {
        let title = self.text(&declaration.title);
        let parameters = self.parameters(declaration).into_iter();
        let parameters: Vec<_> = parameters.map(|(name, value)| self.member(name, &value)).collect();
        let has_permissions = !declaration.permissions.is_empty();
        let (indent, bullet, comma) = match self.notation {
            Notation::Puppet => {
                self.comments("", index, None);
                self.lines.push(format!("acl {{ {title}:"));
                self.lines.extend(parameters.iter().map(|member| format!("  {member},")));
                self.lines.extend(has_permissions.then(|| "  permissions => [".to_owned()));
                ("    ", "", ",")
            }
            Notation::Yaml => {
                self.comments("  ", index, None);
                let is_long = title.len() > PLAIN_KEY_BYTES_MAX;
                self.lines.push(if is_long { format!("  ? {title}\n  :") } else { format!("  {title}:") });
                self.lines.extend(parameters.iter().map(|member| format!("    {member}")));
                self.lines.extend(has_permissions.then(|| "    permissions:".to_owned()));
                ("      ", "- ", "")
            }
        };
        for (number, permission) in declaration.permissions.iter().enumerate() {
            self.comments(indent, index, Some(number));
            let line = |rights_indent| {
                format!("{indent}{bullet}{}{comma}", self.permission(permission, rights_indent))
            };
            let short = line(None);
            let fits = short.chars().count() <= LINE_CHARS_MAX || permission.rights.len() < 2;
            let text = if fits { short } else { line(Some(indent.len() + bullet.len())) };
            self.lines.push(text);
        }
        if self.notation == Notation::Puppet {
            self.lines.extend(has_permissions.then(|| "  ],".to_owned()));
            self.lines.push("}".to_owned());
        }
    }

    /// Returns the parameters that differ from their defaults, apart from the permissions.
    fn parameters(&self, declaration: &Declaration) -> Vec<(&'static str, String)> {
        let mut members = Vec::new();
        if declaration.target != declaration.title {
            members.push(("target", self.text(&declaration.target)));
        }
        match (declaration.ensure, self.dialect) {
            (Ensure::Absent, Dialect::Arm16) => members.push(("ensure", "absent".to_owned())),
            (Ensure::Absent, Dialect::PuppetlabsAcl) => {
                members.push(("purge", "listed_permissions".to_owned()))
            }
            (Ensure::Present, _) => members.extend(declaration.purge.then(|| ("purge", "true".to_owned()))),
        }
        members.extend(declaration.owner.iter().map(|owner| ("owner", self.text(owner))));
        members.extend(declaration.group.iter().map(|group| ("group", self.text(group))));
        let says_nothing_else =
            declaration.permissions.is_empty() && members.iter().all(|(name, _)| *name == "target");
        let is_stated =
            |inherits: &bool| says_nothing_else || Some(*inherits) != declaration.default_inheritance();
        let inherits = declaration.inherit_parent_permissions.filter(is_stated);
        members.extend(inherits.map(|inherits| ("inherit_parent_permissions", inherits.to_string())));
        members
    }

    /// Writes a permission. With `rights_indent`, each right gets a line.
    fn permission(&self, permission: &Permission, rights_indent: Option<usize>) -> String {
        let is_module = self.dialect == Dialect::PuppetlabsAcl;
        let mut members = vec![("identity", self.text(&permission.identity))];
        match permission.rights.as_slice() {
            [] => {}
            [Right::Mask(mask)] if is_module => {
                members.extend([("rights", "[mask_specific]".to_owned()), ("mask", format!("'{mask}'"))]);
            }
            rights => members.push(("rights", self.rights(rights, rights_indent))),
        }
        if permission.effect != Effect::Allow {
            members.push((if is_module { "perm_type" } else { "type" }, permission.effect.to_string()));
        }
        match permission.affects {
            Affects::All => {}
            Affects::SelfAndDirectChildren if is_module => {
                members.push(("affects", "self_and_direct_children_only".to_owned()));
            }
            affects => members.push(("affects", affects.to_string())),
        }
        if permission.child_types != ChildTypes::All {
            members.push(("child_types", permission.child_types.to_string()));
        }
        let members: Vec<_> = members.iter().map(|(name, value)| self.member(name, value)).collect();
        format!("{{ {} }}", members.join(", "))
    }

    fn rights(&self, rights: &[Right], indent: Option<usize>) -> String {
        let words = rights.iter().map(|right| match right {
            Right::Role(_) | Right::Key(_) => self.text(&right.to_string()),
            _ => right.to_string(),
        });
        match indent.map(|width| " ".repeat(width)) {
            None => format!("[{}]", words.collect::<Vec<_>>().join(", ")),
            Some(indent) => {
                format!(
                    "[\n{}{indent}]",
                    words.map(|word| format!("{indent}  {word},\n")).collect::<String>()
                )
            }
        }
    }

    fn member(&self, name: &str, value: &str) -> String {
        match self.notation {
            Notation::Puppet => format!("{name} => {value}"),
            Notation::Yaml => format!("{name}: {value}"),
        }
    }

    /// Writes a text in single quotes. Puppet's backslash is only doubled where it would escape something.
    fn text(&self, text: &str) -> String {
        if self.notation == Notation::Yaml {
            return format!("'{}'", text.replace('\'', "''"));
        }
        let mut quoted = String::from("'");
        let mut characters = text.chars().peekable();
        while let Some(character) = characters.next() {
            if matches!((character, characters.peek()), ('\'', _) | ('\\', None | Some('\\' | '\''))) {
                quoted.push('\\');
            }
            quoted.push(character);
        }
        quoted + "'"
    }
}
