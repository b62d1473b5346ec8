package train

import (
	"time"

	"pupil/internal/ops/tracing"
)

// Trace takes what a step's time went to. Span may be called from several goroutines; End is the last call.
type Trace interface {
	Span(s tracing.Span)
	End()
}

// The spans' names.
const (
	spanInput    = "input"      // a lane waits for its batch
	spanTeacher  = "teacher"    // forward
	spanForward  = "forward"    // of the student
	spanLoss     = "loss"       // with its sums over all lanes, and the waiting for them
	spanBackward = "backward"   // of the student
	spanAhead    = "ahead"      // the frozen stages of the next step's batch
	spanReduce   = "all-reduce" // of a bucket
	spanSum      = "sum"        // of the loss's vectors
	spanFactors  = "factors"    // the sum in which the owners of the optimiser's matrices publish them
	spanCommit   = "commit"
	spanUpdate   = "update"
	spanCopy     = "checkpoint copy"
)

// tracing begins the trace of a step, if it has one.
func (t *Trainer) tracing(step int) {
	t.trace = nil
	if t.config.Trace != nil {
		t.trace = t.config.Trace(step)
	}
	t.exchange.trace = t.trace
}

// traced ends the trace of a step, after its update and the copy for a checkpoint.
func (t *Trainer) traced() {
	if t.trace != nil {
		t.trace.End()
	}
	t.trace, t.exchange.trace = nil, nil
}

// span reports something of the worker's that has ended now.
func (t *Trainer) span(name string, bytes int, begun time.Time) {
	if t.trace != nil {
		t.trace.Span(tracing.Span{Name: name, Lane: -1, Bucket: -1, Bytes: bytes, Begun: begun, Ended: time.Now()})
	}
}

// nothing is the end of what is not traced.
func nothing() {}

// span records the start of a sum over the workers, and returns the function that records its end.
func (e *exchange) span(name string, bucket, bytes int) (end func()) {
	t := e.trace
	if t == nil {
		return nothing
	}
	begun := time.Now()
	return func() {
		t.Span(tracing.Span{Name: name, Lane: -1, Bucket: bucket, Bytes: bytes, Begun: begun, Ended: time.Now()})
	}
}
