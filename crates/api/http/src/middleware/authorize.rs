//! The gate of a route: it determines the caller, the policy version and the parameters, and checks whether the caller
//! holds the rule's key at any scope. It fails closed. Handlers get these results only from here.

use super::{
    authenticate::{Identified, authenticate_and_limit},
    integrations, repeated_deletion,
    request::Client,
    restart::run_within_budget,
    visits,
};
use axum::{
    RequestExt,
    extract::{RawPathParams, Request},
    http::{HeaderMap, HeaderName, HeaderValue, header},
    response::{IntoResponse, Response},
};
use charter_authzen as authzen;
use charter_control::{Authenticated, ClientKey, Freshness, NotReady, PreviewSlot};
use charter_events::{CorePermission, Head, Offset, PermissionKey, Scope, Timestamp, UserId};
use charter_http_core::{
    app::App,
    codes,
    concurrency_limit::Admission,
    parameter::AS_OF,
    problem::Problem,
    query_params::Params,
    question_turns::QuestionTurns,
    rate_limit::RateLimitStatus,
    request_context::{AuthenticatedRequest, RequestContext, RequiredPermission, single_header},
    response::POLICY_VERSION,
    route::HandlerFn,
    rule::{Gate, Mark, RouteRule, TypeKey},
};
use charter_policy::{AccessControl, Policy};
use charter_scim as scim;
use charter_store::as_of::{AsOf, InvalidAsOf};
use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

const AS_OF_TIME: HeaderName = HeaderName::from_static("as-of-time");
const AS_OF_HASH: HeaderName = HeaderName::from_static("as-of-hash");
const CREDENTIALS_ENDED: HeaderName = HeaderName::from_static("credentials-ended");
const SYNC_STALE: HeaderName = HeaderName::from_static("sync-stale");

/// Passes a request to its handler, or refuses it. What few requests wait for is boxed, to keep this future small.
pub(super) async fn authorize(
    app: &App,
    route: &'static RouteRule,
    handler: HandlerFn,
    mut request: Request,
    client: &Client,
) -> Result<Response, Problem> {
    let path_params = path_params(route, &mut request).await?;
    let preview = request.extensions().get::<PreviewSlot>().cloned();
    if preview.is_some() && !route.writes {
        return Err(Problem::not_a_command());
    }
    let denies_on_error = route.has(Mark::DeniesOnError);
    if !denies_on_error {
        require_recent_policy(app, route)?;
    }
    let params = Params::parse(request.uri().query(), route.query)?;
    let identified =
        authenticate_and_limit(app, route, request.method(), request.headers(), client.ip, preview.is_some())
            .await;
    let identified = match identified {
        Err(problem) if !(denies_on_error && problem.is_unavailable()) => return Err(problem),
        identified => identified,
    };
    let share = identified.as_ref().map_or_else(|_| ClientKey::address(client.ip), |it| it.share);
    let takes_places = preview.is_none() && !route.has(Mark::Probe);
    let admission = if takes_places {
        Some(app.concurrency.admit(route, share, &mut request).await?)
    } else {
        // A previewed command is part of the request that previews it. Probes always pass: a busy server is healthy.
        None
    };
    // A decision route responds with a denial instead of an error, to callers who may use it.
    let Identified { caller, rate_limits, .. } = match (identified, require_recent_policy(app, route)) {
        (Ok(identified), Ok(())) => identified,
        (Err(_), _) | (_, Err(_)) if denies_on_error => {
            return Box::pin(authzen::deny_all(app, route, request)).await;
        }
        (identified, recent) => {
            recent?;
            identified?
        }
    };
    if let (Some(caller), true) = (&caller, admission.as_ref().is_some_and(|admission| admission.waited))
        && !app.control.accounts().is_still_valid(caller).await
    {
        return Err(Problem::invalid_token());
    }
    let headers = request.headers().clone();
    let context = Arc::new(RequestContext {
        policy: policy(app, route, &headers, caller.as_ref()).await?,
        as_of: None,
        now: app.control.now(),
        share,
        client_ip: client.ip,
        route,
        params,
        path_params,
        if_match: if_match(&headers, route)?,
        headers,
        preview,
        previewed_users: Default::default(),
        credentials_ended: Arc::default(),
        app: app.clone(),
    });
    let response = match caller {
        Some(caller) => {
            let sender = *client.user.get_or_init(|| caller.user);
            let handled = run_handler(&context, caller, request, handler, admission.as_ref()).await;
            to_response(&context, sender, handled).await
        }
        None => {
            request.extensions_mut().insert(context);
            handler(request).await
        }
    };
    Ok(with_rate_limit_headers(response, &rate_limits))
}

