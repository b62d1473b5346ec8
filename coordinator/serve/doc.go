// Package serve runs one coordinator of a cluster: its replica of the log, the control service while it is the leader, and the HTTP API.
//
//	err := serve.Run(ctx, config)   // until ctx ends or the disk fails
//
// The service (package control) runs on the leader alone. Any coordinator answers any request: one that does not lead passes it on to the leader, over
// the port that coordinators have for each other. At the end of ctx a leader hands the leadership over before it goes, so that the others need not
// detect its absence.
//
// Steps do not need a coordinator, and workers wait for one indefinitely. So coordinators can come and go, even all at once.
package serve
