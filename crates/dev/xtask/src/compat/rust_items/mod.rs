//! The public items of the crates that programs outside this workspace build on, read from their source: each by the
//! path that users write, with its signature, members and traits. What a macro writes has only its name. A method
//! with `#[doc(hidden)]` is left out, so a new hidden method is not promised, and a promised method can't be hidden.

mod exhaustive;
mod modules;
mod reachable;
mod signatures;

use crate::tree::Tree;
use charter_testkit::Surface;
use modules::{Definition, Implementation, Modules, is_public};
use reachable::reachable_items;
use signatures::{bounds_text, path_text, signature_text, type_text};
use syn::{Attribute, Fields, ImplItem, Item, ItemImpl, ItemTrait, Signature, TraitItem};

#[derive(Clone, Copy)]
pub(super) struct Library {
    /// Its name in a `use`.
    name: &'static str,
    folder: &'static str,
}

const HTTP_CLIENT: Library = Library { name: "charter_client", folder: "crates/sdk/client" };
const FOLLOWER: Library = Library { name: "charter_follower", folder: "crates/sdk/follower" };
const POLICY: Library = Library { name: "charter_policy", folder: "projections/policy" };
const EVENTS: Library = Library { name: "charter_events", folder: "crates/events" };

/// The Rust SDK. The client exports the second crate as its `types`.
pub(super) const CLIENT: &[Library] =
    &[HTTP_CLIENT, Library { name: "charter_api_types", folder: "crates/api/api-types" }];

pub(super) const OTHER_LIBRARIES: &[Library] = &[
    Library { name: "charter_bus_nats", folder: "crates/sdk/bus-nats" },
    FOLLOWER,
    Library { name: "charter_import_files", folder: "crates/sdk/import-files" },
    Library { name: "charter_module_screens", folder: "crates/modules/module-screens" },
    Library { name: "charter_module_sdk", folder: "crates/modules/module-sdk" },
    Library { name: "charter_scenarios", folder: "crates/sdk/scenarios" },
];

/// A name that a public module offers.
#[derive(Default)]
struct PublicItem {
    name: String,
    /// The item with its members, methods and traits.
    offers: Surface,
    /// What a program has to list when it matches or builds the item.
    exhaustive_uses: Surface,
}

/// Returns the public items of some crates.
pub(super) fn surface(tree: &Tree, libraries: &[Library]) -> anyhow::Result<Surface> {
    Ok(merged(public_items(tree, libraries)?.iter().map(|item| &item.offers)))
}

/// Returns the items of `policy` and `events` that the follower exports, or that their signatures lead to.
pub(super) fn follower_exports(tree: &Tree) -> anyhow::Result<Surface> {
    let follower = public_items(tree, &[FOLLOWER])?;
    let exported = reachable_items(&follower, public_items(tree, &[POLICY, EVENTS])?);
    Ok(merged(exported.iter().map(|item| &item.offers)))
}

/// Returns the types that must not gain a variant or a field.
///
/// Three kinds of type are left out, because every new feature adds to them: the bodies of the API, the events, and
/// the views of the state that only the methods of `Policy` lead to.
pub(super) fn exhaustive_types(tree: &Tree) -> anyhow::Result<Surface> {
    let mut of_policy = public_items(tree, &[POLICY])?;
    of_policy.retain(|item| item.name != "Policy");
    let mut items = reachable_items(&public_items(tree, &[FOLLOWER])?, of_policy);
    items.extend(public_items(tree, &[HTTP_CLIENT])?);
    items.extend(public_items(tree, OTHER_LIBRARIES)?);
    Ok(merged(items.iter().map(|item| &item.exhaustive_uses)))
}

fn merged<'a>(parts: impl Iterator<Item = &'a Surface>) -> Surface {
    Surface::parse(&parts.map(Surface::to_string).collect::<String>())
}

fn public_items(tree: &Tree, libraries: &[Library]) -> anyhow::Result<Vec<PublicItem>> {
    let mut items = Vec::new();
    for library in libraries {
        let modules = Modules::parse(tree, library.folder)?;
        let mut describer = Describer { items: &mut items, modules: &modules, impls: modules.impls() };
        describer.add_module(library.name, &[])?;
    }
    Ok(items)
}

