//! Finds tuples that only fold code: a `let` that sets several values, and a tuple as the parameter of a function.
//! Both leave the reader to match names and values by their position.

use crate::tree::File;
use proc_macro2::{Span, TokenStream, TokenTree};
use syn::{
    Block, Expr, FnArg, ImplItem, ItemImpl, Local, Macro, Pat, Signature, Type,
    parse::Parser,
    visit::{self, Visit},
};

/// Returns a fault for each such tuple in a file of Rust.
pub(crate) fn check(file: &File) -> Vec<String> {
    let mut finder = Finder { path: &file.path, faults: Vec::new() };
    match syn::parse_file(&file.text) {
        Ok(syntax) => finder.visit_file(&syntax),
        Err(error) => finder.report(error.span(), &format!("can't be parsed: {error}")),
    }
    finder.faults
}

struct Finder<'a> {
    path: &'a str,
    faults: Vec<String>,
}

impl Finder<'_> {
    fn report(&mut self, span: Span, fault: &str) {
        self.faults.push(format!("{}:{}: {fault}", self.path, span.start().line));
    }

    /// A macro such as `select!` has a syntax of its own, with ordinary code between some of its brackets.
    fn visit_macro_input(&mut self, tokens: TokenStream) {
        if let Ok(statements) = Block::parse_within.parse2(tokens.clone()) {
            for statement in &statements {
                self.visit_stmt(statement);
            }
            return;
        }
        for token in tokens {
            if let TokenTree::Group(group) = token {
                self.visit_macro_input(group.stream());
            }
        }
    }
}

impl<'ast> Visit<'ast> for Finder<'_> {
    fn visit_local(&mut self, local: &'ast Local) {
        if is_paired(local) {
            self.report(local.let_token.span, "a paired `let`: give each value a `let` of its own");
        }
        visit::visit_local(self, local);
    }

    fn visit_signature(&mut self, signature: &'ast Signature) {
        for input in &signature.inputs {
            if let FnArg::Typed(parameter) = input
                && (is_tuple_pattern(&parameter.pat) || is_tuple_type(&parameter.ty))
            {
                let fault = "a tuple as a parameter: use separate parameters, or a struct";
                self.report(parameter.colon_token.span, fault);
            }
        }
    }

    /// A trait dictates the signatures of its methods. Ours are checked where they are declared.
    fn visit_item_impl(&mut self, block: &'ast ItemImpl) {
        for item in &block.items {
            match item {
                ImplItem::Fn(method) if block.trait_.is_some() => self.visit_block(&method.block),
                _ => self.visit_impl_item(item),
            }
        }
    }

    fn visit_macro(&mut self, call: &'ast Macro) {
        self.visit_macro_input(call.tokens.clone());
    }
}

/// With `else`, the tuple is one test of several values, and no fold.
fn is_paired(local: &Local) -> bool {
    let Some(value) = &local.init else { return false };
    is_tuple_pattern(&local.pat) && matches!(*value.expr, Expr::Tuple(_)) && value.diverge.is_none()
}

fn is_tuple_pattern(pattern: &Pat) -> bool {
    match pattern {
        Pat::Tuple(tuple) => !tuple.elems.is_empty(),
        Pat::Type(typed) => is_tuple_pattern(&typed.pat),
        Pat::Reference(reference) => is_tuple_pattern(&reference.pat),
        _ => false,
    }
}

fn is_tuple_type(written: &Type) -> bool {
    match written {
        Type::Tuple(tuple) => !tuple.elems.is_empty(),
        Type::Reference(reference) => is_tuple_type(&reference.elem),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn faults(text: &str) -> Vec<String> {
        check(&File { path: "a.rs".to_owned(), text: text.to_owned() })
    }

    fn assert_one_fault(text: &str, beginning: &str) {
        let found = faults(text);
        assert!(found.len() == 1 && found[0].starts_with(beginning), "{text}: {found:?}");
    }

    #[test]
    fn paired_let_is_reported_with_its_line() {
        for text in [
            "fn f() {\n let (a, mut b) = (1, 2); }",
            "fn f() {\n let (a, b): (u8, u8) = (1, 2); }",
            "fn f() { g(|| {\n let (a, b) = (1, 2); }); }",
            "impl T for S { fn f() {\n let (a, b) = (1, 2); } }",
            "fn f() { select! { x = g() => {\n let (a, b) = (x, 2); } } }",
            "proptest! { fn f(x in 0..9) {\n let (a, b) = (x, 2); } }",
        ] {
            assert_one_fault(text, "a.rs:2: a paired `let`");
        }
    }

    #[test]
    fn tuple_as_a_parameter_is_reported_with_its_line() {
        for text in [
            "fn f(\n (a, b): (u8, u8)) {}",
            "fn f(\n pair: (u8, u8)) {}",
            "fn f(\n pair: &(u8, u8)) {}",
            "fn f(\n &(a, b): &Pair) {}",
            "impl S { fn f(&self,\n pair: (u8, u8)) {} }",
            "trait T { fn f(\n pair: (u8, u8)); }",
        ] {
            assert_one_fault(text, "a.rs:2: a tuple as a parameter");
        }
    }

    #[test]
    fn tuples_that_fold_nothing_are_allowed() {
        for text in [
            "fn f() { let (sender, receiver) = channel(); }",
            "fn f() { let key = (1, 2); }",
            "fn f() { let (Some(a), Some(b)) = (x, y) else { return }; }",
            "fn f() { pairs.map(|(a, b): (u8, u8)| a + b); }",
            "fn f(pairs: &[(u8, u8)], (): ()) -> (u8, u8) { pairs[0] }",
            "fn f(Path((a, b)): Path<(u8, u8)>) {}",
            "impl From<(u8, u8)> for S { fn from((a, b): (u8, u8)) -> S { S } }",
        ] {
            assert_eq!(faults(text), Vec::<String>::new(), "{text}");
        }
    }

    #[test]
    fn file_that_is_not_rust_is_reported() {
        assert_one_fault("\nstruct 1;", "a.rs:2: can't be parsed");
    }
}
