//! Evaluates filters on resources, and computes their sort keys. Owns the meaning of each comparison operator.
//!
//! An attribute with several values matches if one of them does. `ne` matches if no value is equal. An absent attribute
//! is equal to no value, and neither less nor greater than any.

use crate::filter::{CompareOp, Field, Filter, ListAttribute, Literal, ValueType};
use charter_events::{Timestamp, unicode::comparable};
use std::{borrow::Cow, cmp::Ordering};

/// One value of an attribute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum AttributeValue<'a> {
    Text(Cow<'a, str>),
    Bool(bool),
    Time(Timestamp),
}

impl<'a> AttributeValue<'a> {
    pub(crate) fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self::Text(text.into())
    }
}

/// A resource, or an element of one, that a filter can be evaluated on.
pub(crate) trait Filterable {
    /// Returns all values of a field. An absent attribute has none.
    fn values(&self, field: Field) -> Vec<AttributeValue<'_>>;

    /// Returns whether one element of a multi-valued attribute matches the whole filter.
    fn has_element(&self, elements: ListAttribute, of: &Filter) -> bool;
}

/// Returns whether a resource matches the filter.
pub(crate) fn matches(filter: &Filter, of: &dyn Filterable) -> bool {
    match filter {
        Filter::And(one, other) => matches(one, of) && matches(other, of),
        Filter::Or(one, other) => matches(one, of) || matches(other, of),
        Filter::Not(inner) => !matches(inner, of),
        Filter::Present(field) => !of.values(*field).is_empty(),
        Filter::Has(elements, inner) => of.has_element(*elements, inner),
        Filter::Compare(field, op, Literal::Null) => of.values(*field).is_empty() == (*op == CompareOp::Eq),
        Filter::Compare(field, CompareOp::Ne, literal) => !any_value(of, *field, CompareOp::Eq, literal),
        Filter::Compare(field, op, literal) => any_value(of, *field, *op, literal),
    }
}

fn any_value(of: &dyn Filterable, field: Field, op: CompareOp, literal: &Literal) -> bool {
    of.values(field).iter().any(|value| match (value, literal) {
        (AttributeValue::Text(text), Literal::Text(literal)) => {
            compare(&normalized(field, text), op, literal)
        }
        (AttributeValue::Bool(value), Literal::Bool(literal)) => op == CompareOp::Eq && value == literal,
        (AttributeValue::Time(time), Literal::Time(literal)) => satisfies(time.cmp(literal), op),
        _ => false,
    })
}

/// Returns the text in the form that its field is compared in.
fn normalized<'a>(field: Field, text: &'a str) -> Cow<'a, str> {
    match field.value_type() {
        ValueType::CaseInsensitive => comparable(text).into(),
        ValueType::CaseExact | ValueType::Bool | ValueType::Time => text.into(),
    }
}

fn compare(text: &str, op: CompareOp, literal: &str) -> bool {
    match op {
        CompareOp::Co => text.contains(literal),
        CompareOp::Sw => text.starts_with(literal),
        CompareOp::Ew => text.ends_with(literal),
        // A provider searches for a value as it has sent it, but the value is stored trimmed.
        CompareOp::Eq | CompareOp::Ne => satisfies(text.trim().cmp(literal.trim()), op),
        CompareOp::Gt | CompareOp::Ge | CompareOp::Lt | CompareOp::Le => satisfies(text.cmp(literal), op),
    }
}

const fn satisfies(order: Ordering, op: CompareOp) -> bool {
    match op {
        CompareOp::Eq => order.is_eq(),
        CompareOp::Ne => order.is_ne(),
        CompareOp::Gt => order.is_gt(),
        CompareOp::Ge => order.is_ge(),
        CompareOp::Lt => order.is_lt(),
        CompareOp::Le => order.is_le(),
        CompareOp::Co | CompareOp::Sw | CompareOp::Ew => false,
    }
}

/// Returns the sort key of a resource: the first value of the field. Resources without a value sort last.
pub(crate) fn sort_key(of: &dyn Filterable, field: Field) -> (bool, String) {
    let first = of.values(field).into_iter().next().map(|value| match value {
        AttributeValue::Text(text) => normalized(field, &text).into_owned(),
        AttributeValue::Bool(value) => value.to_string(),
        AttributeValue::Time(time) => time.to_string(),
    });
    (first.is_none(), first.unwrap_or_default())
}
