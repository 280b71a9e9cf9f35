//! Who may call which route of SCIM.

use crate::{discovery, groups, list, users};
use charter_http_core::{
    route::Route,
    routes,
    rule::Gate::{Key, SignedIn},
};

pub const ROUTES: &[Route] = routes! {
    read   GET    "/scim/v2/ServiceProviderConfig", SignedIn, ["*"], discovery::config;
    read   GET    "/scim/v2/ResourceTypes", SignedIn, ["filter", "*"], discovery::resource_types;
    read   GET    "/scim/v2/ResourceTypes/{id}", SignedIn, ["*"], discovery::resource_type;
    read   GET    "/scim/v2/Schemas", SignedIn, ["filter", "*"], discovery::schemas;
    read   GET    "/scim/v2/Schemas/{id}", SignedIn, ["*"], discovery::schema;
    read   POST   "/scim/v2/.search", SignedIn, ["*"], list::search;
    read   GET    "/scim/v2/Users", Key("core.user.read"),
           ["filter", "sortBy", "sortOrder", "startIndex", "count", "attributes", "excludedAttributes", "*"],
           users::list;
    read   POST   "/scim/v2/Users/.search", Key("core.user.read"), ["*"], users::search;
    write  POST   "/scim/v2/Users", Key("core.user.create"), ["attributes", "excludedAttributes", "*"], users::create;
    read   GET    "/scim/v2/Users/{id}", Key("core.user.read"),
           ["attributes", "excludedAttributes", "*"], users::get + Names("user");
    write  PUT    "/scim/v2/Users/{id}", Key("core.user.edit"),
           ["attributes", "excludedAttributes", "*"], users::replace + Names("user");
    write  PATCH  "/scim/v2/Users/{id}", Key("core.user.edit"),
           ["attributes", "excludedAttributes", "*"], users::patch + Names("user");
    write  DELETE "/scim/v2/Users/{id}", Key("core.user.delete"), ["*"], users::delete + Names("user");
    read   GET    "/scim/v2/Groups", Key("core.group.read"),
           ["filter", "sortBy", "sortOrder", "startIndex", "count", "attributes", "excludedAttributes", "*"],
           groups::list;
    read   POST   "/scim/v2/Groups/.search", Key("core.group.read"), ["*"], groups::search;
    write  POST   "/scim/v2/Groups", Key("core.group.create"),
           ["attributes", "excludedAttributes", "*"], groups::create;
    read   GET    "/scim/v2/Groups/{id}", Key("core.group.read"),
           ["attributes", "excludedAttributes", "*"], groups::get + Names("group");
    write  PUT    "/scim/v2/Groups/{id}", Key("core.group.manage"),
           ["attributes", "excludedAttributes", "*"], groups::replace + Names("group");
    write  PATCH  "/scim/v2/Groups/{id}", Key("core.group.manage"),
           ["attributes", "excludedAttributes", "*"], groups::patch + Names("group");
    write  DELETE "/scim/v2/Groups/{id}", Key("core.group.delete"), ["*"], groups::delete + Names("group");
};
