//! The discovery routes (RFC 7644, 4): supported features, resource types, and the schemas with the attributes that are
//! stored.

use crate::{
    ROOT, codes, group,
    list_request::FILTER,
    response::{ScimResponse, ScimResult},
    user,
};
use charter_api_types as dto;
use charter_http_core::{
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, PAGE_ROWS_MAX},
};
use serde_json::{Value, json};

const LIST: &str = "urn:ietf:params:scim:api:messages:2.0:ListResponse";
const RESOURCE_TYPE: &str = "urn:ietf:params:scim:schemas:core:2.0:ResourceType";
const SCHEMA: &str = "urn:ietf:params:scim:schemas:core:2.0:Schema";
const CONFIG: &str = "urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig";

/// Returns the features of this SCIM server.
#[describe(operation_id = "scim_config", tag = "scim",
    responses((status = 200, description = "The supported features", body = dto::ScimResource,
        content_type = "application/scim+json")))]
pub async fn config(request: AuthenticatedRequest) -> ScimResult {
    let supported = |supported: bool| json!({"supported": supported});
    let config = json!({
        "schemas": [CONFIG],
        "patch": supported(true),
        "bulk": {"supported": false, "maxOperations": 0, "maxPayloadSize": 0},
        "filter": {"supported": true, "maxResults": PAGE_ROWS_MAX},
        "changePassword": supported(false),
        "sort": supported(true),
        "etag": supported(true),
        "authenticationSchemes": [{
            "type": "oauthbearertoken",
            "name": "API token",
            "description": "An API token of a user, sent as `Authorization: Bearer <token>`.",
            "primary": true,
        }],
        "meta": {"resourceType": "ServiceProviderConfig", "location": format!("{ROOT}/ServiceProviderConfig")},
    });
    Ok(ScimResponse::ok(request.policy.version(), config))
}

/// Lists the resource types.
#[describe(operation_id = "scim_resource_types", tag = "scim",
    responses((status = 200, description = "All resource types", body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn resource_types(request: AuthenticatedRequest) -> ScimResult {
    list_response(&request, all_types())
}

/// Returns a resource type.
#[describe(operation_id = "scim_resource_type", tag = "scim",
    params(("id" = String, Path, description = "The name of the resource type")),
    responses((status = 200, description = "The resource type", body = dto::ScimResource,
        content_type = "application/scim+json")))]
pub async fn resource_type(request: AuthenticatedRequest) -> ScimResult {
    find_by_id(&request, all_types())
}

/// Lists the schemas, with the attributes that are stored.
#[describe(operation_id = "scim_schemas", tag = "scim",
    responses((status = 200, description = "All schemas", body = dto::ScimList,
        content_type = "application/scim+json")))]
pub async fn schemas(request: AuthenticatedRequest) -> ScimResult {
    list_response(&request, all_schemas())
}

/// Returns a schema.
#[describe(operation_id = "scim_schema", tag = "scim",
    params(("id" = String, Path, description = "The URN of the schema")),
    responses((status = 200, description = "The schema", body = dto::ScimResource,
        content_type = "application/scim+json")))]
pub async fn schema(request: AuthenticatedRequest) -> ScimResult {
    find_by_id(&request, all_schemas())
}

fn list_response(request: &AuthenticatedRequest, of: Vec<Value>) -> ScimResult {
    if request.params.text(FILTER).is_some() {
        // RFC 7644, 4: the discovery routes refuse filters.
        let detail = "this list can't be filtered";
        return Err(Problem::new(codes::NOT_FILTERED, detail));
    }
    let list = json!({
        "schemas": [LIST],
        "totalResults": of.len(),
        "startIndex": 1,
        "itemsPerPage": of.len(),
        "Resources": of,
    });
    Ok(ScimResponse::ok(request.policy.version(), list))
}

fn find_by_id(request: &AuthenticatedRequest, of: Vec<Value>) -> ScimResult {
    let id = request.path_param("id");
    let found = of.into_iter().find(|one| one["id"].as_str() == Some(id));
    found.map(|found| ScimResponse::ok(request.policy.version(), found)).ok_or_else(Problem::not_found)
}

fn all_types() -> Vec<Value> {
    let resource_type = |name: &str, endpoint: &str, schema: &str, description: &str| {
        json!({
            "schemas": [RESOURCE_TYPE],
            "id": name,
            "name": name,
            "endpoint": endpoint,
            "description": description,
            "schema": schema,
            "meta": {"resourceType": "ResourceType", "location": format!("{ROOT}/ResourceTypes/{name}")},
        })
    };
    vec![
        resource_type("User", "/Users", user::SCHEMA, "A person's account"),
        resource_type("Group", "/Groups", group::SCHEMA, "A group of users"),
    ]
}

