//! Creates and updates every stream that Charter owns. Must not know what a stream holds.

use crate::{bus::Bus, error::BusError, refusal::Refusal};
use async_nats::jetstream::{
    response::Response,
    stream::{Config, Info},
};

impl Bus {
    /// Creates a stream from `new` if the stream does not exist. An existing stream gets the settings that `corrected`
    /// returns. In both cases the stream gets the configured number of replicas.
    pub(crate) async fn ensure_stream(
        &self,
        new: Config,
        corrected: impl FnOnce(&Info) -> Config,
    ) -> Result<Info, BusError> {
        let stream = new.name.clone();
        let mut found = self.stream_info(&stream).await?;
        if found.is_none() {
            if let Some(created) = self.create_stream(new).await? {
                return Ok(created);
            }
            found = self.stream_info(&stream).await?;
        }
        let found = found.ok_or_else(|| self.unanswered(&"the stream was deleted at this moment"))?;
        let required = corrected(&found);
        let info =
            if required == found.config { found } else { self.correct(&found.config, &required).await? };
        self.add_replicas(info).await
    }

    /// Returns `None` if the stream exists with other settings.
    async fn create_stream(&self, new: Config) -> Result<Option<Info>, BusError> {
        let config = Config { num_replicas: self.replicas(), ..new };
        let stream = config.name.as_str();
        let error = match self.api_request::<Info>(&format!("STREAM.CREATE.{stream}"), &config).await? {
            Response::Ok(info) => {
                tracing::info!(stream, "the stream was created");
                return Ok(Some(info));
            }
            Response::Err { error } => error,
        };
        match Refusal::of(&error) {
            Refusal::NameExists => Ok(None),
            Refusal::SubjectOverlap => {
                let subjects = config.subjects.join(" ");
                let why = format!(
                    "another stream has subjects of `{subjects}`: remove them from its configuration"
                );
                Err(unfit(stream, why))
            }
            Refusal::SizeLimitRequired => Err(limit_required(stream)),
            _ => Err(self.refused(format!("to make the stream `{stream}`"), &error)),
        }
    }

    pub(crate) async fn update_stream(&self, config: &Config) -> Result<Response<Info>, BusError> {
        self.api_request(&format!("STREAM.UPDATE.{}", config.name), config).await
    }

    async fn correct(&self, found: &Config, required: &Config) -> Result<Info, BusError> {
        let stream = required.name.as_str();
        let changed = changes(found, required).join(", ");
        let error = match self.update_stream(required).await? {
            Response::Ok(info) => {
                tracing::warn!(
                    stream,
                    changed,
                    "the stream had other settings than Charter needs: they were corrected"
                );
                return Ok(info);
            }
            Response::Err { error } => error,
        };
        Err(match Refusal::of(&error) {
            Refusal::SizeLimitRequired => limit_required(stream),
            Refusal::Temporary => self.unanswered(&error),
            _ if changed == "max_bytes" => {
                self.refused(format!("the size limit of the stream `{stream}`"), &error)
            }
            _ => {
                let why = format!(
                    "its {changed} can't be restored ({error}): delete the stream, and it is created again"
                );
                unfit(stream, why)
            }
        })
    }

    /// Raises the number of replicas to the configured number, once for each connection. The number is never lowered: a
    /// server with the default of one must not take away what an operator has set. A refusal only causes a warning.
    async fn add_replicas(&self, info: Info) -> Result<Info, BusError> {
        let name = info.config.name.clone();
        let stream = name.as_str();
        let replicas = self.replicas();
        if replicas == 1 || replicas == info.config.num_replicas || self.has_reported_replicas(stream) {
            return Ok(info);
        }
        if replicas < info.config.num_replicas {
            tracing::warn!(
                stream,
                "the stream has more replicas than configured: `nats stream edit` removes some"
            );
        } else {
            let error =
                match self.update_stream(&Config { num_replicas: replicas, ..info.config.clone() }).await {
                    Ok(Response::Ok(raised)) => {
                        tracing::info!(stream, replicas, "the stream has more replicas now");
                        return Ok(raised);
                    }
                    Ok(Response::Err { error }) => error.to_string(),
                    Err(error @ BusError::Forbidden { .. }) => error.to_string(),
                    Err(error) => return Err(error),
                };
            tracing::warn!(stream, error, "the stream has fewer replicas than configured");
        }
        self.note_reported_replicas(stream);
        Ok(info)
    }
}

fn limit_required(stream: &str) -> BusError {
    unfit(stream, "the NATS account requires a size limit: set CHARTER_NATS_MAX_BYTES".to_owned())
}

fn unfit(stream: &str, why: String) -> BusError {
    BusError::Stream { stream: stream.to_owned(), why }
}

/// Returns the names of the settings that differ, as the server names them.
fn changes(found: &Config, required: &Config) -> Vec<String> {
    let members = |config: &Config| match serde_json::to_value(config) {
        Ok(serde_json::Value::Object(members)) => members,
        _ => serde_json::Map::new(),
    };
    let found = members(found);
    let required = members(required);
    let mut names: Vec<String> =
        required.iter().filter(|(n, v)| found.get(*n) != Some(v)).map(|(n, _)| n.clone()).collect();
    names.extend(found.keys().filter(|name| !required.contains_key(*name)).cloned());
    names.sort_unstable();
    names
}
