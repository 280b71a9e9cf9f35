//! Reads a pasted list of people with the reader of `charter import`, and says who of them can be invited.

use charter_api_types::{self as dto, ListedPersonFault as Fault};
use charter_control::is_email_address;
use charter_events::{CorePermission, Scope, Slug, Timestamp, UserKind};
use charter_http_core::{
    body::Body,
    codes, describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_people_lists::{Column, Entry, InvalidList, Line, LineFault, Person, read_pasted};
use std::collections::HashSet;

const PEOPLE_MAX: usize = 500;

/// Reads a pasted list of people.
///
/// This changes nothing, and does not look at existing users. Invite each person without a `fault` by
/// `POST /api/v1/invitations`.
#[describe(operation_id = "draft_invitations", tag = "users",
    request_body = dto::PastedList,
    responses((status = 200, description = "The people of the list", body = dto::InvitationDraft)))]
pub(crate) async fn read(
    request: AuthenticatedRequest,
    body: Body<dto::PastedList>,
) -> ApiResult<dto::InvitationDraft> {
    request.require(CorePermission::UserCreate, Scope::Global)?;
    let now = request.now;
    // A long text would hold up the checks that share this thread.
    let drafted = tokio::task::spawn_blocking(move || draft(&body.value.text, now))
        .await
        .map_err(|_| Problem::internal())?;
    let draft = drafted
        .map_err(|invalid| Problem::invalid_member(codes::INVALID_VALUE, "text", invalid.to_string()))?;
    Ok(ApiResponse::ok(request.policy.version(), draft))
}

fn draft(text: &str, now: Timestamp) -> Result<dto::InvitationDraft, InvalidList> {
    let list = read_pasted(text, PEOPLE_MAX, now)?;
    let is_read = |column: &Column| column.field.is_some_and(|field| !field.is_about_groups());
    let (read, skipped) = list.columns.into_iter().partition(is_read);
    let headings = |columns: Vec<Column>| columns.into_iter().map(|column| column.heading).collect();
    let has_address =
        |line: &Line<Entry>| matches!(line.read, Ok(Entry::Person(Person { email: Some(_), .. })));
    let mut invited = Invited { needs_address: list.entries.iter().any(has_address), ..Invited::default() };
    Ok(dto::InvitationDraft {
        read_columns: headings(read),
        skipped_columns: headings(skipped),
        title_lines: list.title_lines,
        people: list.entries.into_iter().map(|line| invited.describe(line)).collect(),
    })
}

/// The people of the earlier lines who can be invited.
#[derive(Default)]
struct Invited {
    /// Among people with addresses, a line without one is rather a remark than a person.
    needs_address: bool,
    addresses: HashSet<String>,
    usernames: HashSet<Slug>,
}

impl Invited {
    fn describe(&mut self, line: Line<Entry>) -> dto::ListedPerson {
        let refused =
            |fault| dto::ListedPerson { line: line.number, fault: Some(fault), ..Default::default() };
        match line.read {
            Err(LineFault::UnknownStatus(_) | LineFault::UnclearTime { .. }) => refused(Fault::UnknownStatus),
            Err(LineFault::NoSlug(_)) => refused(Fault::NoUsername),
            Err(LineFault::UnknownKind(_)) => refused(Fault::NotAPerson),
            Err(_) => refused(Fault::UnclearColumns),
            Ok(Entry::Group(name) | Entry::Other(name)) => {
                dto::ListedPerson { display_name: Some(name), ..refused(Fault::NotAPerson) }
            }
            Ok(Entry::Person(person)) => {
                let username = self.add(&person);
                dto::ListedPerson {
                    line: line.number,
                    username: username.as_ref().ok().map(Slug::to_string),
                    display_name: person.display_name,
                    email: person.email,
                    login_name: person.login_name,
                    external_id: person.external_id,
                    fault: username.err(),
                }
            }
        }
    }

    /// Returns the username that the person gets.
    fn add(&mut self, person: &Person) -> Result<Slug, Fault> {
        let usernames = person.usernames();
        match &person.email {
            _ if person.status.has_ended() => Err(Fault::Disabled),
            _ if person.kind == Some(UserKind::Service) => Err(Fault::NotAPerson),
            None if self.needs_address => Err(Fault::NoAddress),
            Some(address) if !is_email_address(address) => Err(Fault::InvalidAddress),
            Some(address) if !self.addresses.insert(address.to_lowercase()) => Err(Fault::Repeated),
            _ if usernames.is_empty() => Err(Fault::NoUsername),
            _ => {
                usernames.into_iter().find(|name| self.usernames.insert(name.clone())).ok_or(Fault::Repeated)
            }
        }
    }
}
