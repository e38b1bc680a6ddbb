//! Numbered pages over lists that the ledger reads by cursor.

use serde_json::{Value, json};

/// Collects one page from rows that are offered newest first.
pub(super) struct Pager {
    offset: usize,
    size: usize,
    is_counted: bool,
    count: usize,
    rows: Vec<Value>,
}

impl Pager {
    /// `page` is zero-based.
    pub(super) fn new(page: usize, size: usize, is_counted: bool) -> Self {
        Self { offset: page.saturating_mul(size), size, is_counted, count: 0, rows: Vec::new() }
    }

    /// Returns the number of rows before the page.
    pub(super) fn offset(&self) -> usize {
        self.offset
    }

    pub(super) fn size(&self) -> usize {
        self.size
    }

    /// Returns whether the response includes the total row count.
    pub(super) fn is_counted(&self) -> bool {
        self.is_counted
    }

    /// Returns whether another row could change the response.
    pub(super) fn needs_more(&self) -> bool {
        self.is_counted || self.rows.len() < self.size
    }

    /// Counts a row, and builds it only if it is on the page.
    pub(super) fn offer(&mut self, row: impl FnOnce() -> Value) {
        if self.count >= self.offset && self.rows.len() < self.size {
            self.rows.push(row());
        }
        self.count += 1;
    }

    /// Sets the page directly, for a list that can be read from any offset.
    pub(super) fn fill(&mut self, rows: Vec<Value>, count: usize) {
        (self.rows, self.count) = (rows, count);
    }

    /// Returns the response body: an array, or the `/api/v2` envelope.
    pub(super) fn finish(self) -> Value {
        if !self.is_counted {
            return self.rows.into();
        }
        json!({
            "result": self.rows,
            "success": true,
            "itemCount": self.count,
            // Miningcore rounds down, and its clients expect that.
            "pageCount": self.count.checked_div(self.size),
        })
    }
}
