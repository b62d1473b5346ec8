package schema_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/cluster"
	"pupil/coordinator/history"
	"pupil/internal/base/schema"
	"pupil/internal/data/dataset"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/storage/mem"
	"pupil/storage/safetensors"
)

// released has what the releases' programs have stored, see internal/tools/testcluster.
const released = "../../tools/testcluster/testdata/released/"

// format is one of those that builds read of each other.
type format struct {
	file      string
	versioned bool
	read      func(t *testing.T, data []byte) (any, error)
}

// formatsOf are the files of a release.
func formatsOf(release string) []format {
	return []format{
		{release + "/dataset/manifest.json", true, func(t *testing.T, data []byte) (any, error) {
			d, err := dataset.Open(t.Context(), bucket(t, map[string][]byte{"manifest.json": data}))
			if err != nil {
				return nil, err
			}
			return d.Manifest(), nil
		}},
		{release + "/dataset/shard-00000.json", true, func(t *testing.T, data []byte) (any, error) {
			manifest := bytes.Replace(read(t, release+"/dataset/manifest.json"), sum(read(t, release+"/dataset/shard-00000.json")), sum(data), 1)
			d, err := dataset.Open(t.Context(), bucket(t, map[string][]byte{"manifest.json": manifest, "shard-00000.json": data}))
			if err != nil {
				return nil, err
			}
			return d.Sums(t.Context())
		}},
		{release + "/run/checkpoints/00000004/manifest.json", true, func(t *testing.T, data []byte) (any, error) {
			var e struct{ Manifest json.RawMessage }
			testfile.JSON(t, data, &e)
			data = fmt.Appendf(nil, "{\"sha256\":\"%s\",\"manifest\":%s}\n", sum(e.Manifest), e.Manifest)
			b := bucket(t, map[string][]byte{"checkpoints/00000004/manifest.json": data})
			found, err := checkpoint.List(t.Context(), b)
			if err != nil || len(found) != 1 || found[0].Manifest == nil {
				return nil, fmt.Errorf("%+v, %w", found, err)
			}
			found[0].Manifest.Meta = nil // the trainer's own, as it was written
			return found[0].Manifest, nil
		}},
		{release + "/run/run.json", false, func(_ *testing.T, data []byte) (any, error) { return wire.DecodeRecord(data) }},
		{release + "/run/student/config.json", true, func(t *testing.T, data []byte) (any, error) {
			if _, err := nn.DecodeModelConfig(data); err != nil {
				return nil, err
			}
			return nn.DecodeModelConfig(change(t, data, func(map[string]any, string) {})) // which sorts the keys, since a graph is kept as text
		}},
		{release + "/teacher/config.json", true, func(t *testing.T, data []byte) (any, error) {
			url := t.TempDir()
			for name, content := range map[string][]byte{"config.json": data, "model.safetensors": read(t, release+"/teacher/model.safetensors")} {
				testfile.Write(t, filepath.Join(url, name), content)
			}
			m, err := lookup.Open(t.Context(), url, weights.Options{})
			if err != nil {
				return nil, err
			}
			return m.Config, nil
		}},
		{release + "/history.json", false, func(_ *testing.T, data []byte) (any, error) {
			var f struct{ Series *history.Series }
			err := json.Unmarshal(data, &f)
			again, _ := json.Marshal(f.Series) // NaN is unlike itself
			return string(again), err
		}},
		{release + "/run/student/head.safetensors", false, func(_ *testing.T, data []byte) (any, error) { return model.DecodeHead(data) }},
		{release + "/people.gallery", false, func(_ *testing.T, data []byte) (any, error) { return gallery.Decode(data) }},
	}
}

