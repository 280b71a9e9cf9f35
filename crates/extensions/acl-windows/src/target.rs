//! The port of targets, for a share or a file of descriptors.

use crate::{
    accounts::Accounts,
    accounts_file::AccountsFile,
    apply::{Writer, steps_of},
    causes::causes,
    journal::{Journal, Run},
    path::ObjectPath,
    plan::{Joined, Planner, declaration_of},
    text::file_error,
    tree::{Resolved, Scanner, Tree},
    volume::{Credential, DescriptorFile, Share, ShareAddress, Volume},
};
use charter_acl::{Applied, Cause, Error, Location, Plan, Pulled, Record, Set, Target, Warning, WarningKind};
use charter_security_descriptor::Sid;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// What both kinds of target need from this machine.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The folder of the journals.
    pub state: PathBuf,
    /// A CSV file of users and groups that the server can't list.
    pub accounts: Option<PathBuf>,
}

/// A share of a file server, or a file of descriptors.
pub struct WindowsTarget {
    address: String,
    user: String,
    volume: Volume,
    journal: Journal,
    accounts_file: AccountsFile,
}

impl WindowsTarget {
    /// What the address of a file of descriptors begins with.
    pub const FILE_SCHEME: &str = "sddl:";

    /// Signs in to a share. It needs a Tokio runtime.
    pub async fn connect(
        address: ShareAddress,
        credential: Credential<'_>,
        settings: &Settings,
    ) -> Result<Self, Error> {
        Ok(Self {
            address: address.as_str().to_owned(),
            user: address.account(),
            journal: Journal::new(&settings.state, &address.location()),
            accounts_file: AccountsFile::read(settings.accounts.as_deref())?,
            volume: Volume::Share(Share::connect(address, credential).await?.into()),
        })
    }

    /// Opens a file of descriptors. The history names `user` as the author of changes.
    pub fn open(file: &Path, user: &str, settings: &Settings) -> Result<Self, Error> {
        let file = file.canonicalize().map_err(|error| file_error(file, error))?;
        let address = format!("{}{}", Self::FILE_SCHEME, file.display());
        Ok(Self {
            user: user.to_owned(),
            journal: Journal::new(&settings.state, &address),
            accounts_file: AccountsFile::read(settings.accounts.as_deref())?,
            volume: Volume::File(DescriptorFile::open(file)?),
            address,
        })
    }

    /// Returns the accounts that are known without the server.
    fn accounts(&self) -> Result<Accounts, Error> {
        match &self.volume {
            Volume::Share(_) => self.accounts_file.for_share(),
            Volume::File(file) => self.accounts_file.for_descriptors(&file.sids()),
        }
    }

    /// Says what a tree may lack, one line each.
    fn unseen(&self, tree: &Tree) -> Vec<String> {
        self.volume.blind_spot().map(str::to_owned).into_iter().chain(tree.unread_lines()).collect()
    }

    /// Returns the SID of each identity of a set. Known names come first, and the server resolves the others.
    async fn identities<'a>(
        &self,
        set: &'a Set,
        accounts: &mut Accounts,
    ) -> Result<BTreeMap<&'a str, Sid>, Error> {
        let mut sids = BTreeMap::new();
        let mut unknown = BTreeMap::<&str, &Location>::new();
        for declaration in &set.declarations {
            let named =
                declaration.permissions.iter().map(|permission| (&permission.identity, &permission.location));
            let owners =
                declaration.owner.iter().chain(&declaration.group).map(|name| (name, &declaration.location));
            for (name, location) in named.chain(owners) {
                match accounts.find(name).map_err(|cause| Error::invalid(location, cause))? {
                    Some(sid) => drop(sids.insert(name.as_str(), sid)),
                    None => drop(unknown.entry(name).or_insert(location)),
                }
            }
        }
        let names: Vec<&str> = unknown.keys().copied().collect();
        for ((name, location), sid) in unknown.into_iter().zip(self.volume.look_up(accounts, &names).await?) {
            let advice = match self.volume {
                Volume::Share(_) => "the server has no such user or group",
                Volume::File(_) => "add it to the file of accounts, or write its SID",
            };
            let unknown = || Error::invalid(location, format!("unknown identity `{name}`: {advice}"));
            sids.insert(name, sid.ok_or_else(unknown)?);
        }
        Ok(sids)
    }

    /// Returns the path of an object. `refuse` makes the error for a text that names none.
    async fn resolve(
        &self,
        scanner: &mut Scanner<'_>,
        text: &str,
        refuse: impl Fn(String) -> Error,
    ) -> Result<ObjectPath, Error> {
        let path = self.volume.path(text).map_err(&refuse)?;
        match scanner.resolve(&path).await? {
            Resolved::Object(path) => Ok(path),
            Resolved::Link(link) => Err(refuse(format!("{link} is a link: use the path that it leads to"))),
            Resolved::Nothing => Err(refuse(format!("{path} does not exist"))),
        }
    }

    /// Returns the declarations by their objects. An object belongs to one set.
    async fn declarations(
        &self,
        set: &Set,
        scanner: &mut Scanner<'_>,
    ) -> Result<BTreeMap<ObjectPath, Joined>, Error> {
        let others = self.journal.paths_of_others(&set.name)?;
        let mut declarations = BTreeMap::<ObjectPath, Joined>::new();
        for declaration in &set.declarations {
            let invalid = |cause| Error::invalid(&declaration.location, cause);
            let path = self.resolve(scanner, &declaration.target, invalid).await?;
            if let Some(other) = others.get(&path) {
                return Err(invalid(format!("{path} is managed by the set `{other}`")));
            }
            if let Some(joined) = declarations.get_mut(&path) {
                joined.add(declaration, &path)?;
            } else {
                declarations.insert(path, Joined::new(declaration));
            }
        }
        Ok(declarations)
    }

    fn writer(&mut self, set: &str, reason: Option<&str>) -> Writer<'_> {
        let run = Run {
            set: set.to_owned(),
            at: chrono::Utc::now().to_rfc3339_opts(chrono::SecondsFormat::Secs, true),
            by: self.user.clone(),
            reason: reason.map(str::to_owned),
            ..Run::default()
        };
        Writer::new(&mut self.volume, &self.journal, run)
    }
}

