# Derives facts.jsonl from the compiled Open Cybersecurity Schema Framework 1.7.0 (the OCSF project, Apache-2.0):
#   jq --compact-output --sort-keys --from-file facts.jq schema.json > facts.jsonl
# Each line has the members of one class or object that Charter exports. Members of optional profiles are left out.
.types as $types
| (.classes["account_change", "authentication", "entity_management", "user_access", "group_management", "api_activity"],
   .objects["actor", "api", "auth_factor", "group", "http_request", "managed_entity", "metadata", "network_endpoint",
     "product", "resource_details", "service", "user"])
| {name, uid, at_least_one: .constraints.at_least_one, members: (.attributes | map_values(select(.profile == null) | {
    type: (.object_type // $types[.type].type // .type),
    is_array,
    required: (.requirement == "required"),
    captions: (.enum | if . then map_values(.caption) else null end),
    sibling
  } | with_entries(select(.value))))}
