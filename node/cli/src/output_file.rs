//! The value of `--output` where it names a file.

use std::path::PathBuf;

/// Where a command writes a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum OutputFile {
    Stdout,
    File(PathBuf),
}

impl OutputFile {
    /// Parses a path, or `-`. Rejects the name of a format, which `--output` takes elsewhere.
    pub(crate) fn parse(input: &str) -> Result<Self, String> {
        if ["json", "csv", "text"].iter().any(|format| input.eq_ignore_ascii_case(format)) {
            return Err(format!(
                "here, --output names a file, such as ./{input}; see --help for the formats"
            ));
        }
        Ok(if input == "-" { Self::Stdout } else { Self::File(input.into()) })
    }
}
