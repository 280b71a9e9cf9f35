//! Traces record what a server did for a request, and are sent to an OpenTelemetry collector. Owns which requests are
//! traced; [`otlp_exporter`] sends the spans.
//!
//! No request waits for a collector, and none fails because of one.

mod otlp_exporter;

use crate::error::{Result, ServerError};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use opentelemetry::{
    Context, KeyValue,
    trace::{Link, SpanKind, TraceContextExt, TraceId, TraceState, TracerProvider},
};
use opentelemetry_sdk::{
    Resource,
    trace::{SamplingDecision, SamplingResult, SdkTracer, SdkTracerProvider, ShouldSample},
};
use otlp_exporter::OtlpExporter;
use reqwest::Url;
use std::{fmt, num::NonZeroU32, str::FromStr, sync::Arc};
use uuid::Uuid;

pub(crate) use otlp_exporter::show_counters;

/// The path of the traces' endpoint at a collector.
const PATH: &str = "v1/traces";
/// How many requests a second are traced because their senders trace them. Above this, the sample ratio decides.
const REMOTE_TRACES_PER_SECOND: NonZeroU32 = NonZeroU32::new(100).unwrap();
/// How many bits of a trace's id decide whether it is sampled.
const SAMPLING_BITS: u32 = 62;

#[derive(Debug, clap::Args)]
pub(crate) struct TracesArgs {
    /// OpenTelemetry collector for traces, such as http://127.0.0.1:4318, which gets them by OTLP over HTTP. `none`
    /// turns traces off
    #[arg(long, env = "CHARTER_OTLP_ENDPOINT", value_name = "URL")]
    otlp_endpoint: Option<String>,
    /// Name of this server in traces
    #[arg(long, env = "CHARTER_OTLP_SERVICE_NAME", value_name = "NAME", default_value = "charter")]
    otlp_service_name: ServiceName,
    /// Share of requests to trace, from 0 to 1. If the sender of a request has already decided, that applies instead,
    /// for up to 100 traced requests a second
    #[arg(long, env = "CHARTER_OTLP_SAMPLE_RATIO", value_name = "PART", default_value = "1")]
    otlp_sample_ratio: Ratio,
}

/// A share of all traces, from 0 to 1.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Ratio(f64);

impl FromStr for Ratio {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let part = text.parse::<f64>().ok().filter(|part| (0.0..=1.0).contains(part));
        part.map(Self).ok_or("use a number from 0 to 1, such as 0.05")
    }
}

/// A valid name of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ServiceName(String);

impl FromStr for ServiceName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let fits = (1..=100).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        if fits { Ok(Self(text.to_owned())) } else { Err("use 1 to 100 ASCII characters without spaces") }
    }
}

impl TracesArgs {
    /// Returns the URL that traces are sent to, if they are sent.
    pub(crate) fn address(&self) -> Result<Option<Url>> {
        let text = self.otlp_endpoint.as_deref().map(str::trim).unwrap_or_default();
        if text.is_empty() || text.eq_ignore_ascii_case("none") {
            return Ok(None);
        }
        // No part of the address is repeated: an invalid one may hold a password.
        let wrong = |why: &str| {
            ServerError::usage(format!("the collector's URL {why}"))
                .hint("set `--otlp-endpoint` to a URL such as http://127.0.0.1:4318")
        };
        let mut url = Url::parse(text).map_err(|_| wrong("is not valid"))?;
        if !matches!(url.scheme(), "http" | "https") {
            return Err(wrong("must begin with http:// or https://"));
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(wrong("must not have a user name or a password")
                .hint("if your collector needs one, run another collector on this machine that forwards traces to it"));
        }
        if url.query().is_some() || url.fragment().is_some() {
            return Err(wrong("must end with its path"));
        }
        let path = url.path().trim_end_matches('/').to_owned();
        if !path.ends_with(PATH) {
            url.set_path(&format!("{path}/{PATH}"));
        }
        Ok(Some(url))
    }

