//! Answers the questions of logins: one at a time, and each once for a run.
//!
//! A login that asks the user makes the questions of other logins wait until it has ended. They get its answers only
//! then, so that a mistyped password is not tried on every node.

use super::askpass::{AskpassListener, AskpassRequest};
use super::{AskpassSettings, LoginQuestion, QuestionKind};
use crate::node::{LoginPurpose, NodeFailure, NodeFailureReason, NodeTarget, SessionContext, Transport};
use parking_lot::Mutex;
use std::collections::{HashMap, HashSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;
use zeroize::Zeroizing;

/// Asks the user, and may block. `None` and an empty text mean that the user gives no answer.
pub type QuestionPrompt = Arc<dyn Fn(&LoginQuestion) -> Option<Zeroizing<String>> + Send + Sync>;

/// `None` if the user gave no answer.
type LoginAnswer = Option<Zeroizing<String>>;

/// The means to ask the user, and the answers of a run. By default, ssh asks nothing.
#[derive(Default)]
pub struct LoginPrompts {
    /// The program that calls [`super::forward_question`].
    program: Option<PathBuf>,
    prompt: Option<QuestionPrompt>,
    /// Held by the login that asks the user.
    user_lock: tokio::sync::Mutex<()>,
    /// By question and node. Without a node, it is the last answer for any node.
    answers: Mutex<HashMap<(QuestionKind, Option<String>), LoginAnswer>>,
    /// The nodes for which the user has typed an answer that may hold only once.
    asked_nodes: Mutex<HashSet<String>>,
}

impl LoginPrompts {
    /// Without a `prompt`, a question ends the login, and the failure names it.
    pub fn new(program: Option<PathBuf>, prompt: Option<QuestionPrompt>) -> LoginPrompts {
        LoginPrompts { program, prompt, ..LoginPrompts::default() }
    }

    /// The same means with the passphrases that are known by now. Any other question ends a login.
    pub(crate) fn without_questions(&self) -> LoginPrompts {
        let mut answers = self.answers.lock().clone();
        answers.retain(|(kind, _), answer| matches!(kind, QuestionKind::Passphrase(_)) && answer.is_some());

        let decline: QuestionPrompt = Arc::new(|_| None);
        let prompt = (!answers.is_empty()).then_some(decline);
        LoginPrompts { answers: Mutex::new(answers), ..LoginPrompts::new(self.program.clone(), prompt) }
    }

    /// True if another login to this node might ask the user again.
    pub(crate) fn has_asked(&self, node: &str) -> bool {
        self.asked_nodes.lock().contains(node)
    }

    fn find_answer(&self, kind: &QuestionKind, node: Option<&str>) -> Option<LoginAnswer> {
        let answers = self.answers.lock();
        answers.get(&(kind.clone(), node.map(str::to_owned))).cloned()
    }
}

/// A server cannot keep the user busy without end.
const MAX_QUESTIONS: usize = 20;

/// A login starts again up to this often after it has waited for the user.
const MAX_ATTEMPTS: u32 = 6;

/// A shorter wait for the user is not the cause of a timeout.
const SHORT_WAIT: Duration = Duration::from_millis(500);

/// The questions and answers of one login.
pub(crate) struct LoginDialogue<'a> {
    target: &'a NodeTarget,
    prompts: &'a LoginPrompts,
    /// The means to ask the user, or why there is none.
    prompt: Result<&'a QuestionPrompt, &'static str>,
    user_lock: Option<tokio::sync::MutexGuard<'a, ()>>,
    /// The last answer to each question, also of earlier attempts.
    answers: HashMap<QuestionKind, LoginAnswer>,
    /// The questions of this attempt, each with the process that asked.
    asked: Vec<(QuestionKind, String)>,
    /// The failure of the last question without an answer.
    unanswered: Option<(QuestionKind, NodeFailure)>,
}

