package sweep

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// key distinguishes runs: with another job, other images or another teacher a setting runs again.
type key struct {
	JobDigest string `json:"job_digest"`
	Inputs    string `json:"inputs"` // see readInputs
}

// result is a line of the results.
type result struct {
	Setting string `json:"setting"`
	Seed    int    `json:"seed"`
	key
	Accuracy float64 `json:"accuracy"`
	Seconds  float64 `json:"seconds"` // of training, with the teacher's outputs kept by earlier runs
	Weights  string  `json:"weights_sha256"`
	Version  string  `json:"version"`
}

// results are those of the jobs that have one.
type results map[key]result

// load reads a file of results, one JSON object a line. A file that is not there has none; a last line without an end
// is what a killed program left, and is cut off when the next one is appended.
func load(path string) (results, error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	all := results{}
	for number := 1; ; number++ {
		line, rest, whole := bytes.Cut(data, []byte("\n"))
		if !whole {
			return all, nil
		}
		var r result
		if err := json.Unmarshal(line, &r); err != nil || r.JobDigest == "" {
			return nil, fmt.Errorf("%s:%d: this is not a result (%w); fix or delete the line", path, number, errors.Join(err, errors.New("or it has no job_digest")))
		}
		all[r.key] = r
		data = rest
	}
}

// add appends a result in one write, after the last whole line.
func add(path string, r result) error {
	line, err := json.Marshal(r)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	end := int64(bytes.LastIndexByte(data, '\n') + 1)
	if err := f.Truncate(end); err != nil {
		return err
	}
	if _, err := f.WriteAt(append(line, '\n'), end); err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
