package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/schema"
)

// Command is something that has happened or was decided: Submit, Resume, Join, Lost, Draining, Leave, Preparing, Prepared, Planned,
// Began, Measured, Noticed, Committed, Checkpointed, YieldRequested, Ended, StopRequested, Suspended, Concluded, Restarted,
// TookOver, TokenAdded, TokenRemoved, Forgotten, Moved, ShardAssigned, Looked, Retimed or Recorded.
type Command interface {
	kind() string
	// apply checks everything before it changes anything.
	apply(s *State, at time.Time) error
}

// Why a command was refused. Test with errors.Is; the error's text says more.
var (
	ErrStale   = errors.New("stale")   // it speaks of a generation or a session that is over
	ErrUnknown = errors.New("unknown") // of a run or a worker that is not there
	ErrRefused = errors.New("refused") // it cannot be done now
)

// refusal is an error that reads as its text alone.
type refusal struct {
	kind error
	text string
}

func (r *refusal) Error() string { return r.text }
func (r *refusal) Unwrap() error { return r.kind }

func refuse(kind error, format string, args ...any) error {
	return &refusal{kind: kind, text: fmt.Sprintf(format, args...)}
}

// Apply applies a command that was proposed at the given time. With an error the state is as before.
func (s *State) Apply(at time.Time, c Command) error {
	at = at.UTC().Round(0)
	var before string
	if r := s.Active(); r != nil {
		before = r.Run
	}
	events := len(s.Events)
	s.Sequence++ // first: events carry it
	if err := c.apply(s, at); err != nil {
		s.Sequence--
		s.Events = s.Events[:events]
		return err
	}
	if r := s.Active(); r != nil && r.Run != before {
		s.ActiveSince = at
	}
	s.advanceTimelines(at)
	if n := len(s.Events) - MaxEvents; n > 0 {
		s.Events = append([]Event(nil), s.Events[n:]...)
	}
	return nil
}

// event records something for the operator.
func (s *State) event(at time.Time, run, worker, format string, args ...any) {
	if s.usersRun(run) != run {
		return
	}
	const limit = 1024
	text := fmt.Sprintf(format, args...)
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit], "") + "..."
	}
	s.Events = append(s.Events, Event{Sequence: s.Sequence, Time: at, Run: run, Worker: worker, Text: text})
}

// usersRun returns the name of a run, or "" for a short run. The end of a worker is an event whatever it was working on.
func (s *State) usersRun(name string) string {
	if r := s.Run(name); r != nil && r.Lease != "" {
		return ""
	}
	return name
}

// The version of encoded commands and snapshots. Fields may be added within it, since a build that does not know them leaves
// them out; their zero value must mean what was before.
const version = 1

type envelope struct {
	Version int             `json:"version"`
	At      time.Time       `json:"at"`
	Kind    string          `json:"kind"`
	Body    json.RawMessage `json:"body"`
}

// EncodeCommand encodes a command and the time of its proposal for the log.
func EncodeCommand(at time.Time, c Command) ([]byte, error) {
	body, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode command %s: %w", c.kind(), err)
	}
	return json.Marshal(envelope{Version: version, At: at.UTC().Round(0), Kind: c.kind(), Body: body})
}

// DecodeCommand decodes what EncodeCommand has encoded.
func DecodeCommand(data []byte) (at time.Time, c Command, err error) {
	var e envelope
	if err := schema.One(data, &e); err != nil {
		return at, nil, fmt.Errorf("decode command: %w", err)
	}
	if err := schema.Check(e.Version, version, version); err != nil {
		return at, nil, fmt.Errorf("decode command: %w", err)
	}
	if c, err = decodeBody(e); err != nil {
		return at, nil, fmt.Errorf("decode command %.40q: %w", e.Kind, err)
	}
	return e.At, c, nil
}

// commands has one of each kind that can be decoded.
var commands = []Command{
	Submit{},
	Resume{},
	Join{},
	Lost{},
	Leave{},
	Draining{},
	Planned{},
	Measured{},
	Began{},
	Noticed{},
	YieldRequested{},
	Suspended{},
	Committed{},
	Checkpointed{},
	Ended{},
	StopRequested{},
	Concluded{},
	Restarted{},
	TookOver{},
	Preparing{},
	Prepared{},
	Forgotten{},
	Moved{},
	TokenAdded{},
	TokenRemoved{},
	ShardAssigned{},
	Looked{},
	Retimed{},
	Recorded{},
}

func decodeBody(e envelope) (Command, error) {
	i := slices.IndexFunc(commands, func(known Command) bool { return known.kind() == e.Kind })
	if i < 0 {
		return nil, errors.New("unknown kind; it was written by a newer version")
	}
	p := reflect.New(reflect.TypeOf(commands[i]))
	if err := schema.One(e.Body, p.Interface()); err != nil {
		return nil, err
	}
	return p.Elem().Interface().(Command), nil
}
