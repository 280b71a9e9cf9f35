//! The methods of `agent.proto`, for one TLS connection.

use crate::nodes::{
    certificates, session,
    shared::{Identity, NodesState, count_refusal},
};
use charter_agent_protocol::{
    CallResult, Certificate, CertificateRequest, Heartbeat, JobReport, Outcome, Work, control_server::Control,
};
use charter_commands::AgentReport;
use charter_events::{AgentId, JobId, JobOutcome};
use charter_module_protocol::Empty;
use std::sync::Arc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request, Response, Status, Streaming};

type Reply<T> = Result<Response<T>, Status>;

pub(crate) struct Service {
    pub(crate) shared: Arc<NodesState>,
    pub(crate) identity: Result<Identity, Status>,
}

impl Service {
    /// Returns the agent, as long as its certificate is accepted.
    pub(crate) fn valid_agent(&self) -> Option<AgentId> {
        Some(self.shared.authenticate(&self.shared.control.policy(), *self.identity.as_ref().ok()?).ok()?.id)
    }

    async fn authenticated(&self) -> Result<Identity, Status> {
        let policy = self.shared.control.policy();
        let result = self
            .identity
            .clone()
            .and_then(|identity| self.shared.authenticate(&policy, identity).map(|_| identity));
        if result.as_ref().is_err_and(|status| status.code() == Code::Unauthenticated) {
            count_refusal("certificate");
            if let Ok(identity) = self.identity
                && policy.agent(identity.agent).is_some()
            {
                certificates::note_refusal(&self.shared, identity).await?;
            }
        }
        result
    }
}

#[tonic::async_trait]
impl Control for Service {
    type AttachStream = ReceiverStream<Result<Work, Status>>;

    async fn enroll(&self, request: Request<CertificateRequest>) -> Reply<Certificate> {
        certificates::enroll(&self.shared, request.into_inner()).await.map(Response::new)
    }

    async fn rotate(&self, request: Request<CertificateRequest>) -> Reply<Certificate> {
        // The command checks the certificate. A replaced one may still fetch its successor.
        certificates::rotate(&self.shared, self.identity.clone()?, request.into_inner())
            .await
            .map(Response::new)
    }

    async fn attach(&self, request: Request<Streaming<Heartbeat>>) -> Reply<Self::AttachStream> {
        Ok(Response::new(
            session::start(&self.shared, self.authenticated().await?, request.into_inner()).into(),
        ))
    }

    async fn claim(&self, request: Request<JobReport>) -> Reply<Empty> {
        let job = request.get_ref().job.parse().unwrap_or(JobId::UNKNOWN);
        self.shared.report(self.authenticated().await?, AgentReport::Claimed(job)).await?;
        Ok(Response::new(Empty {}))
    }

    async fn report(&self, request: Request<JobReport>) -> Reply<Empty> {
        let JobReport { job, outcome, detail } = request.into_inner();
        let job = job.parse().unwrap_or(JobId::UNKNOWN);
        let outcome = match outcome.try_into().unwrap_or(Outcome::Unknown) {
            Outcome::Running => None,
            Outcome::Succeeded => Some(JobOutcome::Succeeded),
            Outcome::Failed => Some(JobOutcome::Failed),
            Outcome::Cancelled => Some(JobOutcome::Cancelled),
            Outcome::Unknown => Some(JobOutcome::Unknown),
        };
        let report = match outcome {
            Some(outcome) => AgentReport::Finished(job, outcome, detail),
            None => AgentReport::Progressed(job, detail),
        };
        self.shared.report(self.authenticated().await?, report).await?;
        if let Some(outcome) = outcome {
            metrics::counter!("charter_agent_jobs_total", "outcome" => outcome.as_str()).increment(1);
        }
        Ok(Response::new(Empty {}))
    }

    async fn answer(&self, request: Request<CallResult>) -> Reply<Empty> {
        let identity = self.authenticated().await?;
        let CallResult { call, result } = request.into_inner();
        let mut sessions = self.shared.sessions.lock().await;
        let mut own = sessions.values_mut().filter(|session| session.agent == identity.agent);
        let delivered = own
            .find_map(|session| session.waiting.remove(&call))
            .and_then(|caller| caller.send(result?).ok());
        delivered
            .map(|()| Response::new(Empty {}))
            .ok_or_else(|| Status::not_found("no such call is waiting"))
    }
}