struct Describer<'a> {
    items: &'a mut Vec<PublicItem>,
    modules: &'a Modules,
    impls: Vec<Implementation<'a>>,
}

impl Describer<'_> {
    fn add_module(&mut self, path: &str, module: &[String]) -> syn::Result<()> {
        let modules = self.modules;
        for binding in modules.bindings(module).iter().filter(|binding| binding.is_public) {
            let path = format!("{path}::{}", binding.name);
            let mut item = PublicItem { name: binding.name.clone(), ..PublicItem::default() };
            item.offers.offer(&path);
            if let Some(definition) = modules.definition(module, binding) {
                self.add_item(&mut item.offers, &path, &definition)?;
                item.exhaustive_uses = exhaustive::uses_of(&path, definition.item);
            }
            self.items.push(item);
        }
        Ok(())
    }

    fn add_item(
        &mut self,
        surface: &mut Surface,
        path: &str,
        definition: &Definition<'_>,
    ) -> syn::Result<()> {
        match definition.item {
            Item::Mod(child) => {
                self.add_module(path, &[definition.module.as_slice(), &[child.ident.to_string()]].concat())?;
            }
            Item::Fn(function) => add_function(surface, path, &function.sig),
            Item::Const(constant) => surface.offer_with(path, &type_text(&constant.ty)),
            Item::Static(value) => surface.offer_with(path, &type_text(&value.ty)),
            Item::Trait(described) => add_trait(surface, path, described),
            Item::Struct(described) => {
                add_attributes(surface, path, &described.attrs)?;
                add_fields(surface, path, &described.fields, |field| is_public(&field.vis));
            }
            Item::Enum(described) => {
                add_attributes(surface, path, &described.attrs)?;
                for variant in &described.variants {
                    let path = format!("{path}::{}", variant.ident);
                    surface.offer(&path);
                    add_fields(surface, &path, &variant.fields, |_| true);
                }
            }
            _ => {}
        }
        for implementation in self.impls.iter().filter(|found| std::ptr::eq(found.of, definition.item)) {
            add_impl(surface, path, implementation.block);
        }
        Ok(())
    }
}

fn add_function(surface: &mut Surface, path: &str, signature: &Signature) {
    surface.offer_with(path, &signature_text(signature));
    if signature.constness.is_some() {
        surface.offer_with(path, "const");
    }
}

fn add_attributes(surface: &mut Surface, path: &str, attributes: &[Attribute]) -> syn::Result<()> {
    for attribute in attributes {
        if attribute.path().is_ident("non_exhaustive") {
            surface.demand(path, "non_exhaustive");
        } else if attribute.path().is_ident("derive") {
            attribute.parse_nested_meta(|derived| {
                surface.offer_with(path, &format!("impl {}", path_text(&derived.path)));
                Ok(())
            })?;
        }
    }
    Ok(())
}

fn add_fields(surface: &mut Surface, path: &str, fields: &Fields, is_shown: fn(&syn::Field) -> bool) {
    for (position, field) in fields.iter().enumerate().filter(|(_, field)| is_shown(field)) {
        let name = field.ident.as_ref().map_or_else(|| position.to_string(), ToString::to_string);
        surface.offer_with(&format!("{path}.{name}"), &type_text(&field.ty));
    }
}

fn add_trait(surface: &mut Surface, path: &str, described: &ItemTrait) {
    for required in &described.supertraits {
        surface.demand(path, &bounds_text([required]));
    }
    for item in &described.items {
        let TraitItem::Fn(method) = item else { continue };
        add_function(surface, &format!("{path}::{}", method.sig.ident), &method.sig);
        if method.default.is_none() {
            surface.demand(path, &format!("fn {}", method.sig.ident));
        }
    }
}

