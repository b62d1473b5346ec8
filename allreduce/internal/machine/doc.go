// Package machine is the ring's protocol as a step machine: messages, calls and the time go in; messages and
// completions come out. It has no I/O, no clock and no goroutine, so a test can drive whole rings of it through any
// schedule of faults. docs/architecture.md gives an overview, and package frame the byte layout.
//
// # Use
//
//	m := machine.New(config)
//	err := m.Start(now, step, bucket, dtype, data) // and Commit, Receive, Tick
//	out := m.Take()                                // send out.Sends, end the calls of out.Completed
//	if m.Err() != nil { ... }                      // over: all calls have failed
//	wake, ok := m.Next()                           // call Tick then, if nothing came before
//
// # The caller's duties
//
//  1. One call at a time: a Machine is not safe for concurrent use.
//  2. now never falls. It counts from any fixed moment.
//  3. After every call, take the output and send it, in order; what the link loses the protocol asks for again.
//  4. A slice handed to Start or Receive belongs to the machine. The slice of Start holds the sums when its completion
//     comes; from then on it does not change and the machine only reads it, until the step is committed or the machine
//     has failed.
//  5. Buffers of frames that were taken are read-only but for their header (see frame.Encode), and may be sent again.
//
// # Summing a bucket
//
// A bucket is one vector of a step. It is split into chunks of at most ChunkBytes (see chunkElements), and the origin of a chunk is the rank
// (chunk + bucket) mod N.
//
//  1. Each rank sends the chunks that originate there to the next rank as DATA, a Window at a time.
//  2. A rank that receives a partial sum adds its own input, forwards the result and keeps a copy.
//  3. The rank before the origin completes the total, which goes around the ring once more.
//  4. The bucket is complete when all totals have arrived. They are kept until the commit, for ranks that missed some.
//
// A chunk thus takes 2(N-1) messages, and at most 2N (Window + buckets) chunks wait at one rank. Messages that are duplicated, damaged, or from
// another job or generation are dropped. Those for a bucket that has not started yet are kept up to a limit, and requested again beyond it. An
// intact message of another protocol version ends the generation.
//
// Sums of int16 must not overflow; lanes that respect Scaler.Limit cannot make them. An int32 chunk travels as frame.Packed if that is shorter.
//
// # Lost messages
//
// A rank that makes no progress on a bucket sends NEED to the previous rank, listing the first chunks it lacks. The top bit of an entry means
// that only the total is missing. The previous rank resends what it has. The first NEED goes out after Deadline/64, at most 100 ms, and the
// interval then doubles up to Deadline/32. ask.go adapts both the interval and the number of chunks to the network.
//
// # Sharing a state
//
// A rank that lacks a state sends NEED for piece 0, and then for a window of pieces at a time. Each PART starts with the SHA-256 of the whole
// state, and ranks forward pieces as they arrive, so many new ranks take little longer than one. A rank that already has the state may wait in
// Commit for longer than the deadline: receivers answer its QUERY with ALIVE and a piece count, and a higher count is progress.
//
// # Committing a step
//
// Commit sends DONE to every rank. The step is committed once all ranks have sent the same digest; a different digest ends the generation. A
// rank requests a missing DONE with QUERY, and a rank that has already committed answers for everyone. No rank is ever more than a step ahead.
//
// The payload of DONE is the digest and one byte, which is 1 if the sender has committed. The digest is the SHA-256 of the step (8 bytes) and, for
// each bucket in order, its number (4), type (1), length in bytes (8), and either the CRC-32C of each chunk's total as sent (4 each) or the
// SHA-256 of a state.
//
// A rank that fails sends ABORT with the reason to all others, which then fail too.
//
// # Tests
//
// The scripts in testdata show each case message by message. TestSchedules runs whole rings through schedules of faults that are
// drawn by seed. It compares sums and states with exact ones, and
// overwrites memory that was given back, so that a later use shows. A failure names its seed:
//
//	go test ./allreduce/internal/machine -run NAME -seed N
package machine
