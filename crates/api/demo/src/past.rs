//! The company's last weeks: what its people changed, and what its game panel asked each day.

use crate::Company;
use serde::Deserialize;
use serde_json::{Value, json};

/// How many days ago the company began to use Charter. Findings look back 30 days.
pub const PAST_DAYS: u8 = 42;

/// A `POST` request of a person, or of the game panel.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PastStep {
    /// When they sent it.
    pub days_ago: u8,
    /// The time since midnight in UTC, such as `9h30m`.
    pub at: String,
    /// Their username.
    pub by: String,
    /// The reason for the history. A check has none.
    pub reason: Option<String>,
    /// The path below `/api/v1`. In the path and the body, `{id}` stands for the last id that a response had.
    pub path: String,
    /// The body, if the route has one.
    pub body: Option<Value>,
    /// For an undo, in place of a body: the reason of the step that it undoes.
    pub undoes: Option<String>,
}

/// What a member of a group does each day. The grants of other groups stay unused.
struct Habit {
    group: &'static str,
    permission: &'static str,
    folder: &'static str,
}

const HABITS: [Habit; 8] = [
    Habit { group: "operations", permission: "minecraft.server.restart", folder: "eu-production-lobbies" },
    Habit { group: "operations", permission: "minecraft.console.send", folder: "na-production-survival" },
    Habit {
        group: "moderators-europe",
        permission: "minecraft.player.kick",
        folder: "eu-production-minigames",
    },
    Habit {
        group: "moderators-americas",
        permission: "minecraft.player.ban",
        folder: "na-production-lobbies",
    },
    Habit { group: "developers", permission: "minecraft.server.read", folder: "eu-staging-survival" },
    Habit { group: "support", permission: "minecraft.console.read", folder: "eu-production-survival" },
    Habit { group: "playtesters", permission: "minecraft.server.read", folder: "na-staging-minigames" },
    Habit { group: "contractors", permission: "minecraft.server.stop", folder: "eu-staging-lobbies" },
];
/// In each folder, the objects up to this number are servers.
const SERVER_NUMBER_MAX: u8 = 6;

impl Company {
    /// Returns what the people did, the earliest first.
    ///
    /// # Errors
    /// If the file that is built in is malformed.
    pub fn past() -> Result<Vec<PastStep>, charter_yaml::Error> {
        charter_yaml::read(include_str!("past.yaml"), charter_yaml::no_member)
    }

    /// Returns the bodies of the checks of one day.
    pub fn checks(&self, days_ago: u8) -> Vec<Value> {
        let check = |habit: &Habit| {
            let group = self.groups.iter().find(|group| group.slug == habit.group)?;
            let user = group.members.iter().cycle().nth(days_ago.into())?;
            let object = format!("server:{}-{}", habit.folder, 1 + days_ago % SERVER_NUMBER_MAX);
            Some(json!({"user": user, "permission": habit.permission, "object": object}))
        };
        HABITS.iter().filter_map(check).collect()
    }
}
