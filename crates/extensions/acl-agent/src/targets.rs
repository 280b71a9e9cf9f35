//! The targets of this node, as its `targets.toml` lists them, and the plans that were made for them.

use charter_acl::{
    Error, Plan, Set, Target,
    remote::{self, Request},
};
use charter_acl_windows::{Credential, Settings, WindowsTarget};
use charter_input::with_invisible_character;
use charter_replace_file::{Access, replace_file};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    fs,
    io::{self, Read},
    path::{Path, PathBuf},
};

const SETTINGS_FILE: &str = "targets.toml";
const SETTINGS_BYTES_MAX: u64 = 1024 * 1024;
/// How many plans of a target are kept.
const PLANS_MAX: usize = 100;
/// The author in the history of a file of descriptors. A node knows no users; Charter's log has them.
const AUTHOR: &str = "charter";

/// One table of `targets.toml`. Relative paths begin at the runtime's folder.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    address: String,
    password_file: Option<PathBuf>,
    ticket_file: Option<PathBuf>,
    accounts: Option<PathBuf>,
}

#[derive(Clone)]
pub(crate) struct Targets {
    folder: PathBuf,
}

fn failed(what: &str, error: impl std::fmt::Display) -> Error {
    Error::Failed(format!("on the node: {what}: {error}"))
}

fn to_json(value: &impl Serialize) -> Result<Value, Error> {
    serde_json::to_value(value).map_err(|error| failed("can't write JSON", error))
}

impl Targets {
    pub(crate) const fn new(folder: PathBuf) -> Self {
        Self { folder }
    }

    pub(crate) async fn perform(&self, name: &str, request: Request) -> Result<Value, Error> {
        let mut target = self.open(name).await?;
        let plans = self.folder.join("plans").join(name);
        match request {
            Request::Plan { set, declarations } => {
                let plan = target.plan(&remote::to_set(&set, declarations)?).await?;
                let digest = keep(&plans, &plan).map_err(|error| failed("can't keep the plan", error))?;
                to_json(&Plan { steps: digest.into(), ..plan })
            }
            Request::Apply { plan, shown, allow_lockout, reason } => {
                let plan = kept(&plans, &plan)?;
                if shown != remote::digest_of_shown(&plan)? {
                    return Err(Error::not_as_shown("the node keeps another plan under these steps"));
                }
                match charter_acl::apply(&mut target, &plan, reason.as_deref(), allow_lockout)? {
                    Some(applying) => to_json(&applying.await?),
                    None => Err(Error::Failed("the plan has no changes".to_owned())),
                }
            }
            Request::Undo { id, reason } => to_json(&target.undo(&id, reason.as_deref()).await?),
            Request::History { set } => {
                to_json(&target.history(&Set::parse_name(&set).map_err(Error::Failed)?).await?)
            }
            Request::Causes { plan } => to_json(&target.causes(&kept(&plans, &plan)?).await?),
            Request::Pull { path } => Ok(remote::write_pulled(&target.pull(&path).await?).into()),
            Request::Wait { .. } => Err(Error::Failed("waiting is not an operation".to_owned())),
        }
    }

    /// Reads the settings for each request, so that a change needs no restart.
    async fn open(&self, name: &str) -> Result<WindowsTarget, Error> {
        let text = self.read(Path::new(SETTINGS_FILE))?;
        let mut entries: BTreeMap<String, Entry> = toml::from_str(&text).map_err(|error| {
            // The error's own text quotes the line, which may hold a password that was put there by mistake.
            let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
            let line = before.split('\n').count();
            failed(
                &format!("{SETTINGS_FILE}:{line}"),
                with_invisible_character(error.message(), &text, Some(line)),
            )
        })?;
        let entry = Set::parse_name(name).ok().and_then(|name| entries.remove(&name));
        let entry = entry.ok_or_else(|| failed(SETTINGS_FILE, format!("it has no target `{name}`")))?;
        let accounts = entry.accounts.map(|file| self.folder.join(file));
        let settings = Settings { state: self.folder.join("journals"), accounts };
        if let Some(file) = entry.address.strip_prefix(WindowsTarget::FILE_SCHEME) {
            return WindowsTarget::open(&self.folder.join(file), AUTHOR, &settings);
        }
        let address = entry.address.parse().map_err(|error| failed(SETTINGS_FILE, error))?;
        match (entry.password_file, entry.ticket_file) {
            (Some(file), None) => {
                let text = self.read(&file)?;
                let password = Credential::Password(text.trim_end_matches(['\r', '\n']));
                WindowsTarget::connect(address, password, &settings).await
            }
            (None, Some(file)) => {
                WindowsTarget::connect(address, Credential::Tickets(&self.folder.join(file)), &settings).await
            }
            _ => Err(failed(SETTINGS_FILE, "a share needs `password_file` or `ticket_file`, and not both")),
        }
    }