impl<'a> LoginDialogue<'a> {
    /// Calls `log_in` with a target whose ssh sends its questions here, and answers them.
    ///
    /// # Errors
    /// The failure of `log_in`, or the question that caused it.
    pub async fn run<T, F: Future<Output = Result<T, NodeFailure>>>(
        target: &'a NodeTarget,
        context: &'a SessionContext,
        log_in: impl Fn(NodeTarget) -> F,
    ) -> Result<T, NodeFailure> {
        let prompts = &*context.prompts;
        let program = prompts.program.clone().filter(|_| target.transport == Transport::Openssh);
        let Some((program, listener)) = program.and_then(|program| Some((program, AskpassListener::bind()?))) else {
            return log_in(target.clone()).await;
        };
        let (prompt, options): (_, &[&str]) = match (context.ssh.marks_questions().await, &prompts.prompt) {
            (true, Some(prompt)) => (Ok(prompt), &[]),
            // Unlike `BatchMode`, this lets ssh ask for a passphrase, so that the failure can name the key.
            (true, None) => (
                Err("suil has no terminal to ask at"),
                &["PasswordAuthentication=no", "KbdInteractiveAuthentication=no"],
            ),
            (false, _) => (Err("suil only asks with OpenSSH 8.5 or later"), &["BatchMode=yes"]),
        };
        let askpass = Some(AskpassSettings { program, socket: listener.path.clone(), options });
        let (answers, asked) = Default::default();
        let mut dialogue = LoginDialogue { target, prompts, prompt, user_lock: None, answers, asked, unanswered: None };
        let mut attempts = 0;
        loop {
            let login = log_in(NodeTarget { askpass: askpass.clone(), ..target.clone() });
            let (result, waited) = dialogue.answer_questions(&listener, login).await;
            let result = result.map_err(|failure| dialogue.find_cause(failure));
            let reason = result.as_ref().err().map(|failure| failure.reason);
            // The timeouts of ssh and of the server go on while the user types. The next attempt has the answers at once.
            use NodeFailureReason::{Busy, Late, Limit, Unreachable};
            let may_be_timeout = matches!(reason, Some(Unreachable | Late | Limit | Busy));
            attempts += 1;
            if waited < SHORT_WAIT || attempts == MAX_ATTEMPTS || !may_be_timeout {
                dialogue.remember_answers(reason == Some(NodeFailureReason::Login));
                return result;
            }
        }
    }

    /// Returns the result of `login`, and how long the answers took.
    async fn answer_questions<T>(
        &mut self,
        listener: &AskpassListener,
        login: impl Future<Output = T>,
    ) -> (T, Duration) {
        self.asked.clear();
        let mut login = Box::pin(login);
        let mut waited = Duration::ZERO;
        loop {
            let request = tokio::select! {
                biased;
                result = &mut login => return (result, waited),
                Ok(request) = listener.accept() => request,
            };
            let begun = Instant::now();
            self.answer_request(request).await;
            waited += begun.elapsed();
        }
    }

    async fn answer_request(&mut self, request: AskpassRequest) {
        let account = self.target.destination.as_ref().and_then(|destination| destination.account());
        let kind = QuestionKind::parse(&request.hint, &request.text, account.as_deref());
        let asked = (kind.clone(), request.process.clone());
        let (node, text, is_repeated) = (self.target.node.clone(), request.text.clone(), self.asked.contains(&asked));
        let question = LoginQuestion { node, text, kind, is_repeated };
        if question.kind == QuestionKind::Notice {
            request.reply("").await;
            if let Ok(prompt) = self.prompt {
                ask_user(prompt, &question).await;
            }
            return;
        }
        self.asked.push(asked);
        match self.find_answer(&question).await {
            Ok(answer) => request.reply(&answer).await,
            Err(why) => {
                // Without a passphrase, ssh goes on with its next key.
                if matches!(question.kind, QuestionKind::Passphrase(_)) {
                    request.reply("").await;
                }
                self.unanswered = Some((question.kind.clone(), question.explain_missing_answer(self.target, why)));
            }
        }
    }

