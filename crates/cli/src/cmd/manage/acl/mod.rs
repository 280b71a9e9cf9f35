//! `charter acl`: keeps access in files. The verbs are the same for every target; [`run`] chooses the target.

mod charter;
mod files;
mod node;
mod report;
mod windows;

use crate::{
    app::App,
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_acl::{Error, Notation, Plan, Pulled, Set, Target, some_of};
use std::path::PathBuf;

/// A verb, and the target that it is for.
#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter acl pull folder:guild > guild.pp",
    "charter acl plan guild.pp --out plan.json",
    "charter acl apply plan.json --reason 'Put the guild under review'",
    "charter acl drift guild.pp",
]))]
pub(crate) struct Args {
    /// What to do.
    #[command(subcommand)]
    verb: Verb,
    /// Where the access control lists are: `charter` (the default) for your server's objects, `smb://USER@HOST/SHARE`,
    /// `sddl:FILE`, or `acl-target:NODE.NAME`
    #[arg(long, global = true, value_name = "ADDRESS")]
    target: Option<String>,
    /// A file that says which of Charter's permissions and roles the rights stand for
    #[arg(long, global = true, value_name = "FILE")]
    mapping: Option<PathBuf>,
    #[command(flatten)]
    windows: windows::Args,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// Show what the files would change, and who would gain and lose access
    Plan {
        #[command(flatten)]
        files: FileArgs,
        /// Save the plan in this file, for `apply`
        #[arg(long, value_name = "PLAN")]
        out: Option<PathBuf>,
    },
    /// Make exactly the changes of a saved plan
    Apply {
        /// The file that `plan --out` wrote
        #[arg(value_name = "PLAN")]
        plan: PathBuf,
        /// Apply it even if you could no longer change permissions afterwards
        #[arg(long)]
        allow_lockout: bool,
    },
    /// Show what differs from the files, and who changed it, when and why
    Drift(FileArgs),
    /// Print the permissions of a path and of everything below it, as a file
    Pull {
        /// The path, such as `folder:eu`
        path: String,
        /// Print YAML
        #[arg(long)]
        yaml: bool,
    },
    /// Rewrite files in the canonical form
    Fmt {
        /// Files, or folders with `.pp`, `.acl`, `.yaml` and `.yml` files
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        /// Only list the files that would change (exit code 6 if there are any)
        #[arg(long)]
        check: bool,
    },
    /// List each time that a set was applied, newest first
    History(SetArgs),
    /// Reverse an apply
    Undo {
        /// Its id, as `apply` and `history` show it
        id: String,
    },
}

#[derive(Debug, clap::Args)]
struct SetArgs {
    /// Name of the set, which is the files that are applied together. Entries that the set no longer declares are
    /// removed
    #[arg(long, default_value = "default", value_name = "NAME", value_parser = Set::parse_name)]
    set: String,
}

#[derive(Debug, clap::Args)]
struct FileArgs {
    /// All files of the set, or folders with `.pp`, `.acl`, `.yaml`, `.yml` and `.json` files
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    set: SetArgs,
    /// Exit with 6 if there are changes, or if not everything could be compared
    #[arg(long)]
    detailed_exitcode: bool,
}

impl FileArgs {
    fn exit(&self, plan: &Plan) -> Exit {
        if self.detailed_exitcode && !plan.confirms_the_files() { Exit::Changes } else { Exit::Done }
    }
}

