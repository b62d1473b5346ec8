package metrics

import (
	"net/http"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"pupil/internal/base/version"
)

// NewRegistry returns a registry with the metrics of the build, the Go runtime and the process. program names the binary, and kernel its compute kernels,
// if any.
func NewRegistry(program, kernel string) *prometheus.Registry {
	r := prometheus.NewRegistry()
	build := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "pupil_build_info", Help: "1, with the build in the labels.",
	}, []string{"program", "version", "goversion", "kernel"})
	build.WithLabelValues(program, version.String(), runtime.Version(), kernel).Set(1)
	r.MustRegister(build, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

// Handler serves a registry in Prometheus' formats.
func Handler(r *prometheus.Registry) http.Handler {
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{Registry: r})
}

// family makes descriptions of metrics that are read at each scrape.
func family(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}
