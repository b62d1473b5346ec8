// Package tracing sends steps of a training as OpenTelemetry traces, over OTLP/HTTP.
//
// Each traced step is one trace. Its IDs derive from the run and the step, so the spans of all processes join up without coordination. Rank 0 sends the
// root span, "step". Under it each worker has a span, with its lanes and their phases. Only every Nth step is traced, and the others cost nothing. Spans
// that the collector does not accept in time are dropped, and the loss is logged.
//
// Where spans go, and what else the exporter uses (headers, certificates, timeouts, compression), can be set with OpenTelemetry's own variables,
// OTEL_EXPORTER_OTLP_*.
package tracing
