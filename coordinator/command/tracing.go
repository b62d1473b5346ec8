package command

import (
	"github.com/spf13/cobra"

	"pupil/internal/ops/tracing"
)

// addTracing adds the flags of traces.
func addTracing(cmd *cobra.Command, c *tracing.Config) {
	f := cmd.Flags()
	f.StringVar(&c.URL, "trace-otlp", "", "URL of an OpenTelemetry collector (OTLP over HTTP) for step traces, e.g. http://10.0.0.9:4318\n"+
		"(default: OTEL_EXPORTER_OTLP_ENDPOINT, if set)")
	f.IntVar(&c.Every, "trace-every", tracing.DefaultEvery, "trace one in this many steps")
}
