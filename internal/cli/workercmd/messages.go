package workercmd

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"strings"
)

// callerVariable is set for a worker that Command.Run has started.
const callerVariable = "PUPIL_INTERNAL_CALLER"

// message is a line on such a worker's standard error.
type message struct {
	Note  string `json:"note,omitempty"`
	Error string `json:"error,omitempty"`
}

// Stderr is the worker's end: where it writes for its user, one message at a time.
func Stderr() io.Writer {
	if os.Getenv(callerVariable) == "" {
		return os.Stderr
	}
	return encoder{os.Stderr}
}

// encoder sends the worker's notes and its error, and drops what is only for a terminal.
type encoder struct{ to io.Writer }

func (encoder) Write(text []byte) (int, error) { return len(text), nil }

// Note takes what progress.Note is given.
func (e encoder) Note(text string) { e.send(message{Note: text}) }

// Fail takes the error that ends the command.
func (e encoder) Fail(text string) { e.send(message{Error: text}) }

func (e encoder) send(m message) { _ = json.NewEncoder(e.to).Encode(m) } // if the caller is gone, there is nobody to tell

// listen passes notes on, and returns the error. Anything that is no message, such as a crash, becomes part of that.
func (c Command) listen(messages io.Reader) string {
	var failure strings.Builder
	for lines := bufio.NewReader(messages); ; {
		line, err := lines.ReadBytes('\n')
		var m message
		if json.Unmarshal(line, &m) != nil {
			failure.Write(line)
		}
		failure.WriteString(m.Error)
		if m.Note != "" && c.Note != nil {
			c.Note(m.Note)
		}
		if err != nil {
			return strings.TrimSpace(failure.String())
		}
	}
}