/// Returns the response to a signed-in user, and remembers it if it is a refusal.
async fn to_response(
    context: &RequestContext,
    sender: UserId,
    handled: Result<Response, Problem>,
) -> Response {
    let response = handled.into_response();
    if let Some(problem) = response.extensions().get::<Problem>() {
        context.remember_refusal(sender, problem);
    }
    if context.route.writes && context.preview.is_none() && scim::is_path(context.route.path) {
        let problem = response.extensions().get::<Problem>().cloned();
        Box::pin(scim::note_outcome(context, sender, problem)).await;
    }
    response
}

/// Returns the names and the decoded values of the path's variable segments.
async fn path_params(route: &RouteRule, request: &mut Request) -> Result<Vec<(String, String)>, Problem> {
    if !route.path.contains('{') {
        return Ok(Vec::new());
    }
    let segments = request.extract_parts::<RawPathParams>().await;
    let segments = segments.map_err(|_| Problem::malformed("the request is malformed"))?;
    Ok(segments.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

/// Returns the policy that a request is evaluated against.
async fn policy(
    app: &App,
    route: &RouteRule,
    headers: &HeaderMap,
    authenticated: Option<&Authenticated>,
) -> Result<Arc<Policy>, Problem> {
    // Only signed-in callers may wait for a version.
    let Some(authenticated) = authenticated else { return Ok(app.control.policy()) };
    // The request may name what another server has just created, which must not be reported as missing.
    if route.writes && !Box::pin(app.control.sync()).await {
        return Err(Problem::overloaded(
            codes::UNAVAILABLE,
            "the database can't be reached: try again later",
        ));
    }
    policy_at_version(app, headers, authenticated).await
}

/// Runs the handler for a signed-in user, if the route's gate lets them pass.
async fn run_handler(
    context: &Arc<RequestContext>,
    caller: Authenticated,
    mut request: Request,
    handler: HandlerFn,
    admission: Option<&Admission>,
) -> Result<Response, Problem> {
    let current = integrations::admit(AuthenticatedRequest::new(Arc::clone(context), caller))?;
    visits::record(&current);
    if repeated_deletion::may_be_repeated(context)
        && let Some(first) = Box::pin(repeated_deletion::first_response(&current, &mut request)).await?
    {
        return Ok(first.into_response());
    }
    let admitted = match context.params.text(AS_OF) {
        None => require_route_permission(&current).map(|()| current)?,
        Some(text) => Box::pin(resolve_as_of(&current, text)).await?,
    };
    let as_of = admitted.as_of.map(|head| (head, admitted.now));
    // A decision or a command is refused instead.
    let only_informs = !context.route.is_decision && !context.route.writes;
    let stale_applications = if only_informs { admitted.stale_applications() } else { None };
    // A previewed command has no admission, and uses the budget and the turn of the request that previews it.
    let needs_turn = admission.is_some_and(|it| QuestionTurns::is_needed(context.route, it.body.len()));
    let handling = pin!(async {
        match admission.filter(|_| context.route.is_restartable()) {
            Some(admission) => {
                run_within_budget(handler, admitted, request, &context.headers, &admission.body).await
            }
            None => {
                request.extensions_mut().insert(admitted);
                Ok(handler(request).await)
            }
        }
    });
    let response = if needs_turn {
        context.app.question_turns.run(context.share, handling).await?
    } else {
        handling.await?
    };
    let mut response = name_missing_resource(response, &context.path_params, context.route);
    add_as_of_headers(&mut response, as_of);
    if let Some(names) = stale_applications {
        response.headers_mut().insert(SYNC_STALE, names);
    }
    add_credentials_ended_header(&mut response, &context.credentials_ended);
    Ok(response)
}

/// Repeats in a 404 response the name that the path has for the resource. It depends only on the request, so the text
/// is the same for a resource that does not exist and one that the caller may not see.
fn name_missing_resource(response: Response, params: &[(String, String)], route: &RouteRule) -> Response {
    let is_unnamed = response.extensions().get::<Problem>().is_some_and(Problem::is_unnamed_not_found);
    match (route.named_resource(), params.first()) {
        (Some(kind), Some((_, name))) if is_unnamed => Problem::no_such(kind, name).into_response(),
        _ => response,
    }
}

fn with_rate_limit_headers(mut response: Response, rate_limits: &RateLimitStatus) -> Response {
    rate_limits.write_headers(response.headers_mut());
    response
}

/// Refuses a request when the policy is too old: later revocations are not known here. Public routes and metrics are
/// served all the same.
fn require_recent_policy(app: &App, route: &RouteRule) -> Result<(), Problem> {
    let accepts_stale_policy = route.gate == Gate::Public || route.has(Mark::ServedWhenStale);
    match app.control.freshness() {
        Freshness::TooStale { .. } if !accepts_stale_policy => Err(match app.control.readiness().not_ready {
            Some(cause @ (NotReady::EventsLost { .. } | NotReady::Replaced)) => {
                Problem::overloaded(codes::UNAVAILABLE, cause.to_string())
            }
            _ => Problem::unavailable(),
        }),
        _ => Ok(()),
    }
}

/// Returns the policy at the version that the request requires, or the newest one. The credential is checked again
/// after the wait, because it may have been revoked in the meantime.
async fn policy_at_version(
    app: &App,
    headers: &HeaderMap,
    authenticated: &Authenticated,
) -> Result<Arc<Policy>, Problem> {
    let Some(version) = parse_offset_header(headers, "policy-version-min")? else {
        return Ok(app.control.policy());
    };
    let policy = Box::pin(app.control.wait_for_version(version)).await?;
    if app.control.accounts().is_still_valid(authenticated).await {
        Ok(policy)
    } else {
        Err(Problem::invalid_token())
    }
}

/// Returns the request for the historical state that `as_of` selects. The caller must be allowed to read the whole log
/// now, from which they could compute that state themselves. They could not decrypt what is encrypted in the log, so a
/// user's profile needs a current permission (`users::get`). Loading the state may take long, so the caller is checked
/// again afterwards.
async fn resolve_as_of(request: &AuthenticatedRequest, text: &str) -> Result<AuthenticatedRequest, Problem> {
    let as_of: AsOf = text
        .parse()
        .map_err(|error: InvalidAsOf| Problem::invalid_parameter(AS_OF.name, error.to_string()))?;
    let control = &request.app.control;
    let check_access = |policy: &Policy| {
        policy.at(control.now()).require(&request.caller, CorePermission::AuditRead.key(), Scope::Global)?;
        Ok::<_, Problem>(())
    };
    check_access(&request.policy)?;
    let historical = control.as_of_for(request.share, as_of).await?;
    check_access(&control.policy())?;
    if control.accounts().is_still_valid(&request.authenticated).await {
        Ok(request.with_historical_policy(historical))
    } else {
        Err(Problem::invalid_token())
    }
}

/// Adds the time that a historical state was evaluated at, and the hash of its last event.
fn add_as_of_headers(response: &mut Response, as_of: Option<(Head, Timestamp)>) {
    let Some((head, now)) = as_of else { return };
    let headers = response.headers_mut();
    headers.insert(POLICY_VERSION, HeaderValue::from(head.offset.get()));
    for (name, text) in [(AS_OF_TIME, now.to_string()), (AS_OF_HASH, head.hash.to_string())] {
        if let Ok(value) = HeaderValue::from_str(&text) {
            headers.insert(name, value);
        }
    }
}

/// Reports how many tokens and passwords ended with the command, for callers who granted a permission without a
/// preview.
fn add_credentials_ended_header(response: &mut Response, credentials_ended: &AtomicUsize) {
    let ended = credentials_ended.load(Ordering::Relaxed);
    if ended > 0 && response.status().is_success() {
        response.headers_mut().insert(CREDENTIALS_ENDED, HeaderValue::from(ended));
    }
}

/// Refuses unless the caller holds the rule's key at some scope.
fn require_route_permission(request: &AuthenticatedRequest) -> Result<(), Problem> {
    match request.route.gate {
        Gate::Public | Gate::SignedIn => Ok(()),
        // It has no grant, and only the routes that are marked for integrations.
        Gate::Key(_) if request.policy.integration_served_by(&request.caller).is_some() => Ok(()),
        Gate::Key(permission) => request.require_anywhere(permission.key()),
        Gate::TypeKey(which) => match request.object_type(request.path_param("type")) {
            Some(object_type) if request.require_anywhere(type_key(&object_type, which)).is_ok() => Ok(()),
            // A caller who may see the object may also learn which key they lack: the use case reports it.
            _ => request.path_object(&RequiredPermission::None).map(drop),
        },
    }
}

fn type_key<'a>(object_type: &charter_policy::ObjectTypeView<'a>, which: TypeKey) -> &'a PermissionKey {
    match which {
        TypeKey::Read => &object_type.definition.read,
        TypeKey::Create => &object_type.definition.create,
        TypeKey::Manage => &object_type.definition.manage,
    }
}