    /// Starts sending traces, if a collector is configured.
    pub(crate) fn begin(&self) -> Result<Option<Traces>> {
        let Some(url) = self.address()? else { return Ok(None) };
        let resource = Resource::builder_empty().with_attributes([
            KeyValue::new("service.name", self.otlp_service_name.0.clone()),
            KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
        ]);
        let resource = resource.build();
        let (queue, sending) = OtlpExporter::begin(url, &resource)?;
        let provider = SdkTracerProvider::builder()
            .with_resource(resource)
            .with_sampler(Sampling::new(self.otlp_sample_ratio))
            .with_span_processor(queue)
            .build();
        Ok(Some(Traces { provider, sending }))
    }
}

/// Records and sends traces.
pub(crate) struct Traces {
    provider: SdkTracerProvider,
    sending: OtlpExporter,
}

impl Traces {
    pub(crate) fn tracer(&self) -> SdkTracer {
        self.provider.tracer("charter")
    }

    /// Sends the remaining spans, for a bounded time.
    pub(crate) async fn end(self) {
        self.sending.end().await;
    }
}

/// Decides which traces are sampled. If a request is part of its sender's trace, the sender has chosen the trace's id
/// and whether to sample it. Neither may make a server trace more than it is configured to.
#[derive(Clone)]
struct Sampling {
    /// A trace is sampled if its bits are below this.
    below: u64,
    remote_limit: Arc<DefaultDirectRateLimiter>,
}

impl Sampling {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a part of 2^62, from 0 on")]
    fn new(Ratio(part): Ratio) -> Self {
        let below = (part * 2_f64.powi(SAMPLING_BITS.cast_signed())) as u64;
        Self {
            below,
            remote_limit: Arc::new(RateLimiter::direct(Quota::per_second(REMOTE_TRACES_PER_SECOND))),
        }
    }

    /// Whether the sample ratio selects a trace with these bits.
    const fn ratio_selects(&self, bits: u64) -> bool {
        bits & ((1 << SAMPLING_BITS) - 1) < self.below
    }

    fn samples(&self, parent: Option<&Context>, trace: TraceId) -> bool {
        let parent = parent.map(|context| context.span().span_context().clone());
        match parent.filter(opentelemetry::trace::SpanContext::is_valid) {
            // This server has chosen the id, so it is random.
            None => self.ratio_selects(u128::from_be_bytes(trace.to_bytes()) as u64),
            Some(parent) if !parent.is_remote() => parent.is_sampled(),
            Some(parent) if !parent.is_sampled() => false,
            Some(_) => {
                self.remote_limit.check().is_ok() || self.ratio_selects(Uuid::new_v4().as_u64_pair().1)
            }
        }
    }
}

impl fmt::Debug for Sampling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sampling").field("below", &self.below).finish_non_exhaustive()
    }
}

