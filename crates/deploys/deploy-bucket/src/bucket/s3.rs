//! The client of an S3 bucket, from its address and the `AWS_…` variables.

use crate::{
    error::{Error, Result, invalid, shown},
    format::values::Values,
};
use object_store::{
    ClientConfigKey, ObjectStore, RetryConfig,
    aws::{AmazonS3Builder, AmazonS3ConfigKey as Setting, S3ConditionalPut},
    prefix::PrefixStore,
};
use std::{sync::Arc, time::Duration};

/// The client's default is three minutes, which is longer than any request or lease lasts.
const RETRY_TIME_MAX: Duration = Duration::from_secs(5);
const RETRIES_MAX: usize = 3;
/// Long enough for the largest component.
const REQUEST_TIME_MAX: &str = "120s";

/// Opens `NAME[/PREFIX][?OPTIONS]`.
pub(super) fn open(address: &str, credentials: Option<&Values>) -> Result<Arc<dyn ObjectStore>> {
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
    let sources = [
        Setting::AccessKeyId,
        Setting::WebIdentityTokenFile,
        Setting::ContainerCredentialsRelativeUri,
        Setting::ContainerCredentialsFullUri,
    ];
    let mut has_credentials = sources.iter().any(|source| builder.get_config_value(source).is_some());
    for (option, value) in form_urlencoded::parse(options.as_bytes()) {
        match (&*option, &*value) {
            ("endpoint", url) if url.starts_with("https://") || url.starts_with("http://") => {
                builder =
                    builder.with_config(Setting::S3Endpoint, url).with_allow_http(url.starts_with("http:"));
            }
            ("region", region) => builder = builder.with_region(region),
            ("credentials", "instance") => has_credentials = true,
            _ => {
                return invalid(format!(
                    "the option {} of the bucket is not endpoint=http(s)://HOST, region=REGION or credentials=instance",
                    shown(&option)
                ));
            }
        }
    }
    // Otherwise the client would silently ask the machine's metadata service, and time out wherever there is none.
    if !has_credentials {
        return invalid(
            "the bucket needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, \
             or add `?credentials=instance` to use the machine's role",
        );
    }
    let store = builder
        .with_bucket_name(name)
        .with_conditional_put(S3ConditionalPut::ETagMatch)
        .with_config(Setting::Client(ClientConfigKey::Timeout), REQUEST_TIME_MAX)
        .with_disable_bulk_delete(true)
        .with_retry(RetryConfig {
            max_retries: RETRIES_MAX,
            retry_timeout: RETRY_TIME_MAX,
            ..RetryConfig::default()
        })
        .build()
        .map_err(|error| Error::Invalid(error.to_string()))?;
    Ok(Arc::new(PrefixStore::new(store, prefix)))
}

/// Like the environment, a file may hold variables that mean nothing to the client.
fn from_values(values: &Values) -> AmazonS3Builder {
    let variables = values.iter().filter(|(name, _)| name.starts_with("AWS_"));
    let settings =
        variables.filter_map(|(name, value)| Some((name.to_ascii_lowercase().parse().ok()?, value)));
    settings.fold(AmazonS3Builder::new(), |builder, (setting, value)| builder.with_config(setting, value))
}
