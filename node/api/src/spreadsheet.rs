//! Tables that spreadsheets open without computing what is in them.
//!
//! A spreadsheet takes a cell for a formula when it begins with one of a few characters, also when it
//! is quoted. Reasons, authors and names are what people wrote, so such a cell gets an apostrophe in
//! front, which spreadsheets take for "this is text". Numbers stay numbers.

use std::io::Write;

use csv::{ReaderBuilder, Writer};

/// What a formula begins with, in the letters of wide scripts as well.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// What most rows fit into.
const ROW_BYTES: usize = 1_024;

/// Writes comma-separated rows.
pub struct TableWriter<W: Write>(Writer<W>);

impl<W: Write> TableWriter<W> {
    /// Writes to `out`.
    pub fn new(out: W) -> Self {
        Self(Writer::from_writer(out))
    }

    /// Writes a row of cells.
    ///
    /// # Errors
    /// When `out` does not take it.
    pub fn write_record<'a>(
        &mut self,
        cells: impl IntoIterator<Item = &'a str>,
    ) -> Result<(), csv::Error> {
        for cell in cells {
            if is_formula(cell) {
                self.0.write_field(format!("'{cell}"))?;
            } else {
                self.0.write_field(cell)?;
            }
        }
        self.0.write_record(None::<&[u8]>)
    }

    /// Writes the fields of a value as a row.
    ///
    /// # Errors
    /// When they are no row, or `out` does not take it.
    pub(crate) fn serialize(&mut self, row: &impl serde::Serialize) -> Result<(), csv::Error> {
        let mut plain = csv::WriterBuilder::new()
            .has_headers(false)
            .buffer_capacity(ROW_BYTES)
            .from_writer(Vec::new());
        plain.serialize(row)?;
        let plain = plain.into_inner().map_err(|error| error.into_error())?;
        let mut rows = ReaderBuilder::new()
            .has_headers(false)
            .buffer_capacity(ROW_BYTES)
            .from_reader(&plain[..]);
        let mut cells = csv::StringRecord::new();
        rows.read_record(&mut cells)?;
        self.write_record(&cells)
    }

    /// Hands on what is still here, and gives the writer back.
    ///
    /// # Errors
    /// When `out` does not take it.
    pub fn finish(self) -> std::io::Result<W> {
        self.0.into_inner().map_err(csv::IntoInnerError::into_error)
    }

    /// Hands on what is still here.
    ///
    /// # Errors
    /// When `out` does not take it.
    pub fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// Blanks in front do not keep every spreadsheet from computing.
fn is_formula(cell: &str) -> bool {
    let begins = cell.trim_start().starts_with(FORMULA_STARTS);
    begins && cell.parse::<f64>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_people_wrote_stays_text_and_numbers_stay_numbers() {
        let mut out = Vec::new();
        let mut table = TableWriter::new(&mut out);
        table.write_record(["=1+1", "@SUM(A1)", "-100", "+1 for X"]).unwrap();
        table.write_record(["\t=1", "＝1", "a=1", "'"]).unwrap();
        table.serialize(&("-2+3", -5, None::<u64>, "a,b")).unwrap();
        table.flush().unwrap();
        drop(table);
        assert_eq!(
            String::from_utf8(out).unwrap(),
            "'=1+1,'@SUM(A1),-100,'+1 for X\n'\t=1,'＝1,a=1,'\n'-2+3,-5,,\"a,b\"\n"
        );
    }
}
