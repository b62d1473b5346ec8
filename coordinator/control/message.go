package control

import (
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"

	"pupil/coordinator/cluster"
	"pupil/internal/job"
	"pupil/internal/job/wire"
)

// receive handles a message of a worker.
func (s *Service) receive(msg *nats.Msg) {
	m, err := wire.Decode(msg.Data)
	if errors.Is(err, wire.ErrVersion) {
		err = job.CheckEdition("the worker", "with another protocol", "the coordinator")
	}
	if err != nil {
		if worker, session, ok := wire.Sender(msg.Subject); !ok || !strings.HasPrefix(msg.Reply, wire.InboxPrefix(worker, session)+".") {
			msg.Reply = ""
		}
		s.refuse(msg, err.Error(), false)
		return
	}
	if reason := s.wrongSender(msg, m); reason != "" {
		s.refuse(msg, reason, false)
		return
	}
	switch m := m.(type) {
	case wire.Register:
		s.register(msg, m)
	case wire.Heartbeat:
		s.heartbeat(msg, m)
	case wire.Draining:
		s.grant(msg, cluster.Draining{Worker: m.Worker, Session: m.Session, Reason: m.Reason})
	case wire.Prepared:
		if m.Error == "" && !s.connected(m.Worker) { // it says so again, since its order is repeated
			s.answer(msg, nil)
			return
		}
		s.grant(msg, cluster.Prepared{Worker: m.Worker, Session: m.Session, Run: m.Run, Error: m.Error})
	case wire.Looked:
		s.grant(msg, s.looked(m))
	case wire.Leave:
		s.leave(msg, m)
	case wire.Began:
		s.grant(msg, cluster.Began{
			Worker: m.Worker, Run: m.Run, Generation: m.Generation, Step: m.Step, From: m.From, Need: m.Need, Usage: s.usage(m.Run),
		})
	case wire.Noticed:
		s.grant(msg, cluster.Noticed{Worker: m.Worker, Run: m.Run, Generation: m.Generation, Text: m.Text})
	case wire.Report:
		s.report(m)
	case wire.Distributions: // Listen takes it
	case wire.Inspected:
		s.inspected(m)
	case wire.CheckpointSaved:
		s.grant(msg, cluster.Checkpointed{Run: m.Run, Generation: m.Generation, Step: m.Step})
	case wire.Ended:
		s.flushProgress()
		s.grant(msg, cluster.Ended{
			Worker: m.Worker, Run: m.Run, Generation: m.Generation, Outcome: cluster.Phase(m.Outcome), Step: m.Step,
			Error: m.Error, Weights: m.WeightsSHA256, Need: m.Need, Usage: s.usage(m.Run),
		})
	}
}

// wrongSender says why a message is not of the worker whose subject it came on; "" when it is. The broker lets a worker use no
// subject of others.
func (s *Service) wrongSender(msg *nats.Msg, m wire.Message) string {
	worker, session, _ := wire.Sender(msg.Subject)
	by, in := senderOf(m)
	if by == "" {
		return "it is not a worker's message"
	}
	if in == "" { // what concerns a run is said by the session that lives
		in = session
		if w := s.state.Worker(worker); by == worker && (w == nil || w.Session != session) {
			return fmt.Sprintf("worker %s is not registered with this session", worker)
		}
	}
	if by != worker || in != session {
		return fmt.Sprintf("the message belongs on the subject %q", wire.WorkerSubject(by, in))
	}
	if msg.Reply != "" && !strings.HasPrefix(msg.Reply, wire.InboxPrefix(worker, session)+".") {
		msg.Reply = "" // the answer would go where the worker may not publish
		return "an answer can only go to the worker's own inbox"
	}
	return ""
}

// senderOf returns the worker that a message claims to be from, and the session if the message has one. Both are "" for messages that workers do not send.
func senderOf(m wire.Message) (worker, session string) {
	switch m := m.(type) {
	case wire.Register:
		return m.Worker, m.Session
	case wire.Heartbeat:
		return m.Worker, m.Session
	case wire.Leave:
		return m.Worker, m.Session
	case wire.Draining:
		return m.Worker, m.Session
	case wire.Inspected:
		return m.Worker, m.Session
	case wire.Prepared:
		return m.Worker, m.Session
	case wire.Looked:
		return m.Worker, m.Session
	case wire.Began:
		return m.Worker, ""
	case wire.Noticed:
		return m.Worker, ""
	case wire.Report:
		return m.Worker, ""
	case wire.Distributions:
		return m.Worker, ""
	case wire.CheckpointSaved:
		return m.Worker, ""
	case wire.Ended:
		return m.Worker, ""
	}
	return "", ""
}

// answer acknowledges a request, or refuses it with the error.
func (s *Service) answer(msg *nats.Msg, err error) {
	if err != nil {
		s.refuse(msg, err.Error(), false)
		return
	}
	s.reply(msg, wire.Ack{})
}

// refuse answers that a request is not granted. A service that is ending does not answer: the worker asks again, and the
// coordinator that leads then will.
func (s *Service) refuse(msg *nats.Msg, reason string, retry bool) {
	if s.fatal != nil {
		return
	}
	s.logger.Warn("refused a message", "subject", msg.Subject, "reason", reason)
	s.reply(msg, wire.Refused{Reason: wire.Clip(reason), Retry: retry})
}

// reply answers a message that asks for it.
func (s *Service) reply(msg *nats.Msg, m wire.Message) {
	if msg.Reply != "" {
		s.push(msg.Reply, m)
	}
}

// push publishes a message. That it arrives is seen by what the worker says later.
func (s *Service) push(subject string, m wire.Message) {
	data, err := wire.Encode(m)
	if err == nil {
		err = s.nc.Publish(subject, data)
	}
	if err != nil {
		s.logger.Error("publish", "subject", subject, "err", err)
	}
}
