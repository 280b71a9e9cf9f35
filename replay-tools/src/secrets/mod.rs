//! The secrets of an installation as lines of JSON, for moving it to another store: its keys, users' keys, password
//! hashes, sessions, tokens and all records. Such a file decrypts every name in the log, so it must be deleted
//! after the move. Must not know where it is written to.

mod record;
mod rows;

use crate::ToolError;
use charter_events::Head;
use charter_store::{Append, Batch, EXPORT_ROWS_MAX, RecordKind, RecordQuery, Store};
pub(crate) use record::RecordRow;
pub(crate) use rows::Hex;
use rows::{Header, LINE_BYTES_MAX, Row, Written};
use std::io::{BufRead, Read, Write};
use zeroize::Zeroizing;

/// How many rows are written to the store at once.
const BATCH_ROWS: usize = 1_000;

/// The result of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Imported {
    /// This many rows were written.
    Rows(u64),
    /// An earlier import was already complete.
    AlreadyImported,
}

/// Exports all secrets that belong to a log with this head, and returns the number of rows.
///
/// No server may use the store meanwhile. Otherwise a user's key could be destroyed after the log was exported, and
/// would be missing for a user who is still in the exported log.
///
/// # Errors
/// [`ToolError::Store`], [`ToolError::File`]; [`ToolError::OtherLog`] if the log has grown beyond `head`.
pub async fn export(store: &dyn Store, head: &Head, out: &mut (dyn Write + Send)) -> Result<u64, ToolError> {
    let first = Header::new(head, &store.installation_secrets().await?);
    let mut lines = SecretsWriter { out, rows: 0 };
    lines.line(&first)?;
    lines.user_keys(store).await?;
    lines.passwords(store).await?;
    lines.credentials(store).await?;
    lines.idempotency_records(store).await?;
    for kind in RecordKind::ALL {
        lines.records(store, kind).await?;
    }
    lines.line(&Row::End { rows: lines.rows })?;
    lines.out.flush()?;
    if store.head().await? != *head {
        return Err(ToolError::OtherLog("the log grew meanwhile: stop every server first".into()));
    }
    Ok(lines.rows)
}

struct SecretsWriter<'a> {
    out: &'a mut (dyn Write + Send),
    rows: u64,
}

impl SecretsWriter<'_> {
    async fn user_keys(&mut self, store: &dyn Store) -> Result<(), ToolError> {
        let mut after = None;
        loop {
            let page = store.user_keys_after(after, EXPORT_ROWS_MAX).await?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            after = Some(*last);
            self.rows(page.into_iter().map(|(user, key)| Row::user_key(user, &key)))?;
        }
    }

    async fn passwords(&mut self, store: &dyn Store) -> Result<(), ToolError> {
        let mut after = None;
        loop {
            let page = store.passwords_after(after, EXPORT_ROWS_MAX).await?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            after = Some(*last);
            self.rows(page.into_iter().map(|(user, hash)| Row::password(user, &hash)))?;
        }
    }

    async fn credentials(&mut self, store: &dyn Store) -> Result<(), ToolError> {
        let mut after = None;
        loop {
            let page = store.credentials_after(after.as_ref(), EXPORT_ROWS_MAX).await?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            after = Some(last.clone());
            self.rows(page.into_iter().map(|(hash, row)| Row::credential(&hash, row)))?;
        }
    }

    async fn idempotency_records(&mut self, store: &dyn Store) -> Result<(), ToolError> {
        let mut after = None;
        loop {
            let page = store.idempotency_records_after(after.as_ref(), EXPORT_ROWS_MAX).await?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key.clone());
            self.rows(page.into_iter().map(Row::idempotency_record))?;
        }
    }

    async fn records(&mut self, store: &dyn Store, kind: RecordKind) -> Result<(), ToolError> {
        let mut query = RecordQuery::of_kind(kind);
        loop {
            let page = store.records(query).await?;
            let Some(last) = page.last() else { return Ok(()) };
            query.before = Some(last.id);
            self.rows(page.into_iter().map(|record| Row::Record(record.into())))?;
        }
    }

    fn rows(&mut self, rows: impl Iterator<Item = Row>) -> Result<(), ToolError> {
        for row in rows {
            self.line(&row)?;
            self.rows = self.rows.saturating_add(1);
        }
        Ok(())
    }

    fn line(&mut self, line: &impl serde::Serialize) -> Result<(), ToolError> {
        let text = Zeroizing::new(serde_json::to_vec(line).map_err(std::io::Error::from)?);
        self.out.write_all(&text)?;
        Ok(self.out.write_all(b"\n")?)
    }
}

/// A file of secrets that was read completely.
pub struct Checked {
    first: Header,
}

impl Checked {
    /// Checks that the secrets belong to a log with this head.
    ///
    /// # Errors
    /// [`ToolError::OtherLog`].
    pub fn require_of(&self, log: &Head) -> Result<(), ToolError> {
        if (log.log_id, log.offset, log.hash) == (self.first.log_id, self.first.head, self.first.head_hash) {
            return Ok(());
        }
        Err(ToolError::OtherLog(format!(
            "the secrets belong to log {} at offset {}, not to log {} at offset {}",
            self.first.log_id, self.first.head, log.log_id, log.offset
        )))
    }

