package cluster

// Instruction is a kind of order.
type Instruction string

// The instructions.
const (
	Rest  Instruction = "rest"  // stay idle; release the previous plan
	Ready Instruction = "ready" // the same, and prepare for a run
	See   Instruction = "see"   // the same, and look at a shard of a run's images
	Train Instruction = "train" // work on the plan
	Pause Instruction = "pause" // work on the plan, and end after a step: another generation follows
	Halt  Instruction = "halt"  // work on the plan, and stop after a step, with a checkpoint
)

// Order is what a worker should be told.
type Order struct {
	Instruction Instruction
	Run         string
	Generation  uint64
	Reason      string // of Pause and Halt
	Task        Task   // of See
}

// Order says what the worker should be told now.
func (s *State) Order(worker string) Order {
	w := s.Worker(worker)
	if w != nil && w.Task.Run != "" {
		return Order{Instruction: See, Run: w.Task.Run, Task: w.Task}
	}
	if w != nil && w.Run == "" && w.Preparing != "" {
		if r := s.Run(w.Preparing); r != nil && !r.Phase.Over() {
			return Order{Instruction: Ready, Run: r.Run}
		}
	}
	if w == nil || w.Run == "" {
		return Order{Instruction: Rest}
	}
	r := s.Run(w.Run)
	o := Order{Instruction: Train, Run: w.Run, Generation: w.Generation}
	switch {
	case r.Phase == Stopping:
		o.Instruction, o.Reason = Halt, r.Reason
	case r.Yielding != "" && r.Handover:
		o.Instruction, o.Reason = Halt, r.Yielding
	case r.Yielding != "":
		o.Instruction, o.Reason = Pause, r.Yielding
	}
	return o
}
