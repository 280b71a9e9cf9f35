//! The error codes of deploys, together with those that all routes share.

pub(crate) use charter_http_core::codes::*;

error_codes! {
    pub(crate) CODES under "Deploys";

    /// The app has no such version.
    NO_SUCH_VERSION 404 "no_such_version";
    /// The app has no version to roll back to.
    NO_PREVIOUS_VERSION 409 "no_previous_version";
    /// The server has no bucket.
    DEPLOYS_DISABLED 409 "deploys_disabled";
    /// The bucket in the request is not the server's bucket.
    OTHER_BUCKET 409 "other_bucket";
    /// The bucket lacks [conditional writes](../deploys/deploys.md#conditional-writes).
    BUCKET_IGNORES_CONDITIONS 409 "bucket_ignores_conditions";
    /// The bucket that the server's `--bucket` names does not exist.
    NO_SUCH_BUCKET 409 "no_such_bucket";
    /// A version in the bucket is [damaged](../deploys/deploys.md#a-damaged-version).
    DAMAGED_VERSION 409 "damaged_version";
    /// The [rollback](../deploys/deploys.md#rollback) would open access.
    REOPENS 409 "reopens";
    /// A component, a rule or a value is invalid.
    INVALID_DEPLOY 422 "invalid_deploy";
    /// The bucket is unreachable, or limits its writes.
    BUCKET_UNAVAILABLE 503 "bucket_unavailable";
    /// The bucket did not confirm the switch, which may have taken effect.
    OUTCOME_UNKNOWN 503 "outcome_unknown";
}

// An actor node is a separate program. Its codes are listed here, because the API document promises them too.
error_codes! {
    pub(crate) CODES_OF_ACTOR_NODES under "Actor nodes";

    /// The request to an actor is invalid.
    INVALID_REQUEST 400 "invalid_request";
    /// The class is `internal`, so the node [refuses](../deploys/actor-nodes.md#responses) clients.
    INTERNAL_CLASS 403 "internal_class";
    /// The version has no such class.
    NO_SUCH_CLASS 404 "no_such_class";
    /// The class is `existing`, and the actor's name is new.
    NO_SUCH_ACTOR 404 "no_such_actor";
    /// The request to an actor is too large.
    TOO_LARGE 413 "too_large";
    /// The actor returned an error, trapped or met a limit.
    ACTOR_FAILED 500 "actor_failed";
    /// The request to an actor may have taken effect.
    OUTCOME_UNKNOWN_AT_ACTOR 502 "outcome_unknown";
    /// The actor has run a deploy that this node can't apply.
    BEHIND 503 "behind";
}
