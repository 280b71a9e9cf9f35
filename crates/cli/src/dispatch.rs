//! Runs the verb of a parsed command line.

use crate::{
    app::App,
    cli::{Cli, Verb},
    cmd::{account, ask, history, host, manage, offline, set_up, shared},
    exit::{Failure, Outcome},
    help,
    suggestions::with_suggestion,
};
use clap::CommandFactory;

impl Verb {
    /// Whether all changes of this verb are requests to the server, or it has a preview of its own.
    const fn can_be_previewed(&self) -> bool {
        matches!(
            self,
            Self::User(_)
                | Self::Role(_)
                | Self::Group(_)
                | Self::Grant(_)
                | Self::Object(_)
                | Self::Folder(_)
                | Self::Catalog(_)
                | Self::Integration(_)
                | Self::Module(_)
                | Self::Request(_)
                | Self::Review(_)
                | Self::Escalate(_)
                | Self::Ceiling(_)
                | Self::Eligibility(_)
                | Self::Agent(_)
                | Self::Deploy(_)
                | Self::Keys(_)
                | Self::Token(_)
                | Self::Session(_)
                | Self::Undo(_)
                | Self::Findings(_)
                | Self::Password(_)
                | Self::Import(_)
                | Self::Invitation(_)
                | Self::Restore(_)
        )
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

#[expect(clippy::too_many_lines, reason = "a table with one line for each verb")]
async fn dispatch(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Serve(args) => host::serve::run(app, *args).await,
        Verb::Config(verb) => host::config::run(app, verb),
        Verb::Init(args) => set_up::init::run(app, args).await,
        Verb::Setup(args) => set_up::setup::run(app, args).await,
        Verb::Migrate(args) => offline::migrate::run(app, args).await,
        Verb::Clock(args) => host::clock::run(app, args).await,
        Verb::Keys(verb) => host::keys::run(app, verb).await,
        Verb::Servers => host::servers::run(app).await,
        Verb::Projections(verb) => host::projections::run(app, verb).await,
        Verb::Replay(verb) => offline::replay::run(app, verb).await,
        Verb::RecoverAdmin(args) => offline::recover::run(app, args).await,
        Verb::Login(args) => account::login::login(app, args).await,
        Verb::Logout => account::login::logout(app).await,
        Verb::Whoami => account::login::whoami(app).await,
        Verb::Password(args) => account::login::password(app, args).await,
        Verb::ForgotPassword(args) => account::password_reset::forgot(app, args).await,
        Verb::ResetPassword(args) => account::password_reset::reset(app, args).await,
        Verb::Factor(verb) => account::factor::run(app, verb).await,
        Verb::StepUp(args) => account::login::step_up(app, args).await,
        Verb::Invitation(verb) => manage::invitation::run(app, verb).await,
        Verb::Context(verb) => account::context::run(app, verb),
        Verb::Check(args) => ask::decisions::check(app, args).await,
        Verb::Why(args) => ask::why::run(app, args).await,
        Verb::Who(args) => ask::decisions::who(app, args).await,
        Verb::What(args) => ask::decisions::what(app, args).await,
        Verb::Where(args) => ask::decisions::where_(app, args).await,
        Verb::Filter(args) => ask::filter::run(app, args).await,
        Verb::User(verb) => manage::user::run(app, verb).await,
        Verb::Role(verb) => manage::role::run(app, verb).await,
        Verb::Group(verb) => manage::group::run(app, verb).await,
        Verb::Grant(verb) => manage::grant::run(app, verb).await,
        Verb::Acl(args) => manage::acl::run(app, args).await,
        Verb::Object(verb) => manage::object::run(app, verb).await,
        Verb::Folder(verb) => manage::folder::run(app, verb).await,
        Verb::Permission(verb) => manage::permission::run(app, verb).await,
        Verb::Catalog(verb) => manage::catalog::run(app, verb).await,
        Verb::Integration(verb) => manage::integration::run(app, verb).await,
        Verb::Module(verb) => manage::module::run(app, verb).await,
        Verb::Request(verb) => manage::request::run(app, verb).await,
        Verb::Review(verb) => manage::review::run(app, verb).await,
        Verb::Escalate(args) => manage::escalate::run(app, args).await,
        Verb::Ceiling(verb) => manage::ceiling::run(app, verb).await,
        Verb::Eligibility(verb) => manage::eligibility::run(app, verb).await,
        Verb::Agent(verb) => manage::agent::run(app, verb).await,
        Verb::Deploy(args) => manage::deploy::run(app, args).await,
        Verb::Token(verb) => account::token::run(app, verb).await,
        Verb::Session(verb) => account::session::run(app, verb).await,
        Verb::Import(verb) => manage::import::run(app, verb).await,
        Verb::Export(verb) => manage::import::export::run(app, verb).await,
        Verb::Diff(args) => history::diff::run(app, args).await,
        Verb::Undo(args) => history::undo::run(app, args).await,
        Verb::Audit(args) => history::audit::run(app, args).await,
        Verb::SignIn(verb) => history::sign_ins::run(app, verb).await,
        Verb::Decisions(args) => history::decisions::run(app, *args).await,
        Verb::Findings(args) => history::findings::run(app, args).await,
        Verb::Events(verb) => history::events::run(app, verb).await,
        Verb::Log(verb) => crate::cmd::log::run(app, verb).await,
        Verb::Follow(args) => history::follow::run(app, args).await,
        Verb::Feed(args) => history::feed::run(app, args).await,
        Verb::Backup(args) => host::backup::run(app, args).await,
        Verb::Restore(args) => offline::restore::run(app, *args).await,
        Verb::AcceptLoss(args) => offline::accept_loss::run(app, args).await,
        Verb::Test(args) => offline::test::run(app, args),
        Verb::Demo(args) => set_up::demo::run(app, args).await,
        Verb::Bench(verb) => offline::bench::run(app, verb).await,
        Verb::Doctor(args) => offline::doctor::run(app, args).await,
        Verb::Verify(args) => offline::verify::run(app, args).await,
        Verb::Completions(args) => set_up::completions::run(app, args, help::presented(Cli::command())),
        Verb::ManPages(args) => set_up::man_pages::run(&args, help::presented(help::command())),
        Verb::Version => set_up::version::run(app),
    }
}
