//! Writes types and signatures as text. A type has only its last name, so that other imports make no difference.

use syn::{
    FnArg, GenericArgument, GenericParam, Path, PathArguments, ReturnType, Signature, Type, TypeParamBound,
};

/// Leaves out the names of parameters, because no caller depends on them.
pub(super) fn signature_text(signature: &Signature) -> String {
    let parameters = signature.inputs.iter().map(|input| match input {
        FnArg::Receiver(receiver) => type_text(&receiver.ty),
        FnArg::Typed(parameter) => type_text(&parameter.ty),
    });
    let generics = signature.generics.params.iter().filter_map(|generic| match generic {
        GenericParam::Type(generic) => Some(format!("{}:{}", generic.ident, bounds_text(&generic.bounds))),
        GenericParam::Lifetime(_) | GenericParam::Const(_) => None,
    });
    let keyword = if signature.asyncness.is_some() { "async fn" } else { "fn" };
    format!("{keyword}{}({}){}", in_angles(generics), list(parameters), result_text(&signature.output))
}

pub(super) fn type_text(kind: &Type) -> String {
    match kind {
        Type::Path(named) => path_text(&named.path),
        Type::Reference(reference) if reference.mutability.is_some() => {
            format!("&mut {}", type_text(&reference.elem))
        }
        Type::Reference(reference) => format!("&{}", type_text(&reference.elem)),
        Type::Slice(slice) => format!("[{}]", type_text(&slice.elem)),
        Type::Array(array) => format!("[{};_]", type_text(&array.elem)),
        Type::Tuple(tuple) => format!("({})", list(tuple.elems.iter().map(type_text))),
        Type::Paren(inner) => type_text(&inner.elem),
        Type::ImplTrait(opaque) => format!("impl {}", bounds_text(&opaque.bounds)),
        Type::TraitObject(object) => format!("dyn {}", bounds_text(&object.bounds)),
        _ => "_".to_owned(),
    }
}

pub(super) fn path_text(path: &Path) -> String {
    let Some(last) = path.segments.last() else { return String::new() };
    let arguments = match &last.arguments {
        PathArguments::None => String::new(),
        PathArguments::AngleBracketed(generics) => in_angles(generics.args.iter().filter_map(argument_text)),
        PathArguments::Parenthesized(call) => {
            format!("({}){}", list(call.inputs.iter().map(type_text)), result_text(&call.output))
        }
    };
    format!("{}{arguments}", last.ident)
}

pub(super) fn bounds_text<'a>(bounds: impl IntoIterator<Item = &'a TypeParamBound>) -> String {
    let texts = bounds.into_iter().filter_map(|bound| match bound {
        TypeParamBound::Trait(required) => Some(path_text(&required.path)),
        TypeParamBound::Lifetime(lifetime) if lifetime.ident == "static" => Some("'static".to_owned()),
        _ => None,
    });
    texts.collect::<Vec<_>>().join("+")
}

fn argument_text(argument: &GenericArgument) -> Option<String> {
    match argument {
        GenericArgument::Type(kind) => Some(type_text(kind)),
        GenericArgument::AssocType(named) => Some(format!("{}={}", named.ident, type_text(&named.ty))),
        _ => None,
    }
}

fn result_text(result: &ReturnType) -> String {
    match result {
        ReturnType::Default => String::new(),
        ReturnType::Type(_, kind) => format!(" -> {}", type_text(kind)),
    }
}

fn in_angles(texts: impl Iterator<Item = String>) -> String {
    let listed = list(texts);
    if listed.is_empty() { listed } else { format!("<{listed}>") }
}

/// A comma with a space would separate the traits of an entry in the lists.
fn list(texts: impl Iterator<Item = String>) -> String {
    texts.collect::<Vec<_>>().join(",")
}
