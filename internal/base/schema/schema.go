// Package schema reads JSON files and messages that another build may have written. As docs/guarantees.md specifies, it ignores unknown fields and
// rejects unknown versions.
package schema

import (
	"encoding/json"
	"errors"
	"fmt"

	"pupil/internal/base/plain"
	"pupil/internal/base/version"
)

// ErrNewer means that the data is intact, but needs a newer build.
var ErrNewer = errors.New("from a newer build")

// Decode decodes a JSON object whose field "version" must be the one that this build reads; without the field it is 0.
func Decode(data []byte, reads int, v any) error {
	var head struct { // first: another version may have fields of other types
		Version    int `json:"version"`
		Build      any `json:"code_version"`
		Provenance any `json:"provenance"`
	}
	if err := One(data, &head); err != nil {
		return err
	}
	if err := Check(head.Version, reads, reads); errors.Is(err, ErrNewer) {
		if p, ok := head.Provenance.(map[string]any); ok {
			head.Build = p["code_version"]
		}
		if build, ok := head.Build.(string); ok {
			return fmt.Errorf("%w; use build %s, which wrote it, or a newer one", err, plain.Text(build))
		}
		return fmt.Errorf("%w; use the newer one", err)
	} else if err != nil {
		return err
	}
	return One(data, v)
}

// Check rejects a version outside the supported range.
func Check(got, oldest, newest int) error {
	reads := fmt.Sprintf("version %d", newest)
	if oldest < newest {
		reads = fmt.Sprintf("versions %d to %d", oldest, newest)
	}
	switch {
	case got > newest:
		return fmt.Errorf("version %d is %w; this build, %s, reads %s", got, ErrNewer, version.String(), reads)
	case got < oldest:
		return fmt.Errorf("version %d is not supported by this build, %s, which reads %s", got, version.String(), reads)
	}
	return nil
}

// Config decodes a network's config.json. A file without provenance may be hand-written, so it is decoded strictly, as by Typed.
func Config(data []byte, v any) error {
	var c struct {
		Provenance json.RawMessage `json:"provenance"`
	}
	if One(data, &c) == nil && c.Provenance != nil {
		return DecodeWithTask(data, 0, v)
	}
	if err := Typed(data, v); err != nil {
		return err
	}
	return DecodeWithTask(data, 0, &struct{}{}) // checks the version
}

// ForTask returns the version of a file that may name a task. Naming one raises it, so that builds which know only classes refuse the file.
func ForTask(base int, task string) int {
	if task == "" {
		return base
	}
	return base + 1
}

// DecodeWithTask is Decode for a file whose version is ForTask of its field "task".
func DecodeWithTask(data []byte, base int, v any) error {
	var head struct {
		Task string `json:"task"`
	}
	_ = One(data, &head) // Decode reports what is wrong
	return Decode(data, ForTask(base, head.Task), v)
}
