//! Counts and times the requests of a route.

use axum::http::StatusCode;
use metrics::{Counter, Histogram};
use std::sync::OnceLock;

/// The metrics of one route. Finding a series by its labels costs more than a check, and nearly all requests end like
/// the first that succeeded. So its series are kept.
#[derive(Default)]
pub(super) struct RequestMetrics {
    usual: OnceLock<Series>,
}

struct Series {
    method: &'static str,
    status: StatusCode,
    requests: Counter,
    seconds: Histogram,
}

impl RequestMetrics {
    pub(super) fn record(&self, method: &'static str, route: &str, status: StatusCode, seconds: f64) {
        let find = || Series::find(method, route, status);
        match status.is_success().then(|| self.usual.get_or_init(find)) {
            Some(usual) if usual.method == method && usual.status == status => usual.record(seconds),
            _ => find().record(seconds),
        }
    }
}

impl Series {
    fn find(method: &'static str, route: &str, status: StatusCode) -> Self {
        let labels = [
            ("method", method.to_owned()),
            ("route", route.to_owned()),
            ("status", status.as_str().to_owned()),
        ];
        Self {
            method,
            status,
            requests: metrics::counter!("charter_http_requests_total", &labels),
            seconds: metrics::histogram!("charter_http_request_seconds", &labels),
        }
    }

    fn record(&self, seconds: f64) {
        self.requests.increment(1);
        self.seconds.record(seconds);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use metrics_exporter_prometheus::PrometheusBuilder;

    #[test]
    fn each_method_and_status_is_counted_in_its_own_series() {
        let recorder = PrometheusBuilder::new().build_recorder();
        let route = RequestMetrics::default();
        let requests = [("GET", 404), ("GET", 200), ("HEAD", 200), ("GET", 204), ("GET", 200)];

        metrics::with_local_recorder(&recorder, || {
            for (method, status) in requests {
                route.record(method, "/a", StatusCode::from_u16(status).unwrap(), 0.5);
            }
        });

        let text = recorder.handle().render();
        for (method, status, count) in [("GET", 404, 1), ("GET", 200, 2), ("HEAD", 200, 1), ("GET", 204, 1)] {
            let labels = format!("{{method=\"{method}\",route=\"/a\",status=\"{status}\"}}");
            assert!(text.contains(&format!("charter_http_requests_total{labels} {count}")), "{text}");
            assert!(text.contains(&format!("charter_http_request_seconds_count{labels} {count}")), "{text}");
        }
    }
}