fn add_impl(surface: &mut Surface, path: &str, block: &ItemImpl) {
    if let Some((_, implemented, _)) = &block.trait_ {
        return surface.offer_with(path, &format!("impl {}", path_text(implemented)));
    }
    for item in &block.items {
        match item {
            ImplItem::Fn(method) if is_public(&method.vis) && !is_hidden(&method.attrs) => {
                add_function(surface, &format!("{path}::{}", method.sig.ident), &method.sig);
            }
            ImplItem::Const(constant) if is_public(&constant.vis) => {
                surface.offer_with(&format!("{path}::{}", constant.ident), &type_text(&constant.ty));
            }
            _ => {}
        }
    }
}

fn is_hidden(attributes: &[Attribute]) -> bool {
    let mut documentation = attributes.iter().filter(|attribute| attribute.path().is_ident("doc"));
    documentation.any(|attribute| attribute.parse_args::<syn::Ident>().is_ok_and(|word| word == "hidden"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    const SOURCE: &str = "
        mod client {
            #[derive(Clone)]
            pub struct Client { pub url: String, secret: String }
            pub struct Hidden;
        }
        mod calls {
            use crate::client::Client;
            impl Client {
                pub async fn can(&self, user: &str) -> Result<bool, Error> {}
                fn send(&self) {}
            }
        }
        pub mod proofs {
            pub enum Kind { Code(u32) }
            pub trait Prover { fn prove(&self); }
        }
        pub use client::Client;";

    fn surface_of(source: &str) -> Surface {
        let file = File { path: "sdk/src/lib.rs".to_owned(), text: source.to_owned() };
        let tree = Tree { files: vec![file], ..Tree::default() };
        surface(&tree, &[Library { name: "sdk", folder: "sdk" }]).unwrap()
    }

    fn breaks(old: &str, new: &str) -> Vec<String> {
        assert!(SOURCE.contains(old), "{old}");
        surface_of(SOURCE).broken_by(&surface_of(&SOURCE.replace(old, new)), "programs use it")
    }

    #[test]
    fn items_have_the_paths_that_users_write() {
        let expected = "\
sdk::Client: impl Clone
sdk::Client.url: String
sdk::Client::can: async fn(&Self,&str) -> Result<bool,Error>
sdk::proofs
sdk::proofs::Kind
sdk::proofs::Kind::Code
sdk::proofs::Kind::Code.0: u32
sdk::proofs::Prover: !fn prove
sdk::proofs::Prover::prove: fn(&Self)
";
        assert_eq!(surface_of(SOURCE).to_string(), expected);
    }

    #[test]
    fn changed_type_of_a_parameter_is_reported() {
        let signature = "async fn(&Self,&str) -> Result<bool,Error>";
        assert_eq!(
            breaks("user: &str", "user: String"),
            [format!("`sdk::Client::can` no longer has `{signature}`: programs use it")]
        );
    }

    #[test]
    fn additions_and_private_changes_are_allowed() {
        assert_eq!(breaks("fn send", "pub fn send"), Vec::<String>::new());
        assert_eq!(breaks("client", "connection"), Vec::<String>::new());
        assert_eq!(breaks("user: &str", "name: &str"), Vec::<String>::new());
    }

    #[test]
    fn new_hidden_method_changes_no_list_and_hiding_a_promised_method_is_reported() {
        assert_eq!(surface_of(&SOURCE.replace("fn send", "#[doc(hidden)] pub fn send")), surface_of(SOURCE));
        assert_eq!(
            breaks("pub async fn can", "#[doc(hidden)] pub async fn can"),
            ["`sdk::Client::can` is gone: programs use it"]
        );
    }

    #[test]
    fn renamed_item_changed_type_and_new_required_method_are_reported() {
        assert_eq!(breaks("fn can", "fn may"), ["`sdk::Client::can` is gone: programs use it"]);
        assert_eq!(
            breaks("url: String", "url: Url"),
            ["`sdk::Client.url` no longer has `String`: programs use it"]
        );
        assert_eq!(
            breaks("fn prove(&self);", "fn prove(&self); fn forget(&self);"),
            ["`sdk::proofs::Prover` newly demands `fn forget`: programs use it"]
        );
    }
}