    /// Returns the answer, or why there is none.
    async fn find_answer(&mut self, question: &LoginQuestion) -> Result<Zeroizing<String>, &'static str> {
        let prompt = self.prompt?;
        if self.asked.len() > MAX_QUESTIONS {
            return Err("the server does not stop asking");
        }
        let mut known = self.recall_answer(question);
        if known.is_none() && self.is_password_check(question) && !self.may_renew_password(question) {
            return Err("the login of this run no longer works");
        }
        if known.is_none() && self.user_lock.is_none() {
            let lock = self.prompts.user_lock.lock().await;
            known = self.recall_answer(question);
            self.user_lock = known.is_none().then_some(lock);
        }
        let answer = match known {
            Some(answer) => answer,
            None => {
                if !matches!(question.kind, QuestionKind::Passphrase(_) | QuestionKind::HostKey { .. }) {
                    self.prompts.asked_nodes.lock().insert(question.node.clone());
                }
                ask_user(prompt, question).await
            }
        };
        self.answers.insert(question.kind.clone(), answer.clone());
        answer.ok_or("the question was declined")
    }

    /// True if a password could hide that the run has broken the login with which it began.
    fn is_password_check(&self, question: &LoginQuestion) -> bool {
        self.target.purpose == LoginPurpose::Repeat && matches!(question.kind, QuestionKind::NodePassword(_))
    }

    /// True if the run began with a password, which may hold only once or may have been changed. With `--user`, the user of
    /// the data is tried instead.
    fn may_renew_password(&self, question: &LoginQuestion) -> bool {
        self.prompts.find_answer(&question.kind, Some(&question.node)).is_some() && self.target.to_usual().is_none()
    }

    /// An earlier answer that may be right for this question.
    fn recall_answer(&self, question: &LoginQuestion) -> Option<LoginAnswer> {
        let own = self.answers.get(&question.kind).cloned();
        let shared = self.prompts.find_answer(&question.kind, None).filter(|_| !self.is_password_check(question));
        if !question.is_repeated {
            return own.or_else(|| self.prompts.find_answer(&question.kind, Some(&question.node))).or(shared);
        }
        // Another login may have got a better answer in the meantime. ssh asks three times, and the last is for the user.
        let may_try = self.user_lock.is_none() && self.count_asked(&question.kind) == 2 && shared != own;
        shared.filter(|_| may_try)
    }

    fn count_asked(&self, kind: &QuestionKind) -> usize {
        self.asked.iter().filter(|(asked, _)| asked == kind).count()
    }

    /// Replaces a failure by the unanswered question that caused it.
    fn find_cause(&mut self, failure: NodeFailure) -> NodeFailure {
        match self.unanswered.take() {
            Some((QuestionKind::Passphrase(_), _)) if failure.reason != NodeFailureReason::Login => failure,
            Some((_, cause)) => cause,
            None => failure,
        }
    }

    /// Passes the answers on to later logins, except those that may be wrong or hold only once.
    fn remember_answers(&self, is_refused: bool) {
        let mut all = self.prompts.answers.lock();
        for (kind, answer) in &self.answers {
            let is_reusable = match kind {
                _ if answer.is_none() => true,
                QuestionKind::Passphrase(_) | QuestionKind::HostKey { .. } => true,
                QuestionKind::NodePassword(_) => !is_refused,
                // If the jump host asked only once, the refusal is that of the node.
                QuestionKind::JumpPassword(_) => !is_refused || self.count_asked(kind) == 1,
                QuestionKind::Other(_) | QuestionKind::Notice => false,
            };
            for node in [Some(self.target.node.clone()), None].into_iter().filter(|_| is_reusable) {
                // An answer that worked stays if the user declines later.
                let known = all.entry((kind.clone(), node)).or_default();
                *known = answer.clone().or(known.take());
            }
        }
    }
}

async fn ask_user(prompt: &QuestionPrompt, question: &LoginQuestion) -> LoginAnswer {
    let (prompt, question) = (prompt.clone(), question.clone());
    tokio::task::spawn_blocking(move || prompt(&question)).await.ok().flatten().filter(|answer| !answer.is_empty())
}