    fn read(&self, file: &Path) -> Result<String, Error> {
        let mut text = String::new();
        let what = format!("can't read `{}`", file.display());
        let opened = fs::File::open(self.folder.join(file));
        let count = opened.and_then(|file| file.take(SETTINGS_BYTES_MAX + 1).read_to_string(&mut text));
        if count.map_err(|error| failed(&what, error))? as u64 > SETTINGS_BYTES_MAX {
            return Err(failed(&what, format!("it has more than {SETTINGS_BYTES_MAX} bytes")));
        }
        Ok(text.trim_start_matches('\u{feff}').to_owned())
    }
}

/// Stores a plan under its digest. So only plans of this node are ever applied, and their steps need not travel.
fn keep(folder: &Path, plan: &Plan) -> io::Result<String> {
    let bytes = serde_json::to_vec(plan)?;
    let digest = hex::encode(Sha256::digest(&bytes));
    fs::create_dir_all(folder)?;
    replace_file(&folder.join(&digest), &bytes, Access::OwnerOnly)?;
    // Another request may remove a file at any time.
    let with_time = |entry: fs::DirEntry| Some((entry.metadata().ok()?.modified().ok()?, entry.path()));
    let mut others: Vec<_> = fs::read_dir(folder)?.flatten().filter_map(with_time).collect();
    others.retain(|(_, path)| !path.ends_with(&digest));
    others.sort();
    for (_, path) in others.iter().rev().skip(PLANS_MAX - 1) {
        fs::remove_file(path).or_else(|error| if path.exists() { Err(error) } else { Ok(()) })?;
    }
    Ok(digest)
}

fn kept(folder: &Path, digest: &str) -> Result<Plan, Error> {
    let unknown = || Error::Moved(format!("the node does not have this plan; it keeps the last {PLANS_MAX}"));
    if !hex::decode(digest).is_ok_and(|bytes| bytes.len() == Sha256::output_size()) {
        return Err(unknown());
    }
    match fs::read(folder.join(digest)) {
        Ok(bytes) => serde_json::from_slice(&bytes).map_err(|error| failed("can't read the plan", error)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(unknown()),
        Err(error) => Err(failed("can't read the plan", error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_acl::{Applied, remote::Written};
    use charter_test_services::Samba;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs Samba: make test SUITE=file-servers"]
    async fn share_is_planned_applied_and_undone_with_the_password_of_the_node() {
        let samba = Samba::start().unwrap();
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(samba.shared_folder().join("lab")).unwrap();
        let settings =
            format!("[lab]\naddress = '{}'\npassword_file = 'secret'", samba.address("admin", "setup"));
        fs::write(folder.path().join(SETTINGS_FILE), settings).unwrap();
        let targets = Targets::new(folder.path().to_owned());
        let file =
            charter_acl::parse("a.pp", "acl { lab: permissions => [{identity => tim, rights => [modify]}] }");
        let declarations: Vec<_> = file.unwrap().iter().map(Written::of).collect();
        let plan = async || {
            let request = Request::Plan { set: "default".into(), declarations: declarations.clone() };
            targets.perform("lab", request).await.map(|plan| serde_json::from_value::<Plan>(plan).unwrap())
        };
        fs::write(folder.path().join("secret"), "wrong").unwrap();
        assert!(matches!(plan().await, Err(Error::NotAuthenticated(_))));

        fs::write(folder.path().join("secret"), format!("\u{feff}{}\r\n", samba.password)).unwrap();
        let first = plan().await.unwrap();
        assert!(
            first.access.iter().any(|row| row.user.ends_with("tim") && !row.gains.is_empty()),
            "{first:?}"
        );
        let plan_id = first.steps.as_str().unwrap().into();
        let shown = remote::digest_of_shown(&first).unwrap();
        let request = Request::Apply { plan: plan_id, shown, allow_lockout: false, reason: None };
        let Applied { id, .. } =
            serde_json::from_value(targets.perform("lab", request).await.unwrap()).unwrap();
        assert_eq!(plan().await.unwrap().changes, []);
        targets.perform("lab", Request::Undo { id, reason: None }).await.unwrap();
        assert_eq!(plan().await.unwrap().changes, first.changes);
    }

    #[test]
    fn newest_plans_are_kept_and_found_only_by_their_digest() {
        let folder = tempfile::tempdir().unwrap();
        let plans = folder.path().join("plans");
        for number in 0..=PLANS_MAX {
            let plan = Plan { access_omitted: number, ..Plan::default() };
            assert_eq!(kept(&plans, &keep(&plans, &plan).unwrap()), Ok(plan));
        }
        assert_eq!(fs::read_dir(&plans).unwrap().count(), PLANS_MAX);
        fs::write(folder.path().join("other"), serde_json::to_vec(&Plan::default()).unwrap()).unwrap();
        for digest in ["../other", "", &"0".repeat(64)] {
            assert!(matches!(kept(&plans, digest), Err(Error::Moved(_))), "{digest}");
        }
    }
}
