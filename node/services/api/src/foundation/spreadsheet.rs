//! CSV output that is safe from formula injection.
//!
//! Spreadsheets treat a cell as a formula if it starts with certain characters, even if it is
//! quoted. Reasons, authors and names are user input, so such cells are prefixed with an
//! apostrophe, which marks them as text. Numbers are left unchanged.

use std::io::Write;

use csv::{ReaderBuilder, Writer};

/// Characters that start a formula, including their full-width forms.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// A buffer size that fits most rows.
const ROW_BYTES: usize = 1_024;

/// Writes CSV rows, escaping formulas.
pub struct CsvWriter<W: Write>(Writer<W>);

impl<W: Write> CsvWriter<W> {
    pub fn new(out: W) -> Self {
        Self(Writer::from_writer(out))
    }

    /// Writes a row of cells.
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

    /// Flushes the buffer and returns the underlying writer.
    pub fn finish(self) -> std::io::Result<W> {
        self.0.into_inner().map_err(csv::IntoInnerError::into_error)
    }

    pub fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// Ignores leading whitespace, because some spreadsheets do.
fn is_formula(cell: &str) -> bool {
    let begins = cell.trim_start().starts_with(FORMULA_STARTS);
    begins && cell.parse::<f64>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_are_escaped_and_numbers_are_not() {
        let mut out = Vec::new();
        let mut table = CsvWriter::new(&mut out);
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
