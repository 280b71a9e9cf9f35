//! `charter request eligibility`: who may escalate to which role.

use super::grant::subject_name;
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{ConfirmArgs, LimitArgs},
        eligibility_layouts::{ELIGIBILITY, rules_text},
        lists::list,
        object_names::resolve_optional,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{Eligibility, EligibilityCreate, EscalationRules};
use charter_server::input::parse_seconds;
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List eligibilities
    Ls(LimitArgs),
    /// Let a user or a group escalate to a role; if they are already eligible, replace the rules
    #[command(after_help = example(&["charter request eligibility give alice --role viewer --approvers leads"]))]
    Give(GiveArgs),
    /// Withdraw an eligibility, and end its escalations
    Withdraw {
        /// The eligibility
        id: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct GiveArgs {
    /// A user, or `group:NAME`
    subject: String,
    /// The role
    #[arg(long)]
    role: String,
    /// The object; by default the whole platform
    #[arg(long, value_name = "OBJECT")]
    on: Option<String>,
    /// The longest time of one escalation; by default 1h
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    max: Option<u32>,
    /// A regular expression that has to be found in the reason
    #[arg(long, value_name = "REGEX")]
    reason_pattern: Option<String>,
    /// A request has to name a ticket
    #[arg(long)]
    require_ticket: bool,
    /// The requester and the approvers need a fresh proof of who they are, which a token can't give
    #[arg(long)]
    requires_proof: bool,
    /// The group whose members approve, deny, end and review
    #[arg(long, value_name = "GROUP")]
    approvers: Option<String>,
    /// How many approvals a request needs; by default 1 if there are approvers
    #[arg(long, value_name = "COUNT")]
    approvals: Option<u32>,
    /// How many denials end a request; by default 1
    #[arg(long, value_name = "COUNT")]
    denials: Option<u32>,
    /// How long a request waits for its approvals; by default 1h
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    approve_within: Option<u32>,
    /// How long the requester has to activate an approved request; by default the last approval activates it
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    activate_within: Option<u32>,
    /// How long a user has to wait after an escalation
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds, allow_hyphen_values = true)]
    cooldown: Option<u32>,
    /// How often an escalation can be extended
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    extensions: u32,
    /// For emergencies: no approval, a longer reason, an alarm, and a review afterwards
    #[arg(long)]
    break_glass: bool,
    /// They take the role at once, without an approval and without an alarm
    #[arg(long, conflicts_with_all = ["break_glass", "approvals"])]
    self_service: bool,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = &app.client()?;
    match verb {
        Verb::Ls(limit) => list(app, client, "/eligibilities", &[], limit, &ELIGIBILITY).await?,
        Verb::Give(args) => give(app, client, args).await?,
        Verb::Withdraw { id, confirm } => {
            app.confirm(confirm.yes, &format!("withdraw eligibility {id} and end its escalations"), &id)?;
            client.send(Method::DELETE, &route(&["eligibilities", &id])?).await?;
            app.out.note(&format!("Eligibility {id} withdrawn."));
        }
    }
    Ok(Exit::Done)
}

async fn give(app: &App, client: &Client, args: GiveArgs) -> Outcome<()> {
    if args.approvers.is_none() && args.approvals.is_none() && !args.break_glass && !args.self_service {
        return Err(Failure::usage("say who approves a request for this role").hint(
            "add `--approvers GROUP`, or `--break-glass` for an alarm, or `--self-service` for neither",
        ));
    }
    let body = EligibilityCreate {
        subject: subject_name(client, &args.subject).await?,
        role: args.role,
        scope: resolve_optional(client, args.on).await?.unwrap_or_else(|| "global".to_owned()),
        rules: EscalationRules {
            max_seconds: args.max,
            reason_pattern: args.reason_pattern,
            ticket_required: args.require_ticket,
            approvers: args.approvers,
            approvals: if args.self_service { Some(0) } else { args.approvals },
            denials: args.denials,
            pending_seconds: args.approve_within,
            activation_seconds: args.activate_within.unwrap_or(0),
            cooldown_seconds: args.cooldown.unwrap_or(0),
            extensions: args.extensions,
            break_glass: args.break_glass,
            requires_proof: args.requires_proof,
        },
    };
    let response = client.post("/eligibilities", &body).await?;
    let Eligibility { role, scope, rules, .. } = response.parse()?;
    app.report(
        &format!("{} may escalate to {role} on {scope}: {}.", args.subject, rules_text(&rules)),
        &ELIGIBILITY,
        &response.body,
    )
}
