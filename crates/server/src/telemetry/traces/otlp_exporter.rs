//! Sends spans to the collector: a bounded queue, and one task that posts what is in it (OTLP, protobuf over HTTP). If
//! the queue is full or the collector is unreachable, spans are lost and counted. Nothing else is affected.

use crate::error::{Result, ServerError, error_chain};
use opentelemetry::Context;
use opentelemetry_proto::{
    tonic::collector::trace::v1::{ExportTraceServiceRequest, ExportTraceServiceResponse},
    transform::{
        common::tonic::ResourceAttributesWithSchema, trace::tonic::group_spans_by_resource_and_scope,
    },
};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{Span, SpanData, SpanProcessor},
};
use prost::Message;
use reqwest::{Client, Response, Url, header, redirect::Policy};
use std::time::Duration;
use tokio::{
    sync::mpsc,
    task::JoinHandle,
    time::{Instant, timeout, timeout_at},
};
use tokio_util::sync::CancellationToken;

/// The most spans that wait. More are dropped.
const QUEUE_SPANS_MAX: usize = 4_096;
const BATCH_SPANS_MAX: usize = 512;
/// How long spans are gathered before they are sent.
const BATCH_DELAY: Duration = Duration::from_secs(1);
const SEND_SECONDS_MAX: u64 = 10;
const CONNECT_SECONDS_MAX: u64 = 5;
const RESPONSE_BYTES_MAX: usize = 64 * 1024;
/// How long sending the remaining spans may take when the server ends.
const FLUSH_SECONDS_MAX: u64 = 5;
/// The shortest time between two warnings that spans are lost.
const WARNING_EVERY: Duration = Duration::from_secs(60);

/// The running task that sends spans.
pub(super) struct OtlpExporter {
    stop: CancellationToken,
    task: JoinHandle<()>,
}

/// Puts finished spans into the queue.
#[derive(Debug)]
pub(super) struct Queue(mpsc::Sender<SpanData>);

impl SpanProcessor for Queue {
    fn on_start(&self, _: &mut Span, _: &Context) {}

    fn on_end(&self, span: SpanData) {
        if span.span_context.is_sampled() && self.0.try_send(span).is_err() {
            count("dropped", 1);
        }
    }

    fn force_flush(&self) -> OTelSdkResult {
        Ok(())
    }

    fn shutdown_with_timeout(&self, _: Duration) -> OTelSdkResult {
        Ok(())
    }
}

/// Registers the counters, so that they are visible from the start.
pub(crate) fn show_counters() {
    ["sent", "dropped", "failed"].into_iter().for_each(|outcome| count(outcome, 0));
}

fn count(outcome: &'static str, spans: u64) {
    metrics::counter!("charter_trace_spans_total", "outcome" => outcome).increment(spans);
}

