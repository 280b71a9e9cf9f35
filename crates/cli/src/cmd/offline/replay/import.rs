//! `charter system replay import`: imports an exported log, and its secrets, into another store. Both files are read
//! completely before anything is created: on a part of them, a server would start and continue with another history.

use super::{open_reader, tool_failure, verify};
use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
};
use charter_replay_tools::{
    Progress, ToolError,
    import::{self, import},
    secrets::{self, Imported},
};
use charter_server::{
    loss::require_no_other_log,
    schema::{OwnerArgs, bring_up_to_date},
    store::{Access, OpenStore, StoreArgs, store_failure},
};
use charter_store::lost_times;
use std::{
    fs::File,
    io::{self, BufReader, Cursor, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};
use zeroize::Zeroizing;

/// Secrets from a pipe are kept in memory, never in a temporary file. They may have this many bytes.
const PIPED_SECRETS_BYTES_MAX: u64 = 1024 * 1024 * 1024;

#[derive(Debug, clap::Args)]
pub(crate) struct Import {
    /// Where it is to be kept. Start no server there before the import has come to its end
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    owner: OwnerArgs,
    /// Exported log; `-` is stdin. Input that can't be read twice is first copied to a temporary file
    file: PathBuf,
    /// Exported secrets of this log
    #[arg(long, value_name = "FILE")]
    secrets: Option<PathBuf>,
}

/// Input that can be read again from its beginning.
trait SeekableRead: Read + Seek + Send {}
impl<T: Read + Seek + Send> SeekableRead for T {}

/// A file that was read completely, and what was found in it.
struct VerifiedFile<'a, Found> {
    path: &'a Path,
    input: Box<dyn SeekableRead>,
    found: Found,
}

pub(super) async fn run_import(app: &App, args: Import) -> Outcome {
    let location = args.store.location()?;
    let log = check_log(app, &args.file)?;
    let secrets_file = args.secrets.as_deref().map(check_secrets).transpose()?;
    if let Some(secrets_file) = &secrets_file {
        secrets_file.found.require_of(&log.found.head()).map_err(|error| tool_failure(&error))?;
    }
    require_no_other_log(&location, log.found.head().log_id).await?;
    bring_up_to_date(&location, &args.owner, |text| app.out.warn(text)).await?;
    let opened = location.open(Access::Server).await?;
    let done = import_files(app, &opened, log, secrets_file).await;
    opened.close().await;
    done?;
    Ok(Exit::Done)
}

fn check_log<'a>(app: &App, path: &'a Path) -> Outcome<VerifiedFile<'a, import::Checked>> {
    let mut input: Box<dyn SeekableRead> = match open_regular_file(path)? {
        Some(file) => Box::new(file),
        None => {
            let mut copy = tempfile::tempfile().context("make a temporary file")?;
            io::copy(open_reader(path)?.as_mut(), &mut copy)
                .and_then(|_| copy.seek(SeekFrom::Start(0)))
                .context(format_args!("keep `{}` in a temporary file", path.display()))?;
            Box::new(copy)
        }
    };
    let mut bar = None;
    let found = import::check(&mut BufReader::new(&mut *input), |Progress { at, end }| {
        bar.get_or_insert_with(|| app.out.progress("checking", Some(end.get()))).set_position(at.get());
    });
    if let Some(bar) = bar {
        bar.finish();
    }
    let found = found.map_err(|error| refused(path, &error))?;
    Ok(VerifiedFile { path, input, found })
}

fn check_secrets(path: &Path) -> Outcome<VerifiedFile<'_, secrets::Checked>> {
    let mut input: Box<dyn SeekableRead> = match open_regular_file(path)? {
        Some(file) => Box::new(file),
        None => {
            let mut bytes = Zeroizing::new(Vec::new());
            let limit = PIPED_SECRETS_BYTES_MAX + 1;
            let read = open_reader(path)?.take(limit).read_to_end(&mut bytes);
            let read = read.context(format_args!("read `{}`", path.display()))?;
            if u64::try_from(read).is_ok_and(|read| read == limit) {
                return Err(Failure::usage(format!(
                    "`{}` has more than {PIPED_SECRETS_BYTES_MAX} bytes of secrets",
                    path.display()
                ))
                .hint("use a regular file"));
            }
            Box::new(Cursor::new(bytes))
        }
    };
    let found = secrets::check(&mut BufReader::new(&mut *input)).map_err(|error| refused(path, &error))?;
    Ok(VerifiedFile { path, input, found })
}

