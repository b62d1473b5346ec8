// Package cluster is the coordinators' replicated state, as a pure state machine: runs, workers, the generation, the lane plan, the committed step,
// checkpoints and events. It has no I/O, no goroutines and no clock.
//
//	s := cluster.New()
//	err := s.Apply(now, cluster.Join{Worker: ...})         // what has happened
//	d := cluster.Decide(s, now, cluster.DefaultConfig())   // what to do about it, and why
//	if d.Command != nil {
//		err = s.Apply(now, d.Command)                      // it is done by being applied
//	}
//	order := s.Order("w0")                                 // what a worker should be told now
//
// The caller's duties:
//
//  1. Apply the same commands with the same times in the same order everywhere. Apply uses nothing else, so all copies
//     of the state are equal. A refused command changes nothing, and is refused everywhere.
//  2. After each command, and when Decision.Until is reached, call Decide until its Command is nil.
//  3. Tell each worker its Order, again and again until it is seen to follow it.
//  4. Report a worker as Lost when its lease runs out. The state knows nothing of heartbeats.
//
// One submitter's runs are processed in the order of their submission, side by side as far as there are workers. The generation rises with every
// plan, over all runs; what a worker says about another generation than its run's is refused with ErrStale.
//
// # A run's phases
//
//	waiting -> running -> finished
//	   ^          |   \-> failed     (Resume: waiting)
//	   \----------|-> stopping -> stopped (Resume: waiting), failed, finished
//	waiting -> stopped, failed
//
// A run whose teacher must first see the images has a [Look] where its first plan would be. It waits meanwhile, and all free workers take shards,
// except those that it lends to later runs: up to half.
//
// # Sharing
//
// When runs differ in submitter or priority, or a priority has changed, each worker is allotted to one of them: to the highest priority first, and within
// a priority evenly to the submitters. A [Turn] decides who gets what cannot be divided. A run hands workers over after a step, with a checkpoint.
//
// # Generations
//
// A run is handled by one generation of workers after another. A new one is planned
//
//   - at once, when a member is lost or goes, or when the ring breaks: the others keep their lanes, and with them what
//     they have computed of the current step, and those of the lost member go to the ones with the fewest;
//   - at the end of a step, which the members are asked for, when workers have come or want to leave: then lanes are
//     spread by the workers' threads, or by their measured paces, and as few as can be move.
//
// A run with too few workers waits, and then continues from the state of the remaining workers or from the newest checkpoint. A run fails only on an
// error in the job itself, when several generations in a row break without committing a step, when its workers keep dying ([Deaths]), or when it has
// never fitted into their memory.
//
// No worker gets more lanes than fit into its memory. One that slows a run down or keeps leaving is set aside for a while ([Backoff]). The caller
// measures, and says so with a [Remedy].
//
// A member whose part has ended keeps it until the generation is over, since others may still ask it about the last step.
package cluster
