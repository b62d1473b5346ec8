// Package metrics defines the Prometheus metrics of worker and coordinator, accounts for a worker's time, and serves the metrics on a separate port.
//
//	m := metrics.NewWorker(kernel.Name())
//	close, err := metrics.Endpoint{Listen: "127.0.0.1:9090", Ready: m.Ready}.Start(m.Registry)
//
// Names begin with pupil_ and follow Prometheus' conventions: base units, _total for what only rises. Labels have few values: a worker reports the run
// that it works on, and a coordinator reports the active runs and the most recent ended ones.
package metrics
