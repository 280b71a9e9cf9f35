//! Builds declarations from the syntax tree: names, defaults, limits, and what contradicts itself.

use super::{
    puppet_forms::is_metaparameter,
    tree::{Document, Fault, Node, Position, Resource, Value, quoted},
};
use crate::model::{Affects, ChildTypes, Declaration, Dialect, Effect, Ensure, Permission, Right};

/// The most permissions of one declaration.
const PERMISSIONS_MAX: usize = 1_000;
/// The most rights of one permission.
const RIGHTS_MAX: usize = 200;
/// The longest title or target: the longest path of Windows.
const PATH_CHARS_MAX: usize = 32_767;
/// The longest identity or right.
const NAME_CHARS_MAX: usize = 256;

const PARAMETERS: [&str; 8] = [
    "target",
    "target_type",
    "ensure",
    "purge",
    "permissions",
    "owner",
    "group",
    "inherit_parent_permissions",
];
const ELEMENTS: [&str; 7] = ["identity", "rights", "type", "affects", "child_types", "perm_type", "mask"];
const BOOLEANS: [(&str, bool); 2] = [("true", true), ("false", false)];
/// The names and values that only one dialect has.
const DIALECT_WORDS: [(&str, Dialect); 9] = [
    ("ensure", Dialect::Arm16),
    ("list", Dialect::Arm16),
    ("self_and_direct_children", Dialect::Arm16),
    ("listed_permissions", Dialect::PuppetlabsAcl),
    ("mask", Dialect::PuppetlabsAcl),
    ("mask_specific", Dialect::PuppetlabsAcl),
    ("none", Dialect::PuppetlabsAcl),
    ("perm_type", Dialect::PuppetlabsAcl),
    ("self_and_direct_children_only", Dialect::PuppetlabsAcl),
];

/// Returns the dialect that a file states.
pub(super) fn dialect(document: &Document) -> Result<Option<Dialect>, Fault> {
    let builder = Builder { file: "", dialect: Dialect::default(), is_dialect_stated: false };
    builder.optional_word(document.dialect.as_ref(), "dialect", Dialect::WORDS)
}

pub(super) fn declarations(file: &str, document: &Document) -> Result<Vec<Declaration>, Fault> {
    let stated = dialect(document)?;
    let builder = Builder { file, dialect: stated.unwrap_or_default(), is_dialect_stated: stated.is_some() };
    document.resources.iter().map(|resource| builder.declaration(resource)).collect()
}

struct Builder<'a> {
    file: &'a str,
    dialect: Dialect,
    is_dialect_stated: bool,
}