/// Opens a file, if it can be read again. Returns `None` for stdin, and for a pipe with another name.
fn open_regular_file(path: &Path) -> Outcome<Option<File>> {
    if path == Path::new("-") {
        return Ok(None);
    }
    let is_file = std::fs::metadata(path).map(|found| found.is_file());
    if is_file.context(format_args!("read `{}`", path.display()))? {
        return File::open(path).context(format_args!("read `{}`", path.display())).map(Some);
    }
    Ok(None)
}

async fn import_files(
    app: &App,
    opened: &OpenStore,
    mut log: VerifiedFile<'_, import::Checked>,
    secrets_file: Option<VerifiedFile<'_, secrets::Checked>>,
) -> Outcome<()> {
    opened.require_no_servers(now()).await?;
    let store = opened.store.as_ref();
    if let Some(secrets_file) = &secrets_file {
        secrets_file.found.require_importable(store).await.map_err(|error| tool_failure(&error))?;
    }
    let bar = app.out.progress("importing", Some(log.found.head().offset.get()));
    let head =
        import(store, log.input.as_mut(), &log.found, |Progress { at, .. }| bar.set_position(at.get())).await;
    bar.finish();
    let head = head.map_err(|error| ended(log.path, &error))?;
    // A server that was started in the meantime would use keys that are replaced now.
    opened.require_no_servers(now()).await?;
    match secrets_file {
        Some(secrets_file) => import_secrets(app, opened, secrets_file).await?,
        None if store.user_keys_after(None, 1).await.map_err(|error| store_failure(&error))?.is_empty() => {
            app.out.warn(
                "Secrets were not imported: the names of users stay encrypted, and no user can sign in. Import them \
                 with `--secrets` before a server starts here.",
            );
        }
        None => {}
    }
    lost_times::write(store, log.found.lost_times()).await.map_err(|error| store_failure(&error))?;
    let verified = verify::verify_store(app, opened, &[]).await?;
    if verified.scanned.head != head {
        return Err(Failure::error("the imported log ends at another event than the file"));
    }
    verify::print_valid_log(app, &verified, &[])
}

async fn import_secrets(
    app: &App,
    opened: &OpenStore,
    mut secrets_file: VerifiedFile<'_, secrets::Checked>,
) -> Outcome<()> {
    secrets_file
        .input
        .seek(SeekFrom::Start(0))
        .context(format_args!("read `{}` again", secrets_file.path.display()))?;
    let done = secrets::import(opened.store.as_ref(), &mut BufReader::new(&mut *secrets_file.input)).await;
    match done.map_err(|error| ended(secrets_file.path, &error))? {
        Imported::Rows(rows) => app.out.note(&format!("Imported {rows} secrets.")),
        Imported::AlreadyImported => app.out.note("The secrets were already imported."),
    }
    Ok(())
}

/// Explains why a file was refused before anything was written.
fn refused(path: &Path, error: &ToolError) -> Failure {
    match error {
        ToolError::Line { .. } | ToolError::Chain { .. } => {
            let what = format!("`{}` is not an unchanged export: {}", path.display(), error_chain(error));
            Failure::error(what).hint("nothing was written")
        }
        _ => tool_failure(error),
    }
}

/// Explains why the import of valid files did not complete.
fn ended(path: &Path, error: &ToolError) -> Failure {
    let failure = match error {
        ToolError::OtherLog(_) => return tool_failure(error),
        ToolError::Line { .. } | ToolError::Chain { .. } => {
            Failure::error(format!("`{}` changed while it was read: {}", path.display(), error_chain(error)))
        }
        _ => tool_failure(error),
    };
    failure.hint("import it again before a server starts here: it continues after the last imported event")
}
