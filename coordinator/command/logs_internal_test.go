package command

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode"

	"pupil/coordinator/api"
)

func TestLogLineIsPlain(t *testing.T) {
	line := logLine(&api.LogRecord{
		Worker: "w0", Level: "\x1b[2J", Message: "two\nlines", Attributes: map[string]json.RawMessage{"step\a": []byte("7"), "err": []byte("\"\u009b\"")},
	})
	if strings.ContainsFunc(line, unicode.IsControl) || !strings.HasSuffix(line, "=7") {
		t.Errorf("the line is %q", line)
	}
}
