//! Joins the access tables of the core, the protocols and the features. The router and the API document both come from
//! here, so they have the same routes. Only the manual's pages are served besides.

use crate::{openapi, routes};
use charter_http_core::{
    codes::{self, CodeTable},
    feature::Feature,
    route::{Declaration, Route},
    rule::RouteRule,
};
use utoipa::openapi::OpenApi;

pub(crate) fn all_routes(features: &[Feature]) -> impl Iterator<Item = &'static Route> {
    let of_features = features.iter().map(|feature| feature.routes);
    [routes::ROUTES, charter_authzen::ROUTES, charter_scim::ROUTES].into_iter().chain(of_features).flatten()
}

/// Returns the access rule of each route of an API with these features.
pub fn access_table(features: &[Feature]) -> Vec<RouteRule> {
    all_routes(features).map(|route| route.rule).collect()
}

/// Returns the error codes of an API with these features, apart from the refusals of commands.
pub fn code_tables(features: &[Feature]) -> Vec<CodeTable> {
    let of_protocols = [charter_authzen::codes::CODES, charter_scim::codes::CODES];
    let mut tables = [codes::SHARED_TABLES, routes::CODES, &of_protocols].concat();
    tables.extend(features.iter().flat_map(|feature| feature.codes));
    tables
}

pub(crate) fn document(features: &[Feature]) -> OpenApi {
    let mut document = openapi::base_document();
    for route in all_routes(features) {
        let Declaration { operation, schemas } = (route.declaration)();
        openapi::add_operation(&mut document, &route.rule, operation);
        document.components.get_or_insert_default().schemas.extend(schemas);
    }
    openapi::complete_document(document, &code_tables(features))
}
