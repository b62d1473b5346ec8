package catalogue

import (
	"context"
	"encoding/json"
	"path"
	"slices"

	"pupil/internal/job/refit"
	"pupil/internal/job/runfile"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// The keys of a student's main files in its run.
const (
	ConfigKey  = wire.StudentFolder + "/" + weights.ConfigFile
	WeightsKey = wire.StudentFolder + "/model.safetensors"
	priorKey   = wire.StudentFolder + "/prior.safetensors"
)

// Student is what the results of a run turn out to be.
type Student struct {
	Step    int    `json:"step"`
	Weights string `json:"weights_sha256"`

	Fault      string   `json:"-"` // why the results are not whole; "": they are
	Unreadable []string `json:"-"` // keys of the files that do not decode
}

// Verify decodes a run's student and summary, and compares the weights with their SHA-256. An error means that the storage has failed.
func Verify(ctx context.Context, run storage.Bucket) (s Student, err error) {
	files, err := run.List(ctx, "")
	if err != nil {
		return s, err
	}
	var hashed []*safetensors.File // the listing has the weights before the prior
	for _, o := range files {
		folder, kind := path.Dir(o.Key), path.Ext(o.Key)
		result := folder == wire.StudentFolder || folder == refit.Folder || o.Key == wire.SummaryName
		if !result || !runfile.Is(o.Key) || kind != ".json" && kind != ".safetensors" {
			continue
		}
		data, err := storage.ReadAll(ctx, run, o.Key, 1<<40)
		if err != nil {
			return s, err
		}
		var f *safetensors.File
		switch {
		case o.Key == ConfigKey:
			err = json.Unmarshal(data, &struct{ Provenance *Student }{&s})
		case kind == ".json":
			err = json.Unmarshal(data, new(json.RawMessage))
		default:
			f, err = safetensors.Decode(data)
		}
		if err != nil {
			s.Fault, s.Unreadable = o.Key+" is cut short or damaged", append(s.Unreadable, o.Key)
		} else if o.Key == WeightsKey || o.Key == priorKey {
			hashed = append(hashed, f)
		}
	}
	for _, key := range []string{ConfigKey, WeightsKey} {
		if !has(files, key) {
			s.Fault = key + " is missing"
		}
	}
	if sum, err := safetensors.Digest(hashed...); s.Fault == "" && s.Weights != "" && (err != nil || sum != s.Weights) {
		s.Fault = "the weights do not match the SHA-256 in " + ConfigKey
	}
	return s, nil
}

// has reports whether a listing has any of some keys.
func has(files []storage.Object, keys ...string) bool {
	return slices.ContainsFunc(files, func(o storage.Object) bool { return slices.Contains(keys, o.Key) })
}