/// What a target is to do. Files are read before any target is contacted.
enum Task<'a> {
    Plan(Set, &'a FileArgs, Option<&'a PathBuf>),
    Apply { plan: Box<Plan>, allow_lockout: bool },
    Drift(Set, &'a FileArgs),
    Pull(&'a str, Notation),
    History(&'a str),
    Undo(&'a str),
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let read = |from: &FileArgs| files::read_set(app, &from.set.set, &from.files, args.mapping.as_deref());
    let task = match &args.verb {
        Verb::Fmt { files, check } => return files::format(app, files, args.mapping.as_deref(), *check),
        Verb::Plan { files, out } => Task::Plan(read(files)?, files, out.as_ref()),
        Verb::Apply { plan, allow_lockout } => {
            Task::Apply { plan: Box::new(files::read_plan(plan)?), allow_lockout: *allow_lockout }
        }
        Verb::Drift(files) => Task::Drift(read(files)?, files),
        Verb::Pull { path, yaml } => Task::Pull(path, if *yaml { Notation::Yaml } else { Notation::Puppet }),
        Verb::History(set) => Task::History(&set.set),
        Verb::Undo { id } => Task::Undo(id),
    };
    let address = match (&args.target, &task) {
        (Some(address), _) => address.clone(),
        (None, Task::Apply { plan, .. }) => plan.target.clone(),
        (None, _) => charter::ADDRESS.to_owned(),
    };
    if args.mapping.is_some() && !charter::is_address(&address) {
        return Err(Failure::usage("`--mapping` is only for Charter's own objects"));
    }
    if args.windows.are_given() && !windows::is_address(&address) {
        return Err(Failure::usage("`--accounts` and `--state` are only for `smb://` and `sddl:` targets"));
    }
    // Targets are chosen here, and nowhere else.
    if let Some(id) = node::id_in(&address) {
        return perform(app, node::NodeTarget { client: app.client()?, id }, task).await;
    }
    if windows::is_address(&address) {
        let target = windows::open(app, &address, &args.windows).await?;
        return perform(app, target, task).await;
    }
    if charter::is_address(&address) {
        let target = charter::open(app.client()?, args.mapping.as_deref(), matches!(task, Task::Drift(..)))?;
        return perform(app, target, task).await;
    }
    Err(Failure::usage(format!("`{address}` is not a target")).hint("`charter acl --help` lists the targets"))
}

async fn perform(app: &App, mut target: impl Target, task: Task<'_>) -> Outcome {
    let reason = app.reason();
    match task {
        Task::Plan(set, args, out) => {
            let plan = target.plan(&set).await.map_err(to_failure)?;
            out.map(|path| files::write_plan(path, &plan)).transpose()?;
            report::plan(app, &plan, out.map(PathBuf::as_path))?;
            return Ok(args.exit(&plan));
        }
        Task::Drift(set, args) => {
            let plan = target.plan(&set).await.map_err(to_failure)?;
            report::drift(app, &plan, &target.causes(&plan).await.map_err(to_failure)?)?;
            return Ok(args.exit(&plan));
        }
        Task::Apply { plan, allow_lockout } => {
            let applied = match charter_acl::apply(&mut target, &plan, reason.as_deref(), allow_lockout) {
                Ok(Some(applying)) => Some(applying.await.map_err(to_failure)?),
                Ok(None) => None,
                Err(error) => return Err(to_failure(error)),
            };
            report::applied(app, "Applied", applied.as_ref(), &plan.target)?;
        }
        Task::Pull(path, notation) => {
            let Pulled { declarations, warnings } = target.pull(path).await.map_err(to_failure)?;
            warnings.iter().for_each(|warning| app.out.warn(&format!("warning: {warning}")));
            if declarations.is_empty() && warnings.is_empty() {
                app.out.note(&format!("`{path}` and what lies below it have no explicit permissions."));
            }
            app.out.text(&charter_acl::write(notation, &declarations))?;
        }
        Task::History(set) => report::history(app, &target.history(set).await.map_err(to_failure)?)?,
        Task::Undo(id) => {
            let applied = target.undo(id, reason.as_deref()).await.map_err(to_failure)?;
            report::applied(app, "Undone", Some(&applied), &target.address())?;
        }
    }
    Ok(Exit::Done)
}

fn to_failure(error: Error) -> Failure {
    let failure = |exit| Failure::new(exit, error.to_string());
    match &error {
        Error::Invalid { .. } => failure(Exit::Usage),
        Error::Moved(_) => {
            failure(Exit::Conflict).hint("nothing was changed; `charter acl plan` makes a new plan")
        }
        Error::Lockout(_) => failure(Exit::Conflict).hint("nothing was changed; `--allow-lockout` insists"),
        Error::Refused(_) => failure(Exit::Conflict),
        Error::Denied(_) => failure(Exit::Denied),
        Error::NotAuthenticated(_) => failure(Exit::NotAuthenticated),
        Error::Failed(_) => failure(Exit::Error),
        Error::Partial { applied, remaining, .. } => failure(Exit::Error)
            .hint(format!("applied: {}", some_of(&applied.paths)))
            .hint(format!("not applied: {}", some_of(remaining)))
            .hint(format!("apply the plan again to continue, or undo `{}`", applied.id)),
    }
}
