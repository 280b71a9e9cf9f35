//! The code that is generated from the files in `proto`.
#![expect(
    unreachable_pub,
    clippy::allow_attributes,
    clippy::allow_attributes_without_reason,
    reason = "generated code"
)]

tonic::include_proto!("plugin");
tonic::include_proto!("grpc.health.v1");

/// The status of a healthy plugin.
pub(crate) const SERVING: i32 = 1;