impl Target for WindowsTarget {
    fn address(&self) -> String {
        self.address.clone()
    }

    async fn plan(&mut self, set: &Set) -> Result<Plan, Error> {
        self.volume.refresh()?;
        let mut accounts = self.accounts()?;
        let identities = self.identities(set, &mut accounts).await?;
        let mut scanner = Scanner::new(&self.volume);
        let declarations = self.declarations(set, &mut scanner).await?;
        let managed = self.journal.managed(&set.name)?;
        let tree = scanner.scan(declarations.keys().chain(managed.paths())).await?;
        if let Some((path, Joined { declaration, .. })) =
            declarations.iter().find(|(path, _)| !tree.nodes.contains_key(path))
        {
            let cause = tree.aliases.get(path).map_or_else(
                || format!("{path} has no descriptor"),
                |first| format!("{path} is a link to the same object as {first}"),
            );
            return Err(Error::invalid(&declaration.location, cause));
        }
        let mut sids = tree.sids();
        sids.extend(identities.values());
        self.volume.add_accounts(&mut accounts, &sids).await?;
        let mut plan = Plan { target: self.address(), set: set.name.clone(), ..Plan::default() };
        plan.warnings.extend(self.unseen(&tree).into_iter().map(|message| Warning {
            kind: WarningKind::Incomplete,
            path: String::new(),
            message,
        }));
        let planner = Planner {
            declarations: &declarations,
            identities: &identities,
            accounts: &accounts,
            managed: &managed,
        };
        let steps = planner.run(tree, &mut plan)?;
        plan.steps = serde_json::to_value(steps).map_err(|error| Error::Failed(error.to_string()))?;
        Ok(plan)
    }

    async fn apply(&mut self, plan: &Plan, reason: Option<&str>) -> Result<Applied, Error> {
        let _lock = self.journal.lock()?;
        self.volume.refresh()?;
        let accounts = self.accounts()?;
        self.writer(&plan.set, reason).apply(plan, accounts).await
    }

    async fn undo(&mut self, id: &str, reason: Option<&str>) -> Result<Applied, Error> {
        let _lock = self.journal.lock()?;
        let id = id.parse().map_err(|_| Error::Failed(format!("`{id}` is not the number of an apply")))?;
        let undone = self.journal.run(id)?;
        self.volume.refresh()?;
        self.writer(&undone.set, reason).undo(&undone).await
    }

    async fn history(&mut self, set: &str) -> Result<Vec<Record>, Error> {
        let runs: Vec<Run> = self.journal.runs()?.collect::<Result<_, _>>()?;
        let record = |run: Run| {
            let action = run.undoes.map_or_else(|| "apply".to_owned(), |id| format!("undo of {id}"));
            let objects = if run.changed_objects == 1 { "object" } else { "objects" };
            let state = if run.is_complete { "" } else { ", interrupted" };
            let summary = format!("{action}: {} {objects}{state}", run.changed_objects);
            Record { id: run.id.to_string(), at: run.at, by: run.by, reason: run.reason, summary }
        };
        Ok(runs.into_iter().filter(|run| run.set == set).map(record).collect())
    }

    async fn causes(&mut self, plan: &Plan) -> Result<Vec<Cause>, Error> {
        causes(&self.journal, &plan.set, &steps_of(plan)?)
    }

    async fn pull(&mut self, path: &str) -> Result<Pulled, Error> {
        self.volume.refresh()?;
        let mut scanner = Scanner::new(&self.volume);
        scanner.enters_protected = true;
        let root = self.resolve(&mut scanner, path, Error::Failed).await?;
        let tree = scanner.scan([&root]).await?;
        let mut accounts = self.accounts()?;
        self.volume.add_accounts(&mut accounts, &tree.sids()).await?;
        let inside = tree.nodes.iter().filter(|(_, node)| !node.is_outside);
        Ok(Pulled {
            declarations: inside.filter_map(|(path, node)| declaration_of(path, node, &accounts)).collect(),
            warnings: self.unseen(&tree),
        })
    }
}
