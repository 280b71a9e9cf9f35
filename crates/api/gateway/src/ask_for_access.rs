//! Leads a refused user to the page on which they ask for access. The address has only what the route says, so it is
//! the same whether or not the object exists.

use crate::routes::Access;
use charter_http_core::app::App;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

/// Returns the address of that page. `None` if the route names no object, the server does not know its own address, or
/// it takes no requests.
pub(crate) fn page(app: &App, access: &Access) -> Option<String> {
    let Access::Permission { key, object: Some((object_type, name)) } = access else { return None };
    let charter =
        app.config.public_url.as_ref().filter(|_| app.control.limits().access_requests_a_day > 0)?;
    let name = utf8_percent_encode(name, NON_ALPHANUMERIC);
    Some(format!("{charter}/#/requests?ask=1&object={object_type}:{name}&permission={key}"))
}