impl Builder<'_> {
    fn declaration(&self, resource: &Resource) -> Result<Declaration, Fault> {
        let title = text(&resource.title, "the title", PATH_CHARS_MAX)?;
        let [target, target_type, ensure, purge, permissions, owner, group, inherits] =
            self.members(&resource.parameters, "parameter", PARAMETERS)?;
        self.optional_word(target_type, "target type", &[("file", ())])?;
        let ensure = self.optional_word(ensure, "value of `ensure`", Ensure::WORDS)?.unwrap_or_default();
        let purges = [
            ("true", (ensure, true)),
            ("false", (ensure, false)),
            ("listed_permissions", (Ensure::Absent, false)),
        ];
        let (ensure, purges) =
            self.optional_word(purge, "value of `purge`", &purges)?.unwrap_or((ensure, false));
        if let (Some(purge), Ensure::Absent, true) = (purge, ensure, purges) {
            return Err(Fault::new(purge.at, "`purge` with `absent` would leave no permission at all"));
        }
        let items = permissions.map(|node| list(node, "permissions", PERMISSIONS_MAX)).transpose()?;
        let items = items.unwrap_or_default();
        let inherits = self.optional_word(inherits, "value of `inherit_parent_permissions`", &BOOLEANS)?;
        let declaration = Declaration {
            target: target.map_or(Ok(title.clone()), |node| text(node, "`target`", PATH_CHARS_MAX))?,
            title,
            ensure,
            purge: purges,
            permissions: items.iter().map(|item| self.permission(item, ensure)).collect::<Result<_, _>>()?,
            owner: owner.map(|node| text(node, "`owner`", NAME_CHARS_MAX)).transpose()?,
            group: group.map(|node| text(node, "`group`", NAME_CHARS_MAX)).transpose()?,
            inherit_parent_permissions: inherits,
            dialect: self.dialect,
            is_dialect_stated: self.is_dialect_stated,
            location: resource.at.in_file(self.file),
        };
        if permissions.is_none() {
            check_without_permissions(&declaration, resource.at)?;
        }
        Ok(Declaration {
            inherit_parent_permissions: inherits.or(declaration.default_inheritance()),
            ..declaration
        })
    }

    fn permission(&self, node: &Node, ensure: Ensure) -> Result<Permission, Fault> {
        let [identity, rights, effect, affects, child_types, perm_type, mask] =
            self.members(node, "element", ELEMENTS)?;
        let identity =
            text(identity.ok_or_else(|| missing(node.at, "identity"))?, "`identity`", NAME_CHARS_MAX)?;
        let rights = match rights {
            Some(rights) => self.rights(rights, mask)?,
            None if ensure == Ensure::Absent => Vec::new(),
            None => return Err(missing(node.at, "rights")),
        };
        let [effect, same] = [effect, perm_type].map(|node| self.optional_word(node, "type", Effect::WORDS));
        let effect = match (effect?, same?) {
            (Some(effect), Some(same)) if effect != same => {
                return Err(Fault::new(node.at, "`type` and `perm_type` differ: state only `perm_type`"));
            }
            (effect, same) => effect.or(same).unwrap_or_default(),
        };
        let (affects, child_types) = self.reach(affects, child_types)?;
        Ok(Permission {
            identity,
            rights,
            effect,
            affects,
            child_types,
            location: node.at.in_file(self.file),
        })
    }

    fn reach(
        &self,
        affects: Option<&Node>,
        child_types: Option<&Node>,
    ) -> Result<(Affects, ChildTypes), Fault> {
        let levels =
            [Affects::WORDS, &[("self_and_direct_children_only", Affects::SelfAndDirectChildren)]].concat();
        let affects = self.optional_word(affects, "value of `affects`", &levels)?.unwrap_or_default();
        let Some(node) = child_types else { return Ok((affects, ChildTypes::All)) };
        let kinds = ChildTypes::WORDS.iter().map(|(word, kind)| (*word, Some(*kind))).chain([("none", None)]);
        match (affects, self.word(node, "value of `child_types`", &kinds.collect::<Vec<_>>())?) {
            (Affects::All | Affects::SelfOnly, None) => Ok((Affects::SelfOnly, ChildTypes::All)),
            (_, None) => {
                Err(Fault::new(node.at, format!("`{affects}` needs children, and `none` excludes them")))
            }
            (Affects::SelfOnly, Some(kind)) if kind != ChildTypes::All => {
                let cause = format!("`self_only` reaches no children, so `child_types` can't be `{kind}`");
                Err(Fault::new(node.at, cause))
            }
            (_, Some(kind)) => Ok((affects, kind)),
        }
    }

    fn rights(&self, node: &Node, mask: Option<&Node>) -> Result<Vec<Right>, Fault> {
        let items = list(node, "rights", RIGHTS_MAX)?;
        let rights: Vec<_> = items.iter().map(|item| self.right(item)).collect::<Result<_, _>>()?;
        let mut rights = match (rights.as_slice(), mask) {
            ([None], Some(mask)) => vec![parse_mask(mask.at, &text(mask, "`mask`", NAME_CHARS_MAX)?)?],
            (_, None) if !rights.contains(&None) => rights.into_iter().flatten().collect(),
            _ => {
                return Err(Fault::new(
                    node.at,
                    "`mask` and `mask_specific` go together, without other rights",
                ));
            }
        };
        rights.sort();
        rights.dedup();
        Ok(rights)
    }

    /// Reads a right. `None` stands for `mask_specific`.
    fn right(&self, node: &Node) -> Result<Option<Right>, Fault> {
        let word = text(node, "a right", NAME_CHARS_MAX)?;
        if let Some(role) = word.strip_prefix("role:") {
            return Ok(Some(Right::Role(role.to_owned())));
        }
        if word.contains(['.', '*']) {
            return Ok(Some(Right::Key(word)));
        }
        if word.starts_with("0x") {
            return parse_mask(node.at, &word).map(Some);
        }
        let names = Right::NAMED.map(|right| right.to_string());
        let named = names.iter().map(String::as_str).zip(Right::NAMED.map(Some));
        self.word(node, "right", &named.chain([("mask_specific", None)]).collect::<Vec<_>>())
    }

    /// Returns the values of a map in the order of `names`.
    fn members<'n, const N: usize>(
        &self,
        node: &'n Node,
        kind: &str,
        names: [&str; N],
    ) -> Result<[Option<&'n Node>; N], Fault> {
        let Value::Map(members) = &node.value else {
            return Err(Fault::new(node.at, format!("expected {kind}s, each with its value")));
        };
        let indexes: Vec<_> = names.into_iter().zip(0..).collect();
        let mut values = [None; N];
        for (name, value) in members {
            if self.dialect == Dialect::Arm16 && is_metaparameter(name) {
                return Err(self.of_other_dialect(name, Dialect::PuppetlabsAcl));
            }
            let slot = values.get_mut::<usize>(self.word(name, kind, &indexes)?);
            if let Some(first) = slot.and_then(|slot| slot.replace(value)) {
                return Err(Fault::new(
                    name.at,
                    format!("this {kind} is already set in line {}", first.at.line),
                ));
            }
        }
        Ok(values)
    }

    fn of_other_dialect(&self, word: &Node, dialect: Dialect) -> Fault {
        let cause = format!(
            "`{}` belongs to the dialect `{dialect}`, and this file is `{}`. \
             A first line `# dialect: {dialect}` changes that (in YAML without `#`)",
            word.as_text().unwrap_or_default(),
            self.dialect
        );
        Fault::new(word.at, cause)
    }

    fn optional_word<T: Clone>(
        &self,
        node: Option<&Node>,
        kind: &str,
        words: &[(&str, T)],
    ) -> Result<Option<T>, Fault> {
        node.map(|node| self.word(node, kind, words)).transpose()
    }

    /// Reads one of the `words` that this dialect has.
    fn word<T: Clone>(&self, node: &Node, kind: &str, words: &[(&str, T)]) -> Result<T, Fault> {
        let given = text(node, &format!("the {kind}"), NAME_CHARS_MAX)?;
        let other_dialect = |word: &str| {
            DIALECT_WORDS
                .iter()
                .find(|(only, dialect)| *only == word && *dialect != self.dialect)
                .map(|found| found.1)
        };
        // YAML also has the spellings `True` and `TRUE`.
        let is_given =
            |word: &str| word == given || (matches!(word, "true" | "false") && word == given.to_lowercase());
        if let Some((_, value)) = words.iter().find(|(word, _)| is_given(word)) {
            let Some(dialect) = other_dialect(&given) else { return Ok(value.clone()) };
            return Err(self.of_other_dialect(node, dialect));
        }
        let known: Vec<_> =
            words.iter().map(|(word, _)| *word).filter(|word| other_dialect(word).is_none()).collect();
        let distance = |word: &&&str| strsim::damerau_levenshtein(word, &given.to_lowercase());
        let advice = match known.iter().min_by_key(distance).filter(|word| distance(word) <= word.len() / 3) {
            Some(word) => format!("did you mean `{word}`?"),
            None => format!("use one of {}", known.join(", ")),
        };
        Err(Fault::new(node.at, format!("unknown {kind} {}: {advice}", quoted(&given))))
    }
}