/// One attribute of a schema.
struct Attribute {
    name: &'static str,
    description: &'static str,
    kind: &'static str,
    required: bool,
    case_exact: bool,
    mutability: &'static str,
    unique: bool,
    multi_valued: bool,
    values: &'static [&'static str],
    references: &'static [&'static str],
    sub_attributes: Vec<Value>,
}

impl Attribute {
    const fn text(name: &'static str, description: &'static str) -> Self {
        Self {
            name,
            description,
            kind: "string",
            required: false,
            case_exact: false,
            mutability: "readWrite",
            unique: false,
            multi_valued: false,
            values: &[],
            references: &[],
            sub_attributes: Vec::new(),
        }
    }

    fn list(name: &'static str, description: &'static str, sub_attributes: Vec<Self>) -> Self {
        let sub_attributes = sub_attributes.into_iter().map(Self::into_json).collect();
        Self { kind: "complex", multi_valued: true, sub_attributes, ..Self::text(name, description) }
    }

    fn reference(description: &'static str, to: &'static [&'static str]) -> Self {
        Self { kind: "reference", case_exact: true, references: to, ..Self::text("$ref", description) }
    }

    fn read_only(self) -> Self {
        Self { mutability: "readOnly", ..self }
    }

    fn immutable(self) -> Self {
        Self { mutability: "immutable", ..self }
    }

    fn into_json(self) -> Value {
        let mut attribute = json!({
            "name": self.name,
            "type": self.kind,
            "multiValued": self.multi_valued,
            "description": self.description,
            "required": self.required,
            "caseExact": self.case_exact,
            "mutability": self.mutability,
            "returned": "default",
            "uniqueness": if self.unique { "server" } else { "none" },
        });
        if let Some(members) = attribute.as_object_mut() {
            if !self.values.is_empty() {
                members.insert("canonicalValues".to_owned(), json!(self.values));
            }
            if !self.references.is_empty() {
                members.insert("referenceTypes".to_owned(), json!(self.references));
            }
            if !self.sub_attributes.is_empty() {
                members.insert("subAttributes".to_owned(), json!(self.sub_attributes));
            }
        }
        attribute
    }
}

fn all_schemas() -> Vec<Value> {
    let schema = |id: &str, name: &str, description: &str, attributes: Vec<Attribute>| {
        let attributes: Vec<Value> = attributes.into_iter().map(Attribute::into_json).collect();
        json!({
            "schemas": [SCHEMA],
            "id": id,
            "name": name,
            "description": description,
            "attributes": attributes,
            "meta": {"resourceType": "Schema", "location": format!("{ROOT}/Schemas/{id}")},
        })
    };
    vec![
        schema(user::SCHEMA, "User", "A person's account", user_attributes()),
        schema(group::SCHEMA, "Group", "A group of users", group_attributes()),
    ]
}

fn user_attributes() -> Vec<Attribute> {
    let address = vec![
        Attribute::text("value", "The address"),
        Attribute { values: &["work"], ..Attribute::text("type", "Always `work`") },
    ];
    let groups = vec![
        Attribute { case_exact: true, ..Attribute::text("value", "The group's id") }.read_only(),
        Attribute::reference("Where the group is", &["Group"]).read_only(),
        Attribute::text("display", "How the group is shown").read_only(),
        Attribute { values: &["direct"], ..Attribute::text("type", "Always `direct`: groups do not nest") }
            .read_only(),
    ];
    vec![
        Attribute {
            required: true,
            unique: true,
            ..Attribute::text("userName", "By which the person signs in; no form of an id")
        },
        Attribute::text("displayName", "How the person is shown; at most 128 characters"),
        Attribute {
            kind: "boolean",
            required: true,
            ..Attribute::text("active", "Whether the account works; suspended when not")
        },
        Attribute::list("emails", "Where mail reaches the person: one address", address),
        Attribute::list("groups", "The groups the person is in", groups).read_only(),
    ]
}

fn group_attributes() -> Vec<Attribute> {
    let members = vec![
        Attribute { case_exact: true, ..Attribute::text("value", "The user's id") }.immutable(),
        Attribute::reference("Where the user is", &["User"]).immutable(),
        Attribute { values: &["User"], ..Attribute::text("type", "Always `User`: groups do not nest") }
            .immutable(),
    ];
    vec![
        Attribute {
            required: true,
            ..Attribute::text("displayName", "How the group is shown; at most 128 characters")
        },
        Attribute::list("members", "Who is in it", members),
    ]
}
