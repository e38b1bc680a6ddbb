//! Operation IDs: a repeated request returns its first result instead of acting again (guarantee
//! P4). The ledger enforces that at the command's position in the log.

use raftpool_ledger::command::Operation;
use raftpool_ledger::{OPERATION_ID_BYTES_MAX, Rule};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::{Admin, AdminResult, Author, Changed, check_line, title};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::problem::{self, Problem};

const FIELD: &str = "operation_id";

impl Author {
    /// Gives the author's commands the request's operation ID, if it has one.
    ///
    /// `values` is an array of the operation's name and of what the operator chose, without anything
    /// that a retry reads anew. Its digest is stored, so later releases must build the same array.
    pub(crate) fn with_operation(
        self,
        admin: &Admin,
        id: Option<String>,
        values: &Value,
    ) -> AdminResult<Self> {
        let Some(id) = id else {
            return Ok(self);
        };
        if self.is_panel() {
            return Err(Problem::field(FIELD, "is accepted only on the admin socket"));
        }
        check_line(FIELD, &id, OPERATION_ID_BYTES_MAX)?;
        let request = json!([admin.coin_id.number(), values]).to_string();
        let operation = Operation { id, request_digest: Sha256::digest(request).to_vec() };
        Ok(Self { operation: Some(Box::new(operation)), ..self })
    }

    /// Returns the author of one of an operation's commands. Only the last one records the ID, so
    /// that a retry continues an interrupted operation.
    pub(crate) fn of_step(&self, is_last: bool) -> Self {
        Self { operation: self.operation.clone().filter(|_| is_last), ..self.clone() }
    }
}

impl Admin {
    /// Runs `change`, unless the author's operation has been applied. That is checked first, because
    /// the checks of a change may fail once it is applied.
    pub(crate) async fn once(
        &self,
        author: &Author,
        kind: ChangeKind,
        change: impl Future<Output = AdminResult<Changed>>,
    ) -> AdminResult<Changed> {
        let Some(operation) = &author.operation else {
            return change.await;
        };
        self.catch_up().await?;
        if let Some(first) = self.first_result(operation, kind).await? {
            return Ok(first);
        }
        match change.await {
            // An earlier request may have been committed in the meantime.
            Err(error)
                if !error.is(problem::OUTCOME_UNKNOWN) && !error.is(problem::NODE_STOPPED) =>
            {
                self.first_result(operation, kind).await?.ok_or(error)
            }
            result => result,
        }
    }

    async fn first_result(
        &self,
        operation: &Operation,
        kind: ChangeKind,
    ) -> AdminResult<Option<Changed>> {
        let id = operation.id.clone();
        let read = self
            .reader
            .read(None, move |view| Ok((view.has_rule(Rule::OperationIds)?, view.operation(&id)?)));
        let (is_enforced, applied) = read.await?.value;
        if !is_enforced {
            let problem = "cannot be used until `raftpool cluster finalize` has ended the upgrade";
            return Err(Problem::field(FIELD, problem));
        }
        let Some(applied) = applied else {
            return Ok(None);
        };
        let index = applied.index;
        if applied.request_digest != operation.request_digest {
            let problem = format!(
                "was used at log index {index} for another command, coin, reason or value; \
                 nothing has changed"
            );
            return Err(Problem::field(FIELD, problem));
        }
        Ok(Some(Changed {
            index,
            change: kind.into(),
            title: title(kind).to_owned(),
            payout_id: None,
            starts_cumulative_period: false,
            undone: self.undone_at(index)?,
            is_repeat: true,
        }))
    }
}
