//! Ceilings with who set them, and when.

use crate::views::{UserNames, ceiling};
use charter_api_types as dto;
use charter_events::CeilingSet;
use charter_http_core::request_context::AuthenticatedRequest;

pub(crate) async fn with_origins(request: &AuthenticatedRequest, all: &[CeilingSet]) -> Vec<dto::Ceiling> {
    let origin = |terms: &CeilingSet| request.policy.ceiling_origin(terms.ceiling);
    let setter = |terms: &CeilingSet| origin(terms)?.set_by.filter(|_| request.integration().is_none());
    let setters: Vec<_> = all.iter().filter_map(setter).collect();
    let names = UserNames::of(request, setters).await;
    let convert = |terms| dto::Ceiling {
        set_at: origin(terms).map(|origin| origin.set_at),
        set_by: setter(terms).map(|user| names.user(user)),
        ..ceiling(request, terms)
    };
    all.iter().map(convert).collect()
}