/// Such a declaration has to state something else, and must not ask for an empty list.
fn check_without_permissions(declaration: &Declaration, at: Position) -> Result<(), Fault> {
    let Declaration { ensure, purge, owner, group, inherit_parent_permissions: inherits, .. } = declaration;
    let states_something = *purge || owner.is_some() || group.is_some() || inherits.is_some();
    if *ensure == Ensure::Absent || !states_something {
        return Err(missing(at, "permissions"));
    }
    if *purge && *inherits == Some(false) {
        return Err(Fault::new(
            at,
            "`purge` without `permissions` and without inheritance would leave no permission at all",
        ));
    }
    if *purge && declaration.dialect == Dialect::PuppetlabsAcl {
        let cause = "without `permissions` the Puppet module purges nothing: remove `purge`, or use the dialect \
                     `arm16` to keep only what is inherited";
        return Err(Fault::new(at, cause));
    }
    Ok(())
}

fn missing(at: Position, name: &str) -> Fault {
    Fault::new(at, format!("`{name}` is missing"))
}

fn text(node: &Node, what: &str, chars_max: usize) -> Result<String, Fault> {
    let cause = match &node.value {
        Value::List(_) | Value::Map(_) => format!("{what} must be one word or one text in quotes"),
        Value::Text(text) if text.trim().is_empty() => format!("{what} is empty"),
        Value::Text(text) if text.chars().count() > chars_max => {
            format!("{what} has more than {chars_max} characters")
        }
        Value::Text(text) if text.contains(char::is_control) => {
            format!("{what} has a control character: {}; use single quotes around backslashes", quoted(text))
        }
        Value::Text(text) => return Ok(text.clone()),
    };
    Err(Fault::new(node.at, cause))
}

/// Returns the items of a list. An empty one is refused: it is more often a mistake of a generator than a wish.
fn list<'n>(node: &'n Node, name: &str, items_max: usize) -> Result<&'n [Node], Fault> {
    let cause = match &node.value {
        Value::List(items) if items.is_empty() => format!("`{name}` is empty: an empty set is not supported"),
        Value::List(items) if items.len() > items_max => {
            format!("`{name}` has more than {items_max} elements")
        }
        Value::List(items) => return Ok(items),
        Value::Text(_) | Value::Map(_) => format!("`{name}` must be a list, in `[` and `]`"),
    };
    Err(Fault::new(node.at, cause))
}

fn parse_mask(at: Position, text: &str) -> Result<Right, Fault> {
    let number =
        text.strip_prefix("0x").map_or_else(|| text.parse(), |digits| u32::from_str_radix(digits, 16));
    let mask = number.ok().filter(|mask| *mask != 0).map(Right::Mask);
    mask.ok_or_else(|| {
        Fault::new(at, format!("{} is not an access mask from 0x1 to 0xffffffff", quoted(text)))
    })
}