    /// Checks that the secrets may be imported: the store has no users, or already contains these secrets.
    ///
    /// # Errors
    /// [`ToolError::OtherLog`], [`ToolError::Store`].
    pub async fn require_importable(&self, store: &dyn Store) -> Result<(), ToolError> {
        contains_secrets(store, &self.first).await.map(|_| ())
    }
}

/// Checks that a file of secrets is complete and valid. Nothing is written.
///
/// # Errors
/// [`ToolError::Line`] with the first invalid line; [`ToolError::File`].
pub fn check(input: &mut (dyn BufRead + Send)) -> Result<Checked, ToolError> {
    let mut lines = SecretsReader { input, text: Zeroizing::default(), line: 0 };
    let first = lines.first()?;
    let mut rows: u64 = 0;
    loop {
        let row = lines.row()?.written();
        if lines.is_end(&row, rows)? {
            return Ok(Checked { first });
        }
        rows = rows.saturating_add(1);
    }
}

/// Imports secrets into a store that contains their log and has no users. Either all rows are imported or none. A
/// repeated import changes nothing.
///
/// # Errors
/// [`ToolError::Line`] with the first invalid line; [`ToolError::OtherLog`] if the store contains another log, or users
/// whose names are tagged with another key; [`ToolError::Store`], [`ToolError::File`].
pub async fn import(store: &dyn Store, input: &mut (dyn BufRead + Send)) -> Result<Imported, ToolError> {
    let mut lines = SecretsReader { input, text: Zeroizing::default(), line: 0 };
    let checked = Checked { first: lines.first()? };
    checked.require_of(&store.head().await?)?;
    let first = checked.first;
    if contains_secrets(store, &first).await? {
        return Ok(Imported::AlreadyImported);
    }
    let mut append = store.append().await?;
    append.write(&Batch { secrets: first.writes(), ..Batch::default() }).await?;
    match write_rows(append.as_mut(), &mut lines).await {
        Ok(rows) => append.commit().await.map(|_| Imported::Rows(rows)).map_err(ToolError::Store),
        Err(error) => {
            // If this fails, the transaction is still rolled back.
            drop(append.rollback().await);
            Err(error)
        }
    }
}

/// Returns whether a store already contains these secrets. Fails if it has users with other keys.
async fn contains_secrets(store: &dyn Store, first: &Header) -> Result<bool, ToolError> {
    if store.user_keys_after(None, 1).await?.is_empty() {
        return Ok(false);
    }
    if first.has_keys(&store.installation_secrets().await?) {
        return Ok(true);
    }
    Err(ToolError::OtherLog("the store has users of its own already".into()))
}

/// Writes all rows. The last line contains their number.
async fn write_rows(append: &mut dyn Append, lines: &mut SecretsReader<'_>) -> Result<u64, ToolError> {
    let mut batch = Batch::default();
    let mut rows: u64 = 0;
    loop {
        let row = lines.row()?.written();
        if lines.is_end(&row, rows)? {
            break;
        }
        match row {
            Written::Secret(write) => batch.secrets.push(write),
            Written::Record(answer) => batch.idempotency_records.push(answer),
            Written::End { .. } => {}
        }
        rows = rows.saturating_add(1);
        if batch.secrets.len() + batch.idempotency_records.len() >= BATCH_ROWS {
            append.write(&std::mem::take(&mut batch)).await?;
        }
    }
    append.write(&batch).await?;
    Ok(rows)
}

struct SecretsReader<'a> {
    input: &'a mut (dyn BufRead + Send),
    text: Zeroizing<String>,
    line: u64,
}

impl SecretsReader<'_> {
    fn first(&mut self) -> Result<Header, ToolError> {
        self.read()?;
        let first: Result<Header, _> = serde_json::from_str(&self.text);
        first.ok().filter(Header::is_known).ok_or_else(|| {
            self.wrong("it is not the first line of exported secrets, as this build knows them")
        })
    }

    fn row(&mut self) -> Result<Row, ToolError> {
        if !self.read()? {
            return Err(self.wrong("the file was cut: its last line is missing"));
        }
        // An error of serde may quote a secret.
        serde_json::from_str(&self.text).map_err(|_| self.wrong("it is not a row of exported secrets"))
    }

    /// Returns whether this row is the last, and checks the number of rows in it.
    fn is_end(&self, row: &Written, rows: u64) -> Result<bool, ToolError> {
        match row {
            Written::End { rows: expected } if *expected == rows => Ok(true),
            Written::End { rows: expected } => {
                Err(self.wrong(format!("{rows} rows precede it, not {expected}")))
            }
            Written::Secret(_) | Written::Record(_) => Ok(false),
        }
    }

    fn read(&mut self) -> Result<bool, ToolError> {
        self.text.clear();
        let max = u64::try_from(LINE_BYTES_MAX).unwrap_or(u64::MAX);
        let bytes = (&mut *self.input).take(max).read_line(&mut self.text)?;
        self.line = self.line.saturating_add(1);
        if bytes >= LINE_BYTES_MAX {
            return Err(self.wrong(format!("it is longer than {LINE_BYTES_MAX} bytes")));
        }
        Ok(bytes > 0)
    }

    fn wrong(&self, why: impl Into<String>) -> ToolError {
        ToolError::Line { line: self.line.max(1), why: why.into() }
    }
}