impl ShouldSample for Sampling {
    fn should_sample(
        &self,
        parent: Option<&Context>,
        trace: TraceId,
        _: &str,
        _: &SpanKind,
        _: &[KeyValue],
        _: &[Link],
    ) -> SamplingResult {
        let decision = if self.samples(parent, trace) {
            SamplingDecision::RecordAndSample
        } else {
            SamplingDecision::Drop
        };
        SamplingResult { decision, attributes: Vec::new(), trace_state: TraceState::NONE }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opentelemetry::trace::{SpanContext, SpanId, TraceFlags};

    fn args(endpoint: &str) -> TracesArgs {
        TracesArgs {
            otlp_endpoint: Some(endpoint.to_owned()),
            otlp_service_name: ServiceName("charter".to_owned()),
            otlp_sample_ratio: Ratio(1.0),
        }
    }

    #[test]
    fn collector_address_gets_trace_path_if_missing() {
        for (given, posted) in [
            ("http://127.0.0.1:4318", "http://127.0.0.1:4318/v1/traces"),
            ("http://[::1]:4318/", "http://[::1]:4318/v1/traces"),
            ("https://otel.example.org/in", "https://otel.example.org/in/v1/traces"),
            ("https://otel.example.org/v1/traces", "https://otel.example.org/v1/traces"),
        ] {
            assert_eq!(args(given).address().unwrap().unwrap().as_str(), posted);
        }
        for none in ["", " ", "none", "None"] {
            assert_eq!(args(none).address().unwrap(), None);
        }
    }

    #[test]
    fn invalid_collector_address_is_refused_and_not_repeated() {
        for wrong in [
            "127.0.0.1:4318",
            "grpc://canary-host:4317",
            "http://user:canary@127.0.0.1:4318",
            "http://canary@127.0.0.1:4318",
            "http://127.0.0.1:4318/?key=canary",
            "http://127.0.0.1:4318/#canary",
            "http://",
        ] {
            let failure = args(wrong).address().unwrap_err();
            let text = format!("{} {:?}", failure.message, failure.hints);
            assert!(!text.contains("canary"), "{text}");
        }
    }

    #[test]
    fn sample_ratio_is_a_number_from_0_to_1() {
        for valid in ["0", "0.05", "1", "1.0"] {
            assert!(valid.parse::<Ratio>().is_ok(), "{valid}");
        }
        for invalid in ["-0.1", "1.1", "NaN", "inf", "", "5%"] {
            assert!(invalid.parse::<Ratio>().is_err(), "{invalid}");
        }
    }

    fn trace(number: u64) -> TraceId {
        // Spreads the numbers over all ids, like random ones.
        TraceId::from_bytes(u128::from(number.wrapping_mul(0x9e37_79b9_7f4a_7c15)).to_be_bytes())
    }

    fn remote(trace: TraceId, flags: TraceFlags) -> Context {
        let parent = SpanContext::new(trace, SpanId::from_bytes([1; 8]), flags, true, TraceState::NONE);
        Context::new().with_remote_span_context(parent)
    }

    #[test]
    fn own_traces_are_sampled_by_ratio() {
        for (part, expected) in [(0.0, 0..=0), (0.25, 2_300..=2_700), (1.0, 10_000..=10_000)] {
            let sampling = Sampling::new(Ratio(part));
            let taken = (1..=10_000).filter(|number| sampling.samples(None, trace(*number))).count();
            assert!(expected.contains(&taken), "{part}: {taken}");
        }
    }

    #[test]
    fn remote_traces_are_sampled_up_to_limit() {
        let sampling = Sampling::new(Ratio(0.0));
        let sample = || sampling.samples(Some(&remote(trace(1), TraceFlags::SAMPLED)), trace(1));
        assert!((0..10).all(|_| sample()), "sampled up to the limit");
        let taken = (0..10_000).filter(|_| sample()).count();
        // The limit is replenished during the loop.
        assert!(taken < 5_000, "{taken}");
        // The sample ratio would always select this id, which the sender has chosen.
        let chosen = TraceId::from_bytes(1_u128.to_be_bytes());
        let sampling = Sampling::new(Ratio(0.01));
        let sampled = (0..100_000)
            .filter(|_| sampling.samples(Some(&remote(chosen, TraceFlags::SAMPLED)), chosen))
            .count();
        assert!(sampled < 50_000, "{sampled}");
    }

    #[test]
    fn unsampled_remote_parent_and_local_parent_are_followed() {
        let sampling = Sampling::new(Ratio(1.0));
        assert!(!sampling.samples(Some(&remote(trace(1), TraceFlags::NOT_SAMPLED)), trace(1)));
        for (flags, taken) in [(TraceFlags::SAMPLED, true), (TraceFlags::NOT_SAMPLED, false)] {
            let here = SpanContext::new(trace(1), SpanId::from_bytes([1; 8]), flags, false, TraceState::NONE);
            let context = Context::new().with_remote_span_context(here);
            assert_eq!(Sampling::new(Ratio(0.0)).samples(Some(&context), trace(1)), taken);
        }
    }
}
