//! `charter user accept`: replaces a former administrator as the keeper of the accounts that they created.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{args::ConfirmArgs, everyone::name_of, names::user_name, values::counted},
    exit::{Failure, Outcome},
};
use charter_api_types::{AcceptAccountsRequest, AcceptableAccounts, AcceptedAccounts, User};

#[derive(Debug, clap::Args)]
pub(crate) struct Accept {
    /// Username, external id or id of each account [default: all that can be accepted, up to 1,000]
    accounts: Vec<String>,
    /// The former administrator
    #[arg(long, value_name = "USER")]
    from: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

pub(super) async fn accept(app: &App, client: &Client, args: Accept) -> Outcome<()> {
    let from = &args.from;
    let keeper = user_name(client, from).await?;
    let accounts = if args.accounts.is_empty() {
        acceptable_accounts(app, client, &keeper).await?
    } else {
        named_accounts(client, &args.accounts).await?
    };
    if accounts.is_empty() {
        return Err(Failure::error(format!("no account can be accepted from {from}")).hint(
            "offboard them first: `charter user offboard` also lists the accounts that need a handover",
        ));
    }
    // The former administrator chose the addresses and identities, so the caller has to see what they vouch for.
    app.out.warn(&format!("You vouch that these accounts belong to their users, and not to {from}:"));
    for account in &accounts {
        app.out.warn(&format!("  {}", describe(account)));
    }
    app.confirm(
        args.confirm.yes,
        &format!("accept {} from {from}", counted(accounts.len(), "account")),
        from,
    )?;

    let body = AcceptAccountsRequest { accounts: accounts.iter().map(|it| it.id.to_string()).collect() };
    let response = client.post(&route(&["users", &keeper, "accept-accounts"])?, &body).await?;
    let AcceptedAccounts { accepted, still_kept, still_kept_privileged } = response.parse()?;
    let rest = match still_kept {
        0 => "keeps no account any more".to_owned(),
        _ => format!("still keeps {} ({still_kept_privileged} privileged)", counted(still_kept, "account")),
    };
    app.out.value(&response.body, || format!("Accepted {}. {from} {rest}.", counted(accepted, "account")))
}

async fn acceptable_accounts(app: &App, client: &Client, keeper: &str) -> Outcome<Vec<User>> {
    let path = route(&["users", keeper, "acceptable-accounts"])?;
    let AcceptableAccounts { count, items } = client.get(&path, &[]).await?.parse()?;
    if (items.len() as u64) < count {
        app.out.warn(&format!(
            "This covers only {} of {count} accounts. Run it again for the others.",
            items.len()
        ));
    }
    Ok(items)
}

async fn named_accounts(client: &Client, names: &[String]) -> Outcome<Vec<User>> {
    let mut accounts = Vec::new();
    for name in names {
        let path = route(&["users", &user_name(client, name).await?])?;
        accounts.push(client.get(&path, &[]).await?.parse()?);
    }
    Ok(accounts)
}

fn describe(account: &User) -> String {
    let mut parts = vec![name_of(account)];
    parts.extend(account.email.iter().map(|address| address.escape_debug().to_string()));
    parts.extend(
        account.identity.iter().map(|it| format!("{} at {}", it.subject.as_str(), it.issuer.as_str())),
    );
    parts.join(", ")
}
