package schema_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"pupil/internal/base/schema"
)

// corners decodes itself.
type corners []float64

func (c *corners) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, (*[]float64)(c)) }

func TestErrorsNameTheField(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff{\"size\": 3}": "<nil>",
		"{\n\"size\": \"3\"}": "line 2: size is a text in quotes, but must be an integer",
		`{"size": 1.5}`:       "line 1: size is 1.5, but must be an integer in the usual range",
		"{\"boxes\": [{},\n{},\n{\"bbox\": [1, [2]]}]}": "line 3: boxes[2].bbox[1] is a list, but must be a number",
		"{\"boxes\": [\n{\"bbox\": {}}]}":               "line 2: boxes[0].bbox is an object, but must be a list",
		"[]":                                            "line 1: it is a list, but must be an object",
		"{\"size\": 3,\n}":                              "line 2: invalid character '}' looking for beginning of object key string",
		`{"size": 3`:                                    "it is truncated: unexpected EOF",
		"":                                              "it is truncated: unexpected EOF",
		"{}\n{}":                                        "line 2: extra data after the JSON value",
	} {
		var file struct {
			Size  *int
			Boxes []struct{ Bbox corners }
		}
		if got := fmt.Sprint(schema.One([]byte(text), &file)); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
