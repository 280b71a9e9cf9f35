//! The client of an S3 bucket, from its address and the `AWS_…` variables.

use super::transport::{Connector, RETRY_TIME_MAX};
use crate::{
    error::{Error, Result, invalid, shown},
    format::values::Values,
};
use object_store::{
    ClientConfigKey, ObjectStore, RetryConfig,
    aws::{AmazonS3Builder, AmazonS3ConfigKey as Setting, Checksum, S3ConditionalPut},
    prefix::PrefixStore,
};
use std::sync::Arc;

const RETRIES_MAX: usize = 3;
/// Long enough for the largest component.
const REQUEST_TIME_MAX: &str = "120s";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Small objects under short leases, whose requests must end soon.
    Deploys,
    /// Large objects, whose requests are slow and worth repeating.
    Backups,
}

pub(super) struct Clients {
    pub(super) usual: Arc<dyn ObjectStore>,
    /// Present if the usual client sends checksums that the operator has not asked for.
    pub(super) without_checksums: Option<Arc<dyn ObjectStore>>,
}

/// Opens `NAME[/PREFIX][?OPTIONS]`.
pub(super) fn open(address: &str, credentials: Option<&Values>, purpose: Purpose) -> Result<Clients> {
    // It fails only if the program has installed one already.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    if address.contains('@') {
        return invalid(
            "the address of a bucket must not contain credentials: set AWS_ACCESS_KEY_ID instead",
        );
    }
    let (location, options) = address.split_once('?').unwrap_or((address, ""));
    let (name, prefix) = location.split_once('/').unwrap_or((location, ""));
    if name.is_empty() {
        return invalid("the address names no bucket: write s3://NAME");
    }
    let mut builder = credentials.map_or_else(AmazonS3Builder::from_env, from_values);
    let mut may_use_instance = false;
    for (option, value) in form_urlencoded::parse(options.as_bytes()) {
        match (&*option, &*value) {
            ("endpoint", url) if url.starts_with("https://") || url.starts_with("http://") => {
                builder =
                    builder.with_config(Setting::S3Endpoint, url).with_allow_http(url.starts_with("http:"));
            }
            ("region", region) => builder = builder.with_region(region),
            ("credentials", "instance") => may_use_instance = true,
            _ => {
                return invalid(format!(
                    "the option {} of the bucket is not endpoint=http(s)://HOST, region=REGION or credentials=instance",
                    shown(&option)
                ));
            }
        }
    }
    if !may_use_instance {
        require_credentials(&builder)?;
    }
    let retries = match purpose {
        Purpose::Deploys => {
            RetryConfig { max_retries: RETRIES_MAX, retry_timeout: RETRY_TIME_MAX, ..RetryConfig::default() }
        }
        Purpose::Backups => RetryConfig::default(),
    };
    let builder = builder
        .with_bucket_name(name)
        .with_conditional_put(S3ConditionalPut::ETagMatch)
        .with_config(Setting::Client(ClientConfigKey::Timeout), REQUEST_TIME_MAX)
        .with_http_connector(Connector)
        .with_disable_bulk_delete(true)
        .with_retry(retries);
    if purpose == Purpose::Deploys || builder.get_config_value(&Setting::Checksum).is_some() {
        return Ok(Clients { usual: client(builder, prefix)?, without_checksums: None });
    }
    let usual = client(builder.clone().with_checksum_algorithm(Checksum::SHA256), prefix)?;
    Ok(Clients { usual, without_checksums: Some(client(builder, prefix)?) })
}

fn client(builder: AmazonS3Builder, prefix: &str) -> Result<Arc<dyn ObjectStore>> {
    let store = builder.build().map_err(|error| Error::Invalid(error.to_string()))?;
    Ok(Arc::new(PrefixStore::new(store, prefix)))
}

/// Without a whole source of credentials, the client would silently ask the machine's metadata service.
fn require_credentials(builder: &AmazonS3Builder) -> Result<()> {
    let has = |setting| builder.get_config_value(&setting).is_some();
    let is_whole = has(Setting::AccessKeyId)
        || has(Setting::ContainerCredentialsRelativeUri)
        || has(Setting::WebIdentityTokenFile) && has(Setting::RoleArn)
        || has(Setting::ContainerCredentialsFullUri) && has(Setting::ContainerAuthorizationTokenFile);
    if is_whole {
        return Ok(());
    }
    let missing = if has(Setting::WebIdentityTokenFile) {
        "AWS_ROLE_ARN beside AWS_WEB_IDENTITY_TOKEN_FILE"
    } else if has(Setting::ContainerCredentialsFullUri) {
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE beside AWS_CONTAINER_CREDENTIALS_FULL_URI"
    } else {
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
    };
    invalid(format!(
        "the bucket needs credentials: set {missing}, or add `?credentials=instance` to use the machine's role"
    ))
}

/// Amazon reserves these endings for directory buckets and their access points, whose listings have no order.
pub(super) fn is_directory_bucket(address: &str) -> bool {
    let name = address.split(['/', '?']).next().unwrap_or_default();
    name.ends_with("--x-s3") || name.ends_with("--xa-s3")
}

/// Like the environment, a file may hold variables that mean nothing to the client.
fn from_values(values: &Values) -> AmazonS3Builder {
    let variables = values.iter().filter(|(name, _)| name.starts_with("AWS_"));
    let settings =
        variables.filter_map(|(name, value)| Some((name.to_ascii_lowercase().parse().ok()?, value)));
    settings.fold(AmazonS3Builder::new(), |builder, (setting, value)| builder.with_config(setting, value))
}
