//! An object for each alarm, whose key begins with its time. So nodes find what is due without reading every actor.
//! The actor's record decides; a marker that it does not name is deleted when it is due.

use crate::event::{Address, AlarmId};
use charter_deploy_bucket::{App, ClassName, Error};

const NAME_BYTES_MAX: usize = 1_024;

pub(crate) struct Marker {
    pub(crate) class: ClassName,
    pub(crate) alarm: AlarmId,
    key: String,
}

fn key(app: &App, actor: &Address, alarm: AlarmId) -> String {
    format!("alarms/{}/{:020}.{}.{}.{}", app.name(), alarm.at, alarm.write, actor.class, actor.name_digest())
}

pub(crate) async fn write(app: &App, actor: &Address, alarm: AlarmId) -> Result<(), Error> {
    app.bucket().put(&key(app, actor, alarm), actor.name.to_string().into()).await
}

pub(crate) async fn delete(app: &App, actor: &Address, alarm: AlarmId) -> Result<(), Error> {
    app.bucket().delete(&key(app, actor, alarm)).await
}

/// Also deletes those that no record names any more. A later one belongs to a new actor.
pub(crate) async fn delete_before(app: &App, actor: &Address, write: u64) -> Result<(), Error> {
    for marker in due(app, u64::MAX).await? {
        if marker.alarm.write < write && marker.key == key(app, actor, marker.alarm) {
            app.bucket().delete(&marker.key).await?;
        }
    }
    Ok(())
}

pub(crate) async fn due(app: &App, now: u64) -> Result<Vec<Marker>, Error> {
    let prefix = format!("alarms/{}", app.name());
    let marker = |name: &str| match name.split('.').collect::<Vec<_>>()[..] {
        [at, write, class, _] => Some(Marker {
            class: class.parse().ok()?,
            alarm: AlarmId { at: at.parse().ok()?, write: write.parse().ok()? },
            key: format!("{prefix}/{name}"),
        }),
        _ => None,
    };
    let entries = app.bucket().list_before(&prefix, &format!("{now:020}")).await?;
    Ok(entries.iter().filter_map(|entry| marker(&entry.name)).collect())
}

impl Marker {
    /// Returns whose alarm it is, unless the marker is gone.
    pub(crate) async fn actor(&self, app: &App) -> Result<Option<Address>, Error> {
        let Some(object) = app.bucket().get(&self.key, NAME_BYTES_MAX).await? else { return Ok(None) };
        let name = String::from_utf8_lossy(&object.bytes)
            .parse()
            .map_err(|error| Error::damaged(&self.key, error))?;
        Ok(Some(Address { class: self.class.clone(), name }))
    }
}
