package control

import (
	"errors"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/coordinator/cluster"
)

// This file lets commands share a write to the log. A disk may take 50 ms for each, and hundreds of workers ask at once.

// batch is the commands that wait for the next write.
type batch struct {
	commands []cluster.Command
	then     [][]func(error) // for each, what follows from its result
	requests map[string]int  // the index of each message's command, by its subject and data
}

// mostAtOnce bounds the messages that are taken between two decisions.
const mostAtOnce = 1024

// receiveAll handles a message and those that wait behind it.
func (s *Service) receiveAll(first *nats.Msg) {
	s.receive(first)
	for n := min(len(s.messages), mostAtOnce); n > 0 && s.fatal == nil; n-- {
		s.receive(<-s.messages)
	}
	if s.commit(); s.beaten && !s.dirty { // else settle does it
		s.publish()
	}
	s.beaten = false
}

// queue adds a command to the next write. then gets the reason of a refusal.
func (s *Service) queue(c cluster.Command, then func(error)) {
	s.batch.commands, s.batch.then = append(s.batch.commands, c), append(s.batch.then, []func(error){then})
}

// queueFor is queue for the command of a message. A message that is repeated before the write shares its command.
func (s *Service) queueFor(msg *nats.Msg, c cluster.Command, then func(error)) {
	key := msg.Subject + " " + string(msg.Data)
	if i, repeated := s.batch.requests[key]; repeated {
		s.batch.then[i] = append(s.batch.then[i], then)
		return
	}
	if s.batch.requests == nil {
		s.batch.requests = map[string]int{}
	}
	s.batch.requests[key] = len(s.batch.commands)
	s.queue(c, then)
}

// grant is queueFor for a message that only needs an answer.
func (s *Service) grant(msg *nats.Msg, c cluster.Command) {
	s.queueFor(msg, c, func(err error) { s.answer(msg, err) })
}

// anticipate is queue for a command that the next decision must see. It applies the command to a copy of the state, which commit replaces.
func (s *Service) anticipate(c cluster.Command, then func(error)) error {
	if len(s.batch.commands) == 0 {
		s.state = s.state.Clone() // which watchers may have
	}
	err := s.state.Apply(time.Now(), c)
	if s.dirty = true; err == nil {
		s.queue(c, then)
	}
	return err
}

// commit writes the commands that wait. An error of the log itself ends the loop.
func (s *Service) commit() {
	b := s.batch
	if len(b.commands) == 0 {
		return
	}
	s.batch = batch{}
	errs := s.config.Log.ApplyAll(b.commands)
	s.state = s.config.Log.State()
	for i, err := range errs {
		switch {
		case err == nil:
			if s.dirty = true; s.config.OnCommand != nil {
				s.config.OnCommand(cluster.CommandKind(b.commands[i]))
			}
		case errors.Is(err, cluster.ErrRefused), errors.Is(err, cluster.ErrStale), errors.Is(err, cluster.ErrUnknown):
		case s.fatal == nil:
			s.fatal = err
		}
		for _, then := range b.then[i] {
			then(err)
		}
	}
}

// apply puts a command into the log at once, behind those that wait. It returns the reason of a refusal.
func (s *Service) apply(c cluster.Command) (err error) {
	s.queue(c, func(result error) { err = result })
	s.commit()
	return err
}
