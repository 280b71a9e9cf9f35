//! Lets a restore begin with the first segment, if the place has no whole backup.

use super::{
    BackupError, Installation, Place, Secrets, Segment,
    format::{BACKUP, Header, LineWriter, Row},
    write::WARNING,
};
use crate::secrets::Hex;
use charter_events::{EventJson, Offset};
use std::{
    fs::File,
    io::{self, Seek},
};

impl Place {
    /// Makes a backup of only the log's first command and the installation's keys, in a file without a name. A restore
    /// rolls forward from that backup if the place has segments, but no whole backup.
    pub async fn first_backup(
        &self,
        installation: &Installation,
        secrets: &Secrets,
    ) -> Result<File, BackupError> {
        let mut failure =
            self.file(&format!("charter-{}-t*-{:020}-*.segment", installation.log_id, 1)).missing();
        for segment in &installation.segments {
            if segment.previous() > Offset::ZERO {
                break;
            }
            match self.read_segment(segment).await {
                Ok(segment) => return write_first_backup(&segment, secrets),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }
}

fn write_first_backup(segment: &Segment, secrets: &Secrets) -> Result<File, BackupError> {
    let command = segment.events.chunk_by(|_, next| next.command_index > 0).next().unwrap_or_default();
    let last = command.last().ok_or(BackupError::Changed)?;
    let mut file = tempfile::tempfile()?;
    let mut lines = LineWriter::new(&mut file);
    let [plain_format, _] = BACKUP;
    lines.line(&Header {
        format: plain_format.to_owned(),
        warning: WARNING.to_owned(),
        log_id: segment.last.log_id,
        head: last.offset,
        head_hash: last.hash,
        made_at: last.recorded_at,
        is_scheduled: false,
        key_check: None,
    })?;
    for event in command {
        lines.row(&EventJson::new(event).map_err(io::Error::from)?)?;
    }
    let signing_key = secrets.signing_key.as_ref().map(|key| Hex::new(key.expose()));
    lines.row(&Row::Installation { tag_key: Hex::new(secrets.tag_key.expose()), signing_key })?;
    lines.end()?;
    file.rewind()?;
    Ok(file)
}