impl OtlpExporter {
    /// Starts sending, and returns the queue for the spans.
    pub(super) fn begin(url: Url, resource: &Resource) -> Result<(Queue, Self)> {
        let http = Client::builder()
            .user_agent(concat!("charter/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(Duration::from_secs(CONNECT_SECONDS_MAX))
            .timeout(Duration::from_secs(SEND_SECONDS_MAX))
            .redirect(Policy::none())
            .no_proxy()
            .build()
            .map_err(|error| ServerError::new(format!("can't send traces: {}", error_chain(&error))))?;
        let (sender, spans) = mpsc::channel(QUEUE_SPANS_MAX);
        let stop = CancellationToken::new();
        let collector = Collector { http, url, resource: resource.into(), last_warning: None, lost: 0 };
        let task = tokio::spawn(collector.run(spans, stop.clone()));
        Ok((Queue(sender), Self { stop, task }))
    }

    /// Sends the remaining spans, for a bounded time.
    pub(super) async fn end(self) {
        let Self { stop, mut task } = self;
        stop.cancel();
        if timeout(Duration::from_secs(FLUSH_SECONDS_MAX), &mut task).await.is_err() {
            task.abort();
            tracing::warn!("the last traces were not sent: the collector is too slow");
        }
    }
}

struct Collector {
    http: Client,
    url: Url,
    resource: ResourceAttributesWithSchema,
    /// When the last warning was logged, and how many spans were lost since.
    last_warning: Option<Instant>,
    lost: u64,
}

impl Collector {
    /// Sends spans until it is stopped, then the remaining ones.
    async fn run(mut self, mut spans: mpsc::Receiver<SpanData>, stop: CancellationToken) {
        loop {
            let mut batch = Vec::with_capacity(BATCH_SPANS_MAX);
            tokio::select! {
                taken = spans.recv_many(&mut batch, BATCH_SPANS_MAX) => if taken == 0 {
                    return;
                },
                () = stop.cancelled(), if !spans.is_closed() => {
                    spans.close();
                    continue;
                }
            }
            tokio::select! {
                () = gather(&mut spans, &mut batch) => {}
                () = stop.cancelled() => spans.close(),
            }
            self.send(batch).await;
        }
    }

    async fn send(&mut self, batch: Vec<SpanData>) {
        let spans = batch.len() as u64;
        let request = ExportTraceServiceRequest {
            resource_spans: group_spans_by_resource_and_scope(batch, &self.resource),
        };
        match self.post(request.encode_to_vec()).await {
            Ok(refused) => {
                let refused = refused.min(spans);
                count("sent", spans - refused);
                if refused > 0 {
                    self.report_lost(refused, "the collector refused them");
                }
            }
            Err(why) => self.report_lost(spans, &why),
        }
    }

    /// Returns how many spans the collector rejected, or why none were sent.
    async fn post(&self, body: Vec<u8>) -> Result<u64, String> {
        let request = self.http.post(self.url.clone()).header(header::CONTENT_TYPE, "application/x-protobuf");
        let response = request.body(body).send().await.map_err(|error| error_chain(&error.without_url()))?;
        let status = response.status();
        if !status.is_success() {
            return Err(format!("the collector responded with {status}"));
        }
        let response = ExportTraceServiceResponse::decode(read(response).await?.as_slice())
            .map_err(|_| "the response is not OTLP".to_owned())?;
        let refused = response.partial_success.map_or(0, |partial| partial.rejected_spans);
        Ok(u64::try_from(refused).unwrap_or(0))
    }

    /// Counts lost spans, and logs a warning from time to time.
    fn report_lost(&mut self, spans: u64, why: &str) {
        count("failed", spans);
        self.lost = self.lost.saturating_add(spans);
        if self.last_warning.is_none_or(|last_warning| last_warning.elapsed() >= WARNING_EVERY) {
            tracing::warn!(spans = self.lost, why, "traces are lost: the collector does not accept them");
            self.last_warning = Some(Instant::now());
            self.lost = 0;
        }
    }
}

/// Fills a batch for a limited time.
async fn gather(spans: &mut mpsc::Receiver<SpanData>, batch: &mut Vec<SpanData>) {
    let until = Instant::now() + BATCH_DELAY;
    while batch.len() < BATCH_SPANS_MAX {
        match timeout_at(until, spans.recv()).await {
            Ok(Some(span)) => batch.push(span),
            Ok(None) | Err(_) => return,
        }
    }
}

async fn read(mut response: Response) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| error_chain(&error.without_url()))? {
        if bytes.len() + chunk.len() > RESPONSE_BYTES_MAX {
            return Err("the response is too long".to_owned());
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use opentelemetry::trace::{SpanContext, SpanId, SpanKind, Status, TraceFlags, TraceId, TraceState};
    use opentelemetry_sdk::trace::{SpanEvents, SpanLinks};
    use std::time::SystemTime;

    fn span(number: u64, flags: TraceFlags) -> SpanData {
        let trace = TraceId::from(u128::from(number));
        SpanData {
            span_context: SpanContext::new(trace, SpanId::from(number), flags, false, TraceState::NONE),
            parent_span_id: SpanId::INVALID,
            parent_span_is_remote: false,
            span_kind: SpanKind::Internal,
            name: "x".into(),
            start_time: SystemTime::UNIX_EPOCH,
            end_time: SystemTime::UNIX_EPOCH,
            attributes: Vec::new(),
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links: SpanLinks::default(),
            status: Status::Unset,
            instrumentation_scope: opentelemetry::InstrumentationScope::default(),
        }
    }

    #[test]
    fn span_is_dropped_and_counted_when_queue_is_full() {
        let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
        let handle = recorder.handle();
        let (sender, mut spans) = mpsc::channel(2);
        metrics::with_local_recorder(&recorder, || {
            let queue = Queue(sender);
            queue.on_end(span(9, TraceFlags::NOT_SAMPLED));
            (1..=5).for_each(|number| queue.on_end(span(number, TraceFlags::SAMPLED)));
        });
        assert!(
            handle.render().contains("charter_trace_spans_total{outcome=\"dropped\"} 3"),
            "{}",
            handle.render()
        );
        let queued = std::iter::from_fn(|| spans.try_recv().ok());
        let queued: Vec<_> = queued.map(|span| span.span_context.span_id()).collect();
        assert_eq!(queued, [SpanId::from(1), SpanId::from(2)]);
    }
}