/// Parses a header that holds an offset.
fn parse_offset_header(headers: &HeaderMap, name: &'static str) -> Result<Option<Offset>, Problem> {
    let Some(value) = single_header(headers, name)? else { return Ok(None) };
    let number = value.to_str().ok().filter(|text| text.bytes().all(|b| b.is_ascii_digit()));
    match number.and_then(|text| text.parse().ok()).and_then(Offset::new) {
        Some(offset) => Ok(Some(offset)),
        None => Err(Problem::invalid_header(name, "must be the offset of an event, such as `42`")),
    }
}

/// Returns the version that a change depends on: an `ETag` of this API, or none for `*`.
fn if_match(headers: &HeaderMap, route: &RouteRule) -> Result<Option<Offset>, Problem> {
    let mut values = headers.get_all(header::IF_MATCH).iter();
    let Some(value) = values.next() else {
        return if route.if_match { Err(Problem::precondition_required()) } else { Ok(None) };
    };
    let wrong = || Problem::invalid_header("If-Match", "must be one `ETag` of this API, in quotes, or `*`");
    let text = value.to_str().map_err(|_| wrong())?.trim();
    if values.next().is_some() {
        return Err(wrong());
    }
    if text == "*" {
        return Ok(None);
    }
    let text = if scim::is_path(route.path) { scim::comparable_etag(text) } else { text.to_owned() };
    // Proxies that compress make a tag weak. It is a version, not a hash of bytes, so it means the same.
    let number = text
        .strip_prefix("W/")
        .unwrap_or(&text)
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
        .ok_or_else(wrong)?;
    if number.is_empty() || !number.bytes().all(|b| b.is_ascii_digit()) {
        return Err(wrong());
    }
    // An `ETag` that is too large was never issued, so it differs from the current one.
    Ok(Some(number.parse().ok().and_then(Offset::new).unwrap_or(Offset::MAX)))
}
