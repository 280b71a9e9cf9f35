//! Reads the password or the code of a proof.

use crate::{
    exit::{Exit, Failure, Outcome},
    output::Out,
    prompts::{hidden_line, is_at_terminal, line_from_stdin, variable},
};
use charter_api_types::{Proof, ProofOptions, Secret};

/// The variable that holds a one-time code or a recovery code.
pub(crate) const CODE_VARIABLE: &str = "CHARTER_ONE_TIME_CODE";

const ONLY_PASSKEYS: &str = "your second factor is a passkey, which the command line can't use";
const USE_THE_BROWSER: &str = "add `--browser` to use the passkey in your browser";

/// Where an answer comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AnswerSource {
    /// The next line of stdin, or else its variable.
    Stdin,
    /// Its variable, or else a prompt.
    VariableOrTerminal,
    /// A prompt. In the middle of a command, `CHARTER_PASSWORD` may hold the password of another user.
    Terminal,
}

pub(super) struct Answer {
    pub(super) proof: Proof,
    /// Whether a user typed it, who can be asked again.
    pub(super) is_typed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Question {
    Password,
    Code,
    RecoveryCode,
}

impl Question {
    fn of(options: &ProofOptions) -> Outcome<Self> {
        match options {
            ProofOptions { code: true, .. } => Ok(Self::Code),
            ProofOptions { recovery_code: true, .. } => Ok(Self::RecoveryCode),
            ProofOptions { password: true, .. } => Ok(Self::Password),
            ProofOptions { passkey: Some(_), .. } => {
                Err(Failure::new(Exit::NotAuthenticated, ONLY_PASSKEYS).hint(USE_THE_BROWSER))
            }
            _ => Err(Failure::new(Exit::NotAuthenticated, "your account has no way to give a proof").hint(
                "ask an administrator; an administrator who is locked out runs `charter system \
                 recover-admin` on the server's host",
            )),
        }
    }

    const fn variable(self) -> &'static str {
        match self {
            Self::Password => "CHARTER_PASSWORD",
            Self::Code | Self::RecoveryCode => CODE_VARIABLE,
        }
    }

    fn ask(self, out: Out) -> Outcome<String> {
        match self {
            Self::Password => hidden_line("Password: "),
            Self::Code => hidden_line("Code from your app, or a recovery code: "),
            Self::RecoveryCode => {
                out.warn(&format!("The command line can't use a passkey. Next time, {USE_THE_BROWSER}."));
                hidden_line("Recovery code: ")
            }
        }
    }

    fn unanswered(self) -> Failure {
        let pass_it = |what| {
            format!("set `{}` to {what}, or pass it as a line of stdin (see `--help`)", self.variable())
        };
        match self {
            Self::Password => Failure::usage("a password is needed").hint(pass_it("it")),
            Self::Code => {
                Failure::new(Exit::NotAuthenticated, "your account has a second factor: a code is needed")
                    .hint(pass_it("a code from your app or a recovery code"))
            }
            Self::RecoveryCode => Failure::new(Exit::NotAuthenticated, ONLY_PASSKEYS)
                .hint(USE_THE_BROWSER)
                .hint(pass_it("a recovery code")),
        }
    }

    fn proof(self, answer: String) -> Proof {
        match self {
            Self::Password => Proof { password: Some(Secret::new(answer)), ..Proof::default() },
            Self::Code | Self::RecoveryCode => {
                Proof { code: Some(Secret::new(answer.trim())), ..Proof::default() }
            }
        }
    }
}

impl AnswerSource {
    /// Selects stdin if a flag says so.
    pub(crate) const fn of_flag(is_stdin: bool) -> Self {
        if is_stdin { Self::Stdin } else { Self::VariableOrTerminal }
    }

    pub(super) fn read(self, options: &ProofOptions, out: Out) -> Outcome<Answer> {
        let question = Question::of(options)?;
        let given = match self {
            Self::Stdin => non_empty(line_from_stdin()?).or_else(|| variable(question.variable())),
            Self::VariableOrTerminal => variable(question.variable()),
            Self::Terminal => None,
        };
        match given {
            Some(text) => Ok(Answer { proof: question.proof(text), is_typed: false }),
            None if is_at_terminal() => {
                let typed = non_empty(question.ask(out)?).ok_or_else(|| Failure::error("cancelled"))?;
                Ok(Answer { proof: question.proof(typed), is_typed: true })
            }
            None => Err(question.unanswered()),
        }
    }
}

fn non_empty(text: String) -> Option<String> {
    Some(text).filter(|text| !text.is_empty())
}
