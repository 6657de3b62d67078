//! The login of the next run. `--user` is for a new host: after that run, the user of the data must be able to log in.

use crate::plan::LOGIN_USER_HELP;
use crate::run::RunMode;
use crate::run::node::NodeRun;
use suil_base::core::Problem;

impl NodeRun<'_> {
    /// Logs in as the user of the data, if this run logged in as another one.
    pub(crate) async fn check_usual_login(&mut self) -> Option<Problem> {
        let session = &mut self.planned_node.session;
        let user = session.usual_user().filter(|_| self.runner.options.mode == RunMode::Apply)?.to_owned();
        let failure = session.prove_usual_login().await.err()?;
        let what = format!("node `{}`: the next run cannot log in as `{user}`", self.planned_node.node);
        let problem = failure
            .problem
            .notes
            .iter()
            .fold(Problem::new(what).note(&failure.problem.what), |problem, note| problem.note(&note.text));
        Some(problem.help(LOGIN_USER_HELP))
    }
}
