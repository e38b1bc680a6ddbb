//! Walks and formats the sources of an error.

use std::error::Error;

/// Returns the sources of `error`, outermost first, without `error` itself.
pub fn causes(error: &dyn Error) -> impl Iterator<Item = &(dyn Error + 'static)> {
    std::iter::successors(error.source(), |&cause| cause.source())
}

/// Formats an error and its sources on one line: `cannot open x: permission denied`.
pub fn chain(error: &dyn Error) -> String {
    causes(error).fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

#[cfg(test)]
mod tests {
    use std::fmt;

    use super::*;

    #[derive(Debug)]
    struct Layer(&'static str, Option<Box<Layer>>);

    impl fmt::Display for Layer {
        fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str(self.0)
        }
    }

    impl Error for Layer {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            Some(self.1.as_deref()?)
        }
    }

    #[test]
    fn chain_lists_every_source_outermost_first() {
        let inner = Layer("c", None);
        assert_eq!(chain(&inner), "c");
        let outer = Layer("a", Some(Box::new(Layer("b", Some(Box::new(inner))))));
        assert_eq!(chain(&outer), "a: b: c");
    }
}
