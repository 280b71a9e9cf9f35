//! What a scalar without quotes stands for, where the wanted type does not say so.

use crate::Error;
use serde::de::Visitor;

/// Hands a plain scalar to the visitor as a truth value, a number or a text, by the core schema of YAML 1.2.
pub(crate) fn visit_plain<'de, V: Visitor<'de>>(text: &'de str, visitor: V) -> Result<V::Value, Error> {
    match text {
        "true" | "True" | "TRUE" => return visitor.visit_bool(true),
        "false" | "False" | "FALSE" => return visitor.visit_bool(false),
        _ if !is_like_number(text) => return visitor.visit_borrowed_str(text),
        _ => {}
    }
    if let Some(number) = unsigned(text) {
        return visitor.visit_u64(number);
    }
    if let Ok(number) = text.parse() {
        return visitor.visit_i64(number);
    }
    match text.parse::<f64>() {
        Ok(number) if number.is_finite() => visitor.visit_f64(number),
        _ => visitor.visit_borrowed_str(text),
    }
}

/// Reads the words that people write where a truth value is wanted. Elsewhere, `no` is a text.
pub(crate) fn truth(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" => Some(true),
        "false" | "no" | "off" => Some(false),
        _ => None,
    }
}

/// Digits with a leading zero, such as `007`, are a text.
fn is_like_number(text: &str) -> bool {
    let digits = text.trim_start_matches(['+', '-']);
    let has_leading_zero =
        digits.len() > 1 && digits.starts_with('0') && digits.bytes().all(|byte| byte.is_ascii_digit());
    digits.starts_with(|first: char| first.is_ascii_digit() || first == '.') && !has_leading_zero
}

fn unsigned(text: &str) -> Option<u64> {
    match text.split_at_checked(2) {
        Some(("0x", digits)) => u64::from_str_radix(digits, 16).ok(),
        Some(("0o", digits)) => u64::from_str_radix(digits, 8).ok(),
        _ => text.parse().ok(),
    }
}
