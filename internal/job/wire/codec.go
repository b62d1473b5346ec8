package wire

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"pupil/internal/base/schema"
)

// Version is that of the protocol. It is raised when a build of the last version could not even refuse a Register of this one.
const Version = 4

// MaxSize is the largest encoded message, in bytes.
const MaxSize = 4 << 20

// ErrVersion says that a message is of another version of the protocol.
var ErrVersion = errors.New("another version of the protocol")

// Message is one of this package's messages, as a value: Register, Registered, Refused, Heartbeat, Ack, Draining, Leave, Prepare,
// Prepared, Plan, Pause, Stop, Abort, Began, Noticed, Report, Distributions, CheckpointSaved, Ended, Inspect, Inspected, LookAt,
// LookAway or Looked.
type Message interface {
	kind() string
	validate() error
}

type envelope struct {
	Version int             `json:"version"`
	Kind    string          `json:"kind"`
	Body    json.RawMessage `json:"body"`
}

// Encode checks a message and encodes it.
func Encode(m Message) ([]byte, error) {
	if err := m.validate(); err != nil {
		return nil, fmt.Errorf("encode %s: %w", m.kind(), err)
	}
	body, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", m.kind(), err)
	}
	data, err := json.Marshal(envelope{Version: Version, Kind: m.kind(), Body: body})
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", m.kind(), err)
	}
	if len(data) > MaxSize {
		return nil, fmt.Errorf("encode %s: %d bytes; at most %d can be sent", m.kind(), len(data), MaxSize)
	}
	return data, nil
}

// Decode decodes and checks a message.
func Decode(data []byte) (Message, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("decode message: %d bytes; at most %d are read", len(data), MaxSize)
	}
	// The version comes first: a message of another version may have fields that this one does not know.
	var v struct {
		Version int    `json:"version"`
		Kind    string `json:"kind"`
	}
	if err := schema.One(data, &v); err != nil {
		return nil, fmt.Errorf("decode message: %w", err)
	}
	if err := schema.Check(v.Version, Version, Version); err != nil && v.Kind != (Refused{}).kind() { // a refusal is the same in all versions
		return nil, fmt.Errorf("decode message: %w: %w", ErrVersion, err)
	}
	var e envelope
	if err := schema.One(data, &e); err != nil {
		return nil, fmt.Errorf("decode message: %w", err)
	}
	m, err := decodeBody(e)
	if err != nil {
		return nil, fmt.Errorf("decode %.40s: %w", e.Kind, err)
	}
	return m, nil
}

// As decodes a message that must be of one type. A Refused in its place is returned as an error, see Refused.
func As[T Message](data []byte) (T, error) {
	var none T
	m, err := Decode(data)
	if err != nil {
		return none, err
	}
	if t, ok := m.(T); ok {
		return t, nil
	}
	if r, ok := m.(Refused); ok {
		return none, &r
	}
	return none, fmt.Errorf("got a message of kind %s, expected %s", m.kind(), none.kind())
}

// messages has one of each kind that can be decoded.
var messages = []Message{
	Register{},
	Registered{},
	Refused{},
	Heartbeat{},
	Ack{},
	Leave{},
	Plan{},
	Stop{},
	Abort{},
	Prepare{},
	Prepared{},
	Draining{},
	Pause{},
	Began{},
	Noticed{},
	Report{},
	Distributions{},
	CheckpointSaved{},
	Ended{},
	Inspect{},
	Inspected{},
	LookAt{},
	LookAway{},
	Looked{},
}

func decodeBody(e envelope) (Message, error) {
	i := slices.IndexFunc(messages, func(known Message) bool { return known.kind() == e.Kind })
	if i < 0 {
		return nil, errors.New("unknown kind")
	}
	p := reflect.New(reflect.TypeOf(messages[i]))
	if err := schema.One(e.Body, p.Interface()); err != nil {
		return nil, err
	}
	m := p.Elem().Interface().(Message)
	return m, m.validate()
}
