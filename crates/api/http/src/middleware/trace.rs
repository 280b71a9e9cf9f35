//! The trace that a request is part of (W3C Trace Context), and the span of the request in it. Traces are exported only
//! if the server is configured to. Otherwise a span costs next to nothing.
//!
//! A span names the route, and never the path, the query, a header, a body or a user, because spans leave the machine.
//! Only the two ids and the sampling flag are taken from the caller's `traceparent`.

use axum::{
    http::{HeaderMap, HeaderName, HeaderValue},
    response::Response,
};
use charter_control::TRACES;
use charter_http_core::{problem::ProblemCode, response::POLICY_VERSION};
use opentelemetry::{
    Context,
    trace::{SpanContext, SpanId, TraceContextExt, TraceFlags, TraceId, TraceState},
};
use tracing::{Span, field::Empty};
use tracing_opentelemetry::OpenTelemetrySpanExt;

const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// The parts of a `traceparent` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct TraceParent<'a> {
    trace: &'a str,
    span: &'a str,
    flags: &'a str,
}

/// Returns the trace id of a valid `traceparent`. An invalid one is ignored.
pub(super) fn trace_id(headers: &HeaderMap) -> Option<String> {
    parent(headers).map(|parent| parent.trace.to_owned())
}

/// Creates the span of a request. It is disabled unless traces are exported.
pub(super) fn span(method: &'static str, route: &str, headers: &HeaderMap) -> Span {
    let span = tracing::info_span!(
        target: TRACES,
        "request",
        otel.name = %format_args!("{method} {route}"),
        otel.kind = "server",
        otel.status_code = Empty,
        http.request.method = method,
        http.route = route,
        http.response.status_code = Empty,
        charter.policy_version = Empty,
        charter.problem = Empty,
    );
    if !span.is_disabled()
        && let Some(remote) = parent(headers).and_then(TraceParent::context)
    {
        // This can't fail: the span has not begun and gets no other parent.
        let _ = span.set_parent(Context::new().with_remote_span_context(remote));
    }
    span
}

/// Returns the trace id of a span that is exported.
pub(super) fn exported_trace_id(span: &Span) -> Option<String> {
    if span.is_disabled() {
        return None;
    }
    let context = span.context();
    let of_span = context.span().span_context().clone();
    of_span.is_sampled().then(|| of_span.trace_id().to_string())
}

/// Records the response in the span of its request.
pub(super) fn record_response(span: &Span, response: &Response) {
    if span.is_disabled() {
        return;
    }
    let status = response.status();
    span.record("http.response.status_code", i64::from(status.as_u16()));
    let version = response.headers().get(POLICY_VERSION).map(HeaderValue::to_str);
    if let Some(version) = version.and_then(Result::ok).and_then(|text| text.parse::<i64>().ok()) {
        span.record("charter.policy_version", version);
    }
    if let Some(ProblemCode(code)) = response.extensions().get::<ProblemCode>() {
        span.record("charter.problem", *code);
    }
    if status.is_server_error() {
        span.record("otel.status_code", "ERROR");
    }
}

fn parent(headers: &HeaderMap) -> Option<TraceParent<'_>> {
    let mut sent = headers.get_all(TRACEPARENT).iter();
    let (Some(value), None) = (sent.next(), sent.next()) else { return None };
    let mut parts = value.to_str().ok()?.split('-');
    let version = parts.next()?;
    let trace = parts.next()?;
    let span = parts.next()?;
    let flags = parts.next()?;
    let is_whole =
        is_hex(version, 2) && version != "ff" && is_hex(flags, 2) && is_id(trace, 32) && is_id(span, 16);
    // Later versions may have more parts, this version may not.
    (is_whole && (version != "00" || parts.next().is_none())).then_some(TraceParent { trace, span, flags })
}

impl TraceParent<'_> {
    /// Converts it without the `tracestate`, which callers can make as long as they like.
    fn context(self) -> Option<SpanContext> {
        let trace = TraceId::from_hex(self.trace).ok()?;
        let span = SpanId::from_hex(self.span).ok()?;
        let sampled = TraceFlags::new(u8::from_str_radix(self.flags, 16).ok()?) & TraceFlags::SAMPLED;
        Some(SpanContext::new(trace, span, sampled, true, TraceState::NONE))
    }
}

fn is_hex(text: &str, chars: usize) -> bool {
    text.len() == chars && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

fn is_id(text: &str, chars: usize) -> bool {
    is_hex(text, chars) && text.bytes().any(|byte| byte != b'0')
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";

    fn headers(values: &[String]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append("traceparent", value.parse().unwrap());
        }
        headers
    }

    fn trace_id_of(values: &[String]) -> Option<String> {
        trace_id(&headers(values))
    }

    #[test]
    fn only_valid_traceparent_gives_trace_id() {
        let valid = format!("00-{TRACE}-00f067aa0ba902b7-01");
        assert_eq!(trace_id_of(std::slice::from_ref(&valid)).as_deref(), Some(TRACE));
        assert_eq!(trace_id_of(&[format!("01-{TRACE}-00f067aa0ba902b7-01-later")]).as_deref(), Some(TRACE));
        for invalid in [
            format!("{valid}-more"),
            format!("ff-{TRACE}-00f067aa0ba902b7-01"),
            format!("00-{}-00f067aa0ba902b7-01", TRACE.to_uppercase()),
            format!("00-{}-00f067aa0ba902b7-01", "0".repeat(32)),
            format!("00-{TRACE}-0000000000000000-01"),
            format!("00-{TRACE}-00f067aa0ba902b7"),
            format!("00-{TRACE}x-00f067aa0ba902b7-01"),
            String::new(),
            "secret".to_owned(),
        ] {
            assert_eq!(trace_id_of(std::slice::from_ref(&invalid)), None, "{invalid}");
        }
        assert_eq!(trace_id_of(&[valid.clone(), valid]), None);
        assert_eq!(trace_id_of(&[]), None);
    }

    #[test]
    fn parent_is_remote_and_keeps_only_sampling_flag() {
        for (flags, sampled) in [("00", false), ("01", true), ("02", false), ("ff", true)] {
            let headers = headers(&[format!("00-{TRACE}-00f067aa0ba902b7-{flags}")]);
            let context = parent(&headers).and_then(TraceParent::context).unwrap();
            assert!(context.is_remote() && context.is_sampled() == sampled, "{flags}");
            assert_eq!(context.trace_flags().to_u8(), u8::from(sampled));
            assert_eq!(
                (context.trace_id().to_string(), context.span_id().to_string()),
                (TRACE.to_owned(), "00f067aa0ba902b7".to_owned())
            );
        }
    }

    #[test]
    fn span_is_disabled_without_exporter() {
        let headers = headers(&[format!("00-{TRACE}-00f067aa0ba902b7-01")]);
        let span = span("GET", "/healthz", &headers);
        assert!(span.is_disabled());
        assert_eq!(exported_trace_id(&span), None);
    }
}