// TestFormats: of each file and message this build reads what the releases have written, leaves out the fields that a newer build has added, and
// refuses a newer version as that.
func TestFormats(t *testing.T) {
	all := append(slices.Concat(formatsOf("890fa17"), formatsOf("b87f006"), formatsOf("77ab16e"), formatsOf("5ac5353"), formatsOf("4115c1d"), formatsOf("0e08a69"),
		formatsOf("836ba2b"), formatsOf("da100cd"), formatsOf("9104786"), formatsOf("f6a1da3")),
		format{"../../../../../coordinator/cluster/testdata/snapshot.json", true, func(_ *testing.T, data []byte) (any, error) { return cluster.Decode(data) }})
	for _, f := range all {
		t.Run(f.file[:min(60, len(f.file)-1)], func(t *testing.T) {
			data := []byte(f.file)
			if data[0] != '{' {
				data = read(t, f.file)
			}
			want, err := f.read(t, data)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := f.read(t, change(t, data, add)); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("with fields that it does not know: %+v, error %v; want %+v", got, err, want)
			}
			if !f.versioned || bytes.Contains(data, []byte(`"kind":"refused"`)) { // that is the same in all versions
				return
			}
			newer := change(t, data, func(v map[string]any, _ string) {
				if _, inner := v["manifest"]; !inner {
					v["version"] = 99
				}
			})
			_, err = f.read(t, newer)
			if err == nil || !strings.Contains(err.Error(), "version 99 is "+schema.ErrNewer.Error()) ||
				bytes.Contains(data, []byte(`"code_version"`)) && !strings.Contains(err.Error(), "use build "+f.file[:7]) {
				t.Errorf("of version 99: %v", err)
			}
		})
	}
}

// TestJobKeys: a job with a key that this build does not know is another job, unless the key is zero.
func TestJobKeys(t *testing.T) {
	record := change(t, read(t, "890fa17/run/run.json"), func(v map[string]any, path string) {
		if path == ".spec.views" {
			v["blur"] = 0.5
		}
	})
	_, err := wire.DecodeRecord(record)
	if err == nil || !strings.Contains(err.Error(), "written by build 890fa17: job key views.blur is unknown to this build ") {
		t.Errorf("error %v", err)
	}
}

// TestTypedConfig: in a config.json without provenance, which a person has typed, an unknown field is a mistake.
func TestTypedConfig(t *testing.T) {
	typed := change(t, read(t, "890fa17/teacher/config.json"), func(v map[string]any, _ string) { delete(v, "provenance") })
	if _, err := nn.DecodeModelConfig(typed); err != nil {
		t.Fatal(err)
	}
	if _, err := nn.DecodeModelConfig(change(t, typed, add)); err == nil || !strings.Contains(err.Error(), "added_later") {
		t.Errorf("error %v", err)
	}
}

// add gives an object a field of a newer build; one of a job is zero.
func add(v map[string]any, path string) {
	switch {
	case strings.HasSuffix(path, ".health"), strings.HasSuffix(path, ".metrics"), strings.HasSuffix(path, ".columns"): // names and numbers
	case strings.Contains(path, ".graph"): // an unknown field may change what a layer computes, so it is refused
	case strings.Contains(path, ".spec"):
		v["added_later"] = []any{}
	default:
		v["added_later"] = map[string]any{"x": []int{1}}
	}
}

// change calls f with each object of JSON, or with the metadata of a safetensors file, and returns what comes of it.
func change(t *testing.T, data []byte, f func(v map[string]any, path string)) []byte {
	t.Helper()
	if file, err := safetensors.Decode(data); err == nil {
		file.Metadata["added_later"] = "{}"
		out, err := file.Encode()
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var tree map[string]any
	if err := d.Decode(&tree); err != nil {
		t.Fatal(err)
	}
	var walk func(v any, path string)
	walk = func(v any, path string) {
		switch v := v.(type) {
		case map[string]any:
			for key, x := range v {
				walk(x, path+"."+key)
			}
			f(v, path)
		case []any:
			for _, x := range v {
				walk(x, path)
			}
		}
	}
	walk(tree, "")
	out := testfile.Marshal(t, tree)
	return out
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	return testfile.Read(t, released+name)
}

func sum(data []byte) []byte { return fmt.Appendf(nil, "%x", sha256.Sum256(data)) }

func bucket(t *testing.T, files map[string][]byte) *mem.Bucket {
	t.Helper()
	b := mem.New()
	var errs []error
	for name, data := range files {
		errs = append(errs, storage.WriteAll(t.Context(), b, name, data))
	}
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return b
}
