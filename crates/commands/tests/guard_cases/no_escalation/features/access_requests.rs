//! Access requests in the search. The grant of a yes is judged like any other.

use crate::{
    fixture::{key, user},
    no_escalation::{gain_oracle::AcceptedCommand, turns::Turn},
    random_commands::{ACTORS, CommandGenerator},
};
use charter_commands::{
    Command, DeclineAccessRequest, GrantAccessRequest, LapseAccessRequests, OpenAccessRequest,
    WithdrawAccessRequest,
};
use charter_events::{AccessRequestEvent, AccessRequestId, Content, Scope, UserId};
use charter_policy::Caller;
use charter_testkit::history::parsed;

const WEEK_SECONDS: u32 = 7 * 86_400;

pub(super) const SENT_BY_SYSTEM: &[&str] = &["access_request.lapse"];

pub(super) fn may_cause(_: &AcceptedCommand<'_>, caller: UserId, event: AccessRequestEvent<'_>) -> bool {
    match event {
        AccessRequestEvent::Opened(e) => e.user == caller,
        AccessRequestEvent::Granted(e) => e.by == caller,
        AccessRequestEvent::Declined(e) => e.by == caller,
        AccessRequestEvent::Withdrawn(_) | AccessRequestEvent::Lapsed(_) => true,
    }
}

impl CommandGenerator {
    /// A request is answered by somebody who manages grants on its object, whatever else they hold.
    pub(in crate::no_escalation) fn access_request_turn(&mut self, actor: UserId) -> Turn {
        let policy = &self.world.policy;
        let waiting = policy.unfinished_access_requests().filter_map(|it| Some((it.id(), it.asked.object?)));
        let waiting: Vec<_> = waiting.collect();
        let Some((request, object)) = self.rng.any(&waiting).filter(|_| self.rng.percent(75)) else {
            return Turn::of(Caller::of(actor), self.command_named("access_request.open", actor, &[]));
        };
        if self.rng.percent(2) {
            self.world.wait(WEEK_SECONDS);
            return Turn::of(Caller::System, LapseAccessRequests {}.into());
        }
        let manage = key("core.grant.manage");
        let policy = &self.world.policy;
        let is_manager =
            |id: &UserId| policy.check(*id, &manage, Scope::Object(object), self.world.now).allowed();
        let managers: Vec<UserId> = ACTORS.map(user).into_iter().filter(is_manager).collect();
        let answerer = self.rng.any(&managers).unwrap_or(actor);
        let seconds = *self.rng.pick(&[None, Some(1_800), Some(86_400)]);
        Turn::of(Caller::of(answerer), GrantAccessRequest { request, seconds, reason: String::new() }.into())
    }

    pub(super) fn access_request_command(&mut self, name: &str) -> Option<Command> {
        let mut waiting: Vec<_> = self.world.policy.unfinished_access_requests().map(|it| it.id()).collect();
        waiting.extend(waiting.is_empty().then_some(AccessRequestId::UNKNOWN));
        let request = *self.rng.pick(&waiting);
        let seconds = *self.rng.pick(&[None, Some(1_800), Some(86_400)]);
        let reason = "for the search".to_owned();
        Some(match name {
            "access_request.open" => {
                let object = self.object();
                let object_type =
                    self.world.policy.type_of_object(object).cloned().unwrap_or_else(|| parsed("server"));
                let content = match self.rng.percent(60) {
                    true => Content::Role(self.role()),
                    false => {
                        let wanted = *self.rng.pick(&["core.grant.manage", "srv.server.start"]);
                        Content::Keys(vec![key(wanted)])
                    }
                };
                let name = parsed(&object.to_string());
                OpenAccessRequest { object_type, name, object: Some(object), content, seconds, reason }.into()
            }
            "access_request.grant" => GrantAccessRequest { request, seconds, reason }.into(),
            "access_request.decline" => DeclineAccessRequest { request, reason }.into(),
            "access_request.withdraw" => WithdrawAccessRequest { request }.into(),
            "access_request.lapse" => LapseAccessRequests {}.into(),
            _ => return None,
        })
    }
}
