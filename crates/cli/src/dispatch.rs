//! Runs the verb of a parsed command line.

use crate::{
    app::App,
    cli::{Cli, Verb},
    cmd::{account, ask, history, host, manage, offline, set_up, shared},
    exit::{Failure, Outcome},
    help,
    suggestions::with_suggestion,
    verb_groups::{Account, Application, Audit, Object, Request, System, User},
};
use clap::CommandFactory;

impl Verb {
    /// Whether all changes of this verb are requests to the server, or it has a preview of its own.
    fn can_be_previewed(&self) -> bool {
        match self {
            Self::Account(verb) => {
                matches!(verb, Account::Token(_) | Account::Session(_) | Account::Password(_))
            }
            Self::System(verb) => matches!(verb, System::Agent(_) | System::Keys(_) | System::Restore(_)),
            Self::Audit(args) => matches!(args.verb, Some(Audit::Findings(_))),
            Self::Application(verb) => !matches!(verb, Application::Permission(_) | Application::Test(_)),
            _ => matches!(
                self,
                Self::User(_)
                    | Self::Role(_)
                    | Self::Group(_)
                    | Self::Grant(_)
                    | Self::Object(_)
                    | Self::Request(_)
                    | Self::Review(_)
                    | Self::Escalate(_)
                    | Self::Ceiling(_)
                    | Self::Deploy(_)
                    | Self::Undo(_)
                    | Self::Import(_)
            ),
        }
    }
}

/// Runs the verb. With `--preview`, its first change ends it, and the preview is printed.
pub(crate) async fn run(cli: Cli) -> Outcome {
    let app = App::new(cli.globals);
    if app.is_preview() && !cli.verb.can_be_previewed() {
        return Err(Failure::usage("`--preview` can't show what this command does")
            .hint("it shows changes at the server, such as those of `charter grant allow`"));
    }
    match dispatch(&app, cli.verb).await {
        Err(Failure { previewed: Some(preview), .. }) => shared::previews::show_preview(&app, &preview),
        Err(failure) => Err(with_suggestion(&app, failure, || help::presented(help::command())).await),
        result => result,
    }
}

async fn dispatch(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Serve(args) => host::serve::run(app, *args).await,
        Verb::Init(args) => set_up::init::run(app, args).await,
        Verb::Setup(args) => set_up::setup::run(app, args).await,
        Verb::Login(args) => account::login::login(app, args).await,
        Verb::Account(verb) => run_account(app, verb).await,
        Verb::System(verb) => run_system(app, verb).await,
        Verb::Check(args) => ask::decisions::check(app, args).await,
        Verb::Why(args) => ask::why::run(app, args).await,
        Verb::Who(args) => ask::decisions::who(app, args).await,
        Verb::What(args) => ask::decisions::what(app, args).await,
        Verb::Where(args) => ask::decisions::where_(app, args).await,
        Verb::Filter(args) => ask::filter::run(app, args).await,
        Verb::User(verb) => run_user(app, verb).await,
        Verb::Role(verb) => manage::role::run(app, verb).await,
        Verb::Group(verb) => manage::group::run(app, verb).await,
        Verb::Grant(verb) => manage::grant::run(app, verb).await,
        Verb::Acl(args) => manage::acl::run(app, args).await,
        Verb::Object(verb) => run_object(app, verb).await,
        Verb::Application(verb) => run_application(app, verb).await,
        Verb::Request(verb) => run_request(app, verb).await,
        Verb::Review(verb) => manage::review::run(app, verb).await,
        Verb::Escalate(args) => manage::escalate::run(app, args).await,
        Verb::Ceiling(verb) => manage::ceiling::run(app, verb).await,
        Verb::Deploy(args) => manage::deploy::run(app, args).await,
        Verb::Import(verb) => manage::import::run(app, verb).await,
        Verb::Export(verb) => manage::import::export::run(app, verb).await,
        Verb::Undo(args) => history::undo::run(app, args).await,
        Verb::Audit(args) => match args.verb {
            Some(verb) => run_audit(app, verb).await,
            None => history::audit::run(app, args.filters).await,
        },
        Verb::Follow(args) => history::follow::run(app, args).await,
        Verb::Feed(args) => history::feed::run(app, args).await,
        Verb::Demo(args) => set_up::demo::run(app, args).await,
        Verb::Bench(verb) => offline::bench::run(app, verb).await,
        Verb::Completions(args) => set_up::completions::run(app, args, help::presented(Cli::command())),
        Verb::ManPages(args) => set_up::man_pages::run(&args, help::presented(help::command())),
        Verb::Version => set_up::version::run(app),
    }
}

