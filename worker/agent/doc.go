// Package agent is a worker's side of the coordinator: it joins, sends heartbeats, turns the plan into a ring, lets a
// Trainer work on its part, and reports how that ended.
//
//	err := agent.Run(ctx, agent.Config{URL: url, User: user, Password: password, ID: "w0", ...}, trainer)
//
// Run executes plans one after another: each belongs to a generation, and a newer one ends the one before at once. It returns when its context ends,
// when it was asked to leave (Config.Drain) and its lanes are handed over, or when the coordinator has ended. It waits for a silent coordinator, since
// training does not need one. If the coordinator has dropped the worker, because it was frozen or disconnected, the worker joins again with the state
// that it has.
//
// Goroutines: Run's own calls the trainer; one sends heartbeats; one takes orders; one waits for the signal to leave; one drives the ring. All have
// ended when Run returns. A trainer that ignores its context keeps Run from returning.
package agent
