//! Limits how many requests are held and answered at once, and how many of them one caller may have. A signed-in caller
//! counts as a user, any other one as an address; [`Pool`] describes how they share.
//!
//! A request takes a place among those that are answered only when it has arrived completely. Until then it only takes
//! memory, which is limited, as is the time that a body may take to arrive. An upload takes its place earlier; few of
//! them run at once.

use crate::{
    body, codes,
    config::HttpConfig,
    problem::Problem,
    rule::{Gate, Mark, RouteRule},
};
use axum::{body::Bytes, extract::Request};
use charter_control::{ClientKey, PermitPool, Permits};

/// How much memory requests may take for each one that may be answered, in bytes: for heads, bodies and overhead.
const MEMORY_BYTES_PER_REQUEST: usize = 256 * 1024;
/// The least limit of that memory, in bytes.
const MEMORY_BYTES_MIN: usize = 8 * 1024 * 1024;
/// How much memory a request counts for without its body, in bytes.
const HEAD_BYTES: usize = 16 * 1024;
/// The least limit of callers that are authenticated at once.
const AUTHENTICATING_MIN: usize = 64;
/// The most requests that may wait for an identity provider at once, and so the most that it gets at once.
const PROVIDER_REQUESTS_MAX: usize = 32;

/// All concurrency limits of a server.
pub struct ConcurrencyLimits {
    /// Requests whose caller is being authenticated. Their user is not known yet, so they count by address. Clients
    /// can't prolong this.
    authenticating: PermitPool,
    /// The memory of requests, in bytes.
    memory: PermitPool,
    /// Requests of signed-in callers that change nothing.
    reading: PermitPool,
    /// Requests to public routes.
    public: PermitPool,
    /// Requests that change something. They wait while another server appends to the log, and reads must not wait with
    /// them.
    writing: PermitPool,
    /// Requests to public routes that wait for an identity provider.
    at_provider: PermitPool,
    /// Event streams, which do not count as requests.
    streams: PermitPool,
}

/// The places that a request holds until it is answered.
pub struct Admission {
    /// Whether the server had to wait for the body. The credential may have been revoked in the meantime.
    pub waited: bool,
    /// The body, for a handler that has to start again.
    pub body: Bytes,
    _places: [Option<Permits>; 3],
}

impl ConcurrencyLimits {
    pub(crate) fn new(config: &HttpConfig) -> Self {
        let requests_max = config.requests_at_once_max;
        Self {
            authenticating: PermitPool::new(requests_max.max(AUTHENTICATING_MIN)),
            memory: PermitPool::new(
                requests_max.saturating_mul(MEMORY_BYTES_PER_REQUEST).max(MEMORY_BYTES_MIN),
            ),
            reading: PermitPool::new(requests_max),
            public: PermitPool::new(requests_max.div_ceil(4)),
            writing: PermitPool::new(requests_max.div_ceil(4)),
            at_provider: PermitPool::new(PROVIDER_REQUESTS_MAX),
            streams: PermitPool::new(config.streams_at_once_max),
        }
    }

    /// Takes a place while a caller is authenticated.
    ///
    /// # Errors
    /// 503, if no place is free.
    pub fn admit_lookup(&self, share: ClientKey) -> Result<Permits, Problem> {
        self.authenticating.try_acquire(share, 1).ok_or_else(overloaded)
    }

    /// Waits for the rest of a request, then takes a place among those that are answered.
    ///
    /// # Errors
    /// 503, if no place is free, and the errors of a body that does not arrive completely.
    pub async fn admit(
        &self,
        route: &RouteRule,
        share: ClientKey,
        request: &mut Request,
    ) -> Result<Admission, Problem> {
        let mut memory = self.memory.try_acquire(share, HEAD_BYTES).ok_or_else(overloaded)?;
        if route.has(Mark::LargeBody) {
            request.extensions_mut().insert(body::LargeBodyAllowed);
        }
        let buffered = if route.is_upload {
            body::BufferedBody::default()
        } else {
            body::buffer_body(request, |bytes| memory.try_acquire_more(bytes)).await?
        };
        let at_provider = route.has(Mark::AtProvider);
        let at_provider =
            at_provider.then(|| self.at_provider.try_acquire(share, 1).ok_or_else(overloaded)).transpose()?;
        let answered = self.pool_for(route).try_acquire(share, 1).ok_or_else(overloaded)?;
        Ok(Admission {
            waited: buffered.waited,
            body: buffered.bytes,
            _places: [Some(memory), at_provider, Some(answered)],
        })
    }

    /// Takes a place for an event stream.
    ///
    /// # Errors
    /// 503, if no place is free.
    pub fn admit_stream(&self, share: ClientKey) -> Result<Permits, Problem> {
        let busy =
            || Problem::overloaded(codes::OVERLOADED, "too many event streams are open: try again later");
        self.streams.try_acquire(share, 1).ok_or_else(busy)
    }

    const fn pool_for(&self, route: &RouteRule) -> &PermitPool {
        match route.gate {
            Gate::Public => &self.public,
            _ if route.writes => &self.writing,
            _ => &self.reading,
        }
    }
}

fn overloaded() -> Problem {
    Problem::overloaded(codes::OVERLOADED, "the server is busy: try again later")
}
