//! What a command is, and the macro behind the list of commands in the root of the crate. Must not know any command.

use crate::{
    context::{CommandEvents, Context},
    refusal::Refusal,
};
use charter_policy::Policy;

/// A command that can be decided. The file of each command holds the struct, its refusals and its rules.
pub(crate) trait Decide {
    /// Decides the command against the policy.
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal>;
}

/// Defines the enum of all commands, their names for logs and previews, the dispatch and the exports.
macro_rules! commands {
    ($($name:literal $area:ident::$command:ident;)+) => {
        $(pub use $area::$command;)+

        /// Every change that can be requested.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum Command { $($command($command)),+ }

        impl Command {
            /// The names of all commands.
            pub const NAMES: &'static [&'static str] = &[$($name),+];

            /// The command's name, such as `grant.issue`.
            pub const fn name(&self) -> &'static str {
                match self { $(Self::$command(_) => $name),+ }
            }

            /// Applies the rules of the contained command.
            pub(crate) fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
                match self { $(Self::$command(command) => $crate::command::Decide::decide(command, policy, ctx)),+ }
            }
        }

        $(impl From<$command> for Command {
            fn from(command: $command) -> Self {
                Self::$command(command)
            }
        })+
    };
}
pub(crate) use commands;
