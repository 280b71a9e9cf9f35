//! `charter user offboard` and `charter user copy-access`: many changes for one user at once.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::ConfirmArgs,
        names::{user_name, without_user_prefix},
        table_layouts::USER,
        values::counted,
    },
    exit::Outcome,
};
use charter_api_types::{Belongings, CopiedAccess, CopyAccessRequest, KeptAccounts, OffboardRequest};
use charter_events::suggested_command;

#[derive(Debug, clap::Args)]
pub(crate) struct Offboard {
    /// Username, external id or id
    user: String,
    /// New owner of their objects
    #[arg(long, value_name = "USER")]
    successor: Option<String>,
    /// Delete the account after 30 days [default: it stays, suspended]
    #[arg(long)]
    delete: bool,
    /// Keep the API tokens that they issued for services, although they may still know the secrets
    #[arg(long)]
    keep_issued_tokens: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

#[derive(Debug, clap::Args)]
pub(crate) struct CopyAccess {
    /// Username, external id or id of the user who gets the access
    user: String,
    /// User whose groups and grants are copied
    #[arg(long, value_name = "USER")]
    from: String,
}

pub(super) async fn offboard(app: &App, client: &Client, args: Offboard) -> Outcome<()> {
    let user = user_name(client, &args.user).await?;
    let has: Belongings = client.get(&route(&["users", &user, "belongings"])?, &[]).await?.parse()?;
    let fate = if args.keep_issued_tokens { "stays, and they may know it" } else { "ends too" };
    for token in has.issued_tokens.iter().flatten() {
        let account = token.user.to_string();
        app.out.warn(&format!("warning: the token `{}` that they issued for {account} {fate}", token.name));
    }
    for node in &has.bootstrap_tokens {
        app.out.warn(&format!("warning: the bootstrap token that they issued for the node {node} ends too"));
    }
    for group in &has.kept_groups {
        app.out.warn(&format!(
            "warning: their account stays in the group {}, because a ceiling binds it",
            group.slug
        ));
    }
    if has.owns_objects && args.successor.is_none() {
        app.out.warn(&format!("{} owns objects: name their new owner with `--successor USER`.", args.user));
    }
    app.confirm(args.confirm.yes, &format!("take all access from {}", args.user), &args.user)?;
    let body = OffboardRequest {
        successor: args.successor.as_deref().map(without_user_prefix).map(str::to_owned),
        delete: args.delete,
        keep_issued_tokens: args.keep_issued_tokens,
    };
    let response = client.post(&route(&["users", &user, "offboard"])?, &body).await?;
    app.report(&format!("{} is offboarded.", args.user), &USER, &response.body)?;
    if !app.is_preview() && has.kept_accounts.is_some_and(|kept| kept.count > 0) {
        let left: Belongings = client.get(&route(&["users", &user, "belongings"])?, &[]).await?.parse()?;
        if let Some(kept) = left.kept_accounts.filter(|kept| kept.count > 0) {
            warn_of_kept_accounts(app, &args.user, &kept);
        }
    }
    Ok(())
}

fn warn_of_kept_accounts(app: &App, leaver: &str, kept: &KeptAccounts) {
    let state = if kept.privileged_count > 0 { "the offboarding is incomplete: " } else { "" };
    let accounts = counted(kept.count, "account");
    app.out.warn(&format!("warning: {state}{leaver} has opened {accounts}, and may still have a way in."));
    if kept.acceptable_count > 0 {
        let acceptable = counted(kept.acceptable_count, "account");
        app.out.warn(&format!(
            "To keep the credentials of the {acceptable} that {leaver} only created or invited, run:"
        ));
        app.out.warn(&format!(
            "  {command}",
            command = suggested_command!("charter user accept --from {}", leaver)
        ));
    }
    let other_count = kept.count.saturating_sub(kept.acceptable_count);
    if other_count == 0 {
        return;
    }
    let others: Vec<_> = kept.items.iter().filter(|account| !account.acceptable).collect();
    let which = if (others.len() as u64) < other_count {
        format!("the first {} of {other_count}", others.len())
    } else if kept.acceptable_count > 0 {
        "the other accounts".to_owned()
    } else {
        "the accounts".to_owned()
    };
    app.out.warn(&format!("To take {which} from them, run:"));
    for account in others {
        let name = account.user.to_string();
        let remark = if account.privileged { "  # privileged" } else { "" };
        app.out.warn(&format!(
            "  {command}{remark}",
            command = suggested_command!("charter user hand-over {}", name)
        ));
    }
}

pub(super) async fn copy_access(app: &App, client: &Client, args: CopyAccess) -> Outcome<()> {
    let path = route(&["users", &user_name(client, &args.user).await?, "copy-access"])?;
    let response =
        client.post(&path, &CopyAccessRequest { from: user_name(client, &args.from).await? }).await?;
    let CopiedAccess { groups, grants } = response.parse()?;
    let text =
        format!("{} joined {} and got {}.", args.user, counted(groups, "group"), counted(grants, "grant"));
    app.out.value(&response.body, || text)
}
