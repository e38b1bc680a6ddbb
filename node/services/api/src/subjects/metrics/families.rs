//! Builds metric families from precomputed values.

use prometheus::proto::{Counter, Gauge, LabelPair, Metric, MetricFamily, MetricType};

pub(super) fn gauge(name: &str, help: &str, value: f64) -> MetricFamily {
    gauges(name, help, [([], value)])
}

pub(super) fn counter(name: &str, help: &str, value: f64) -> MetricFamily {
    counters(name, help, [([], value)])
}

pub(super) fn gauges<'a, const N: usize>(
    name: &str,
    help: &str,
    values: impl IntoIterator<Item = ([(&'a str, &'a str); N], f64)>,
) -> MetricFamily {
    let metrics = values.into_iter().map(|(labels, value)| {
        let mut gauge = Gauge::default();
        gauge.set_value(value);
        let mut metric = metric_with(&labels);
        metric.set_gauge(gauge);
        metric
    });
    family(name, help, MetricType::GAUGE, metrics.collect())
}

pub(super) fn counters<'a, const N: usize>(
    name: &str,
    help: &str,
    values: impl IntoIterator<Item = ([(&'a str, &'a str); N], f64)>,
) -> MetricFamily {
    let metrics = values.into_iter().map(|(labels, value)| {
        let mut counter = Counter::default();
        counter.set_value(value);
        let mut metric = metric_with(&labels);
        metric.set_counter(counter);
        metric
    });
    family(name, help, MetricType::COUNTER, metrics.collect())
}

/// Prepends a label to every series in a family.
pub(super) fn add_label(family: &mut MetricFamily, name: &str, value: &str) {
    for metric in family.mut_metric() {
        let mut labels = metric.take_label();
        labels.insert(0, label(name, value));
        metric.set_label(labels);
    }
}

fn family(name: &str, help: &str, kind: MetricType, metrics: Vec<Metric>) -> MetricFamily {
    let mut family = MetricFamily::default();
    family.set_name(name.into());
    family.set_help(help.into());
    family.set_field_type(kind);
    family.set_metric(metrics);
    family
}

fn metric_with(labels: &[(&str, &str)]) -> Metric {
    let pairs = labels.iter().map(|(name, value)| label(name, value));
    Metric::from_label(pairs.collect())
}

fn label(name: &str, value: &str) -> LabelPair {
    let mut pair = LabelPair::default();
    pair.set_name(name.into());
    pair.set_value(value.into());
    pair
}
