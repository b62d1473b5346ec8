package weights_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

const (
	example     = "../../../deploy/examples/fashion-teacher"
	weightsFile = "model.safetensors"
)

func exampleFiles(t *testing.T) map[string][]byte {
	return map[string][]byte{
		weights.ConfigFile: testfile.Read(t, filepath.Join(example, weights.ConfigFile)), weightsFile: testfile.Read(t, filepath.Join(example, weightsFile)),
	}
}

func open(t *testing.T, address string, o weights.Options) *weights.Model {
	t.Helper()
	m, err := lookup.Open(t.Context(), address, o)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestHubSpellings(t *testing.T) {
	h, files, local := testhub.Use(t), exampleFiles(t), open(t, example, weights.Options{})
	all := maps.Clone(files)
	all["tokenizer.json"], all["sub/"+weightsFile], all["sub/"+weights.ConfigFile] = []byte("{}"), files[weightsFile], files[weights.ConfigFile]
	pinned := "hf://acme/net@" + h.Publish("acme/net", testhub.Model{Files: all, Licence: "mit"})
	if m := open(t, "hf://acme/net", weights.Options{}); !slices.Contains(m.Notes, "the licence of acme/net is mit") {
		t.Errorf("the first download has the notes %q", m.Notes)
	}
	if slices.ContainsFunc(h.Requests(), func(r testhub.Request) bool { return strings.Contains(r.Path, "tokenizer") }) {
		t.Error("a file was downloaded that nobody read")
	}
	t.Setenv("HF_HUB_OFFLINE", "1")
	for _, address := range []string{"acme/net@main", "hf-hub:acme/net", "https://huggingface.co/acme/net/tree/main", pinned} {
		if m := open(t, address, weights.Options{}); m.Digest != local.Digest || m.Pinned() != pinned || m.Licence != "mit" || len(m.Notes) > 0 {
			t.Errorf("%s is %s, with the notes %q", address, m.Pinned(), m.Notes)
		}
	}
	t.Setenv("HF_HUB_OFFLINE", "")
	for _, path := range []string{"/sub", "/sub/" + weightsFile} {
		if m := open(t, "hf://acme/net"+path, weights.Options{}); m.Digest != open(t, example+strings.TrimPrefix(path, "/sub"), weights.Options{}).Digest ||
			m.Pinned() != pinned+path {
			t.Errorf("%s is %s", path, m.Pinned())
		}
	}
}

func TestHubFileOfWeights(t *testing.T) {
	h := testhub.Use(t)
	for names, want := range map[string]string{
		"a.pth README.md":                     "a.pth",
		"pytorch_model.bin model.safetensors": weightsFile,
		"a.pth b.pth":                         "choose one of its other files after a slash: a.pth, b.pth",
		"README.md":                           "contains no weights",
	} {
		files := map[string][]byte{}
		for name := range strings.FieldsSeq(names) {
			files[name] = nil
		}
		m, err := lookup.Locate(t.Context(), "hf://acme/net@"+h.Publish("acme/net", testhub.Model{Files: files}), weights.Options{})
		if err == nil && m.File != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %+v, %v", names, m, err)
		}
	}
}

func TestOddlyNamedWeightsOffline(t *testing.T) {
	testhub.Use(t).Publish("acme/net", testhub.Model{Files: map[string][]byte{"net.safetensors": exampleFiles(t)[weightsFile]}})
	first := open(t, "hf://acme/net", weights.Options{})
	t.Setenv("HF_HUB_OFFLINE", "1")
	if open(t, "hf://acme/net", weights.Options{}).Digest != first.Digest {
		t.Error("offline it is another model")
	}
}

func TestMisspeltPath(t *testing.T) {
	h := testhub.Use(t)
	t.Chdir(t.TempDir())
	testfile.Write(t, "models/two", nil)
	for path, requests := range map[string]int{"timm/one": 1, "runs/one": 0, "cars/best": 0, "models/one": 0, "runs/one.pth": 0, "run/student": 0} {
		_, err := lookup.Open(t.Context(), path, weights.Options{})
		if n := len(h.Requests()); !errors.Is(err, storage.ErrNotFound) || n != requests || n > 0 && !strings.Contains(err.Error(), "no such file or folder") {
			t.Errorf("%s: %d requests: %v", path, n, err)
		}
	}
	h.Inject(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(http.StatusBadGateway) })
	if _, err := lookup.Open(t.Context(), "timm/one", weights.Options{}); !errors.Is(err, storage.ErrNotFound) || len(h.Requests()) != 1 {
		t.Errorf("while the hub is down: %v", err)
	}
}

func TestCopyOfHubModel(t *testing.T) {
	h, files, folder := testhub.Use(t), exampleFiles(t), t.TempDir()
	pinned := "hf://acme/net@" + h.Publish("acme/net", testhub.Model{Files: files, Licence: "mit"})
	o := weights.Options{Copy: testbucket.Folder(t, folder), SHA256: strings.Repeat("0", 64)}
	if err := lookup.Copy(t.Context(), pinned, o); !errors.Is(err, weights.ErrOther) {
		t.Errorf("with another SHA-256: %v", err)
	}
	o.SHA256 = fmt.Sprintf("%x", sha256.Sum256(files[weightsFile]))
	if err := lookup.Copy(t.Context(), pinned, o); err != nil {
		t.Fatal(err)
	}
	original, _ := os.Stat(filepath.Join(h.Cache, "models--acme--net", "blobs", o.SHA256))
	if copied, err := os.Lstat(filepath.Join(folder, weightsFile)); err != nil || !os.SameFile(original, copied) {
		t.Errorf("on the same disk the weights are stored twice: %v", err)
	}

	if err := os.RemoveAll(h.Cache); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HF_HUB_OFFLINE", "1")
	if m := open(t, pinned, o); m.Digest != open(t, example, weights.Options{}).Digest || m.Licence != "mit" || lookup.Copy(t.Context(), pinned, o) != nil {
		t.Error("the copy is another model, or is made again")
	}
	if _, err := lookup.Open(t.Context(), "hf://acme/other", o); !errors.Is(err, hubref.ErrOffline) {
		t.Errorf("the copy is taken for another model: %v", err)
	}
	if _, err := lookup.Open(t.Context(), pinned, weights.Options{Copy: o.Copy, SHA256: strings.Repeat("0", 64)}); !errors.Is(err, weights.ErrOther) {
		t.Errorf("the copy is taken for other weights: %v", err)
	}
	for _, name := range []string{weightsFile, weights.ConfigFile, "source.json"} {
		testfile.Write(t, filepath.Join(folder, name), []byte("{}"))
		if _, err := lookup.Open(t.Context(), pinned, o); err == nil || !strings.Contains(err.Error(), name+" is damaged") {
			t.Errorf("with another %s: %v", name, err)
		}
	}
	if err := lookup.Copy(t.Context(), pinned, o); !errors.Is(err, hubref.ErrOffline) || !strings.Contains(err.Error(), "replace the damaged copy") {
		t.Errorf("a damaged copy without the hub: %v", err)
	}
	t.Setenv("HF_HUB_OFFLINE", "")
	if err := lookup.Copy(t.Context(), pinned, o); err != nil {
		t.Fatal(err)
	}
	open(t, pinned, o)
}
