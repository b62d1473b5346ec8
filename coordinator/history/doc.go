// Package history keeps the data for the dashboard's curves: a bounded time series for each run, and its latest distributions.
//
//	h := history.New(history.Config{State: log.State, Writes: log.Leads})
//	go control.Listen(ctx, link, logger, h.Take)
//	go h.Run(ctx)                               // keeps it in the runs' storage
//	series := h.Series("faces-1")
//
// Every coordinator listens to the workers, so a new leader has the curves too. The leader also writes them to the run's storage every few seconds, from
// where they are read after a restart. What workers report while no coordinator is up is missing from the curves, but training is not affected.
//
// The file of a finished run also has its [cluster.Past], from which a new cluster on the storage restores its timeline and ledger.
package history