async fn run_account(app: &App, verb: Account) -> Outcome {
    match verb {
        Account::Logout => account::login::logout(app).await,
        Account::Whoami => account::login::whoami(app).await,
        Account::Password(args) => account::login::password(app, args).await,
        Account::ForgotPassword(args) => account::password_reset::forgot(app, args).await,
        Account::ResetPassword(args) => account::password_reset::reset(app, args).await,
        Account::Factor(verb) => account::factor::run(app, verb).await,
        Account::StepUp(args) => account::login::step_up(app, args).await,
        Account::Token(verb) => account::token::run(app, verb).await,
        Account::Session(verb) => account::session::run(app, verb).await,
        Account::Context(verb) => account::context::run(app, verb),
    }
}

async fn run_system(app: &App, verb: System) -> Outcome {
    match verb {
        System::Config(verb) => host::config::run(app, verb),
        System::Servers => host::servers::run(app).await,
        System::Clock(args) => host::clock::run(app, args).await,
        System::Projections(verb) => host::projections::run(app, verb).await,
        System::Keys(verb) => host::keys::run(app, verb).await,
        System::Backup(args) => host::backup::run(app, args).await,
        System::Restore(args) => offline::restore::run(app, *args).await,
        System::AcceptLoss(args) => offline::accept_loss::run(app, args).await,
        System::Migrate(args) => offline::migrate::run(app, args).await,
        System::RecoverAdmin(args) => offline::recover::run(app, args).await,
        System::Doctor(args) => offline::doctor::run(app, args).await,
        System::Verify(args) => offline::verify::run(app, args).await,
        System::Replay(verb) => offline::replay::run(app, verb).await,
        System::Agent(verb) => manage::agent::run(app, verb).await,
    }
}

async fn run_audit(app: &App, verb: Audit) -> Outcome {
    match verb {
        Audit::SignIn(verb) => history::sign_ins::run(app, verb).await,
        Audit::Decisions(args) => history::decisions::run(app, *args).await,
        Audit::Findings(args) => history::findings::run(app, args).await,
        Audit::Diff(args) => history::diff::run(app, args).await,
        Audit::Events(verb) => history::events::run(app, verb).await,
        Audit::Log(verb) => crate::cmd::log::run(app, verb).await,
    }
}

async fn run_application(app: &App, verb: Application) -> Outcome {
    match verb {
        Application::Own(verb) => manage::integration::run(app, verb).await,
        Application::Catalog(verb) => manage::catalog::run(app, verb).await,
        Application::Permission(verb) => manage::permission::run(app, verb).await,
        Application::Module(verb) => manage::module::run(app, verb).await,
        Application::Test(args) => offline::test::run(app, args),
    }
}

async fn run_user(app: &App, verb: User) -> Outcome {
    match verb {
        User::Own(verb) => manage::user::run(app, verb).await,
        User::Invitation(verb) => manage::invitation::run(app, verb).await,
    }
}

async fn run_object(app: &App, verb: Object) -> Outcome {
    match verb {
        Object::Own(verb) => manage::object::run(app, verb).await,
        Object::Folder(verb) => manage::folder::run(app, verb).await,
    }
}

async fn run_request(app: &App, verb: Request) -> Outcome {
    match verb {
        Request::Own(verb) => manage::request::run(app, verb).await,
        Request::Eligibility(verb) => manage::eligibility::run(app, verb).await,
    }
}
