package serve_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/cluster"
	"pupil/coordinator/run/upload"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checksum"
	"pupil/storage/location"
	"pupil/storage/served"
)

type unseen struct{}

func (unseen) Set(int, int) {}
func (unseen) Close()       {}

func sumOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// TestUploadsKeepTheirContent uploads a dataset, a model and a model of the hub. No role can change any of their files through the API. If a file is
// damaged in the storage itself, its readers say so, and the next upload replaces it.
func TestUploadsKeepTheirContent(t *testing.T) {
	const examples = "../../deploy/examples/"
	c, ctx, hub := newCluster(t, 1), t.Context(), testhub.Use(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	model := map[string][]byte{}
	for _, name := range []string{"config.json", "model.safetensors"} {
		model[name] = testfile.Read(t, filepath.Join(examples, "fashion-teacher", name))
	}
	spec := c.submission("a").Spec
	var err error
	spec.Dataset.Train, err = location.FromPath(examples + "fashion-mnist/test")
	must(err)
	spec.Student.Init, err = location.FromPath(examples + "fashion-teacher")
	must(err)
	spec.Teacher = &job.Teacher{Model: "hf://acme/net@" + hub.Publish("acme/net", testhub.Model{Files: model}), SHA256: sumOf(model["model.safetensors"])}

	var said strings.Builder
	submitter, admin := c.as(cluster.Submitter), c.as(cluster.Admin)
	u := upload.Uploader{Client: submitter, Notice: func(text string) { said.WriteString(text + "\n") }, Meter: func(string, string) task.Progress { return unseen{} }}
	info, err := submitter.Storage(ctx)
	must(err)
	u.Storage = *info
	moved, copies, err := u.Inputs(ctx, spec, true)
	must(err)
	read := func() error {
		b, err := buckets.Open(ctx, moved.Dataset.Train)
		must(err)
		d, err := dataset.Open(ctx, b)
		for i := 0; err == nil && i < d.Count(); i++ {
			_, _, err = d.Sample(ctx, i)
		}
		_, local := lookup.Open(ctx, moved.Student.Init, weights.Options{})
		b, _ = buckets.Open(ctx, copies.Teacher)
		_, fromHub := lookup.Open(ctx, spec.Teacher.Model, weights.Options{Copy: b})
		return errors.Join(err, local, fromHub)
	}
	must(read())
	root, err := buckets.Open(ctx, info.URL)
	must(err)
	files, err := root.List(ctx, "@inputs/")
	must(err)
	for _, o := range files {
		original, err := storage.ReadAll(ctx, root, o.Key, o.Size)
		must(err)
		other := bytes.Clone(original)
		for i := len(other) / 2; i < len(other); i++ {
			other[i] ^= 1
		}
		for _, client := range []*served.Client{submitter, admin} {
			if err := storage.WriteAll(ctx, client.Bucket(served.FilesPath), o.Key, other); !errors.Is(err, storage.ErrExists) {
				t.Errorf("overwriting %s: %v", o.Key, err)
			}
		}
		must(storage.WriteAll(ctx, submitter.Bucket(served.FilesPath), o.Key, original))
		must(storage.WriteAll(ctx, root, o.Key, other))
		if err := read(); err == nil || !strings.Contains(err.Error(), o.Key) {
			t.Errorf("reading a damaged %s: %v", o.Key, err)
		}
		said.Reset()
		_, _, err = u.Inputs(ctx, spec, true)
		if now, _ := storage.ReadAll(ctx, root, o.Key, o.Size); err != nil || !bytes.Equal(now, original) || strings.Count(said.String(), "is damaged") != 1 {
			t.Fatalf("%s is not replaced: %v\n%s", o.Key, err, &said)
		}
	}

	// An upload of a hub model that has stopped before its last file, and is damaged.
	folder, _ := location.Relative(copies.Teacher, info.URL)
	must(errors.Join(root.Delete(ctx, folder+"/"+checksum.Source), storage.WriteAll(ctx, root, folder+"/config.json", nil)))
	_, _, err = u.Inputs(ctx, spec, true)
	must(errors.Join(err, read()))

	// Earlier releases upload no list.
	folder, _ = location.Relative(moved.Student.Init, info.URL)
	must(root.Delete(ctx, folder+"/"+checksum.List))
	must(read())
	large := make([]byte, 9<<20)
	pack := "features/" + strings.Repeat("a", 32) + "/" + sumOf(large) + ".f16"
	must(storage.WriteAll(ctx, root, pack, nil))
	remote := submitter.Bucket(served.FilesPath)
	for _, key := range []string{folder + "/config.json", pack, strings.Replace(pack, "aaaa", "bbbb", 1)} {
		if err := storage.WriteAll(ctx, remote, key, []byte("other")); !errors.Is(err, storage.ErrExists) {
			t.Errorf("overwriting %s: %v", key, err)
		}
	}
	must(storage.WriteAll(ctx, remote, pack, large))
	if sum, err := remote.Sum(ctx, pack); sum != sumOf(large) {
		t.Errorf("the features have the sum %q: %v", sum, err)
	}

	in := c.submission("b")
	in.Storage = moved.Dataset.Train
	if _, err := c.client.Submit(ctx, in); err == nil || !strings.Contains(err.Error(), "an upload that the run would write to") {
		t.Errorf("a run in an upload: %v", err)
	}
}

// TestUploadedTextTowers: a teacher from the hub takes its text tower to the cluster only if it reads words.
func TestUploadedTextTowers(t *testing.T) {
	c, ctx, hub := newCluster(t, 1), t.Context(), testhub.Use(t)
	files := map[string][]byte{}
	paths, _ := filepath.Glob(testmodel.Reader(t, "siglip", "../../internal/zoo/tokenizer/testdata/siglip") + "/*") // the pattern is valid
	for _, path := range paths {
		files[filepath.Base(path)] = testfile.Read(t, path)
	}
	u := upload.Uploader{Client: c.as(cluster.Submitter), Notice: func(string) {}, Meter: func(string, string) task.Progress { return unseen{} }}
	info, err := u.Client.Storage(ctx)
	if err != nil {
		t.Fatal(err)
	}
	u.Storage = *info
	reads := func(address, uploaded string) bool {
		b, err := buckets.Open(ctx, uploaded)
		if err != nil {
			t.Fatal(err)
		}
		whole, err := checksum.Of(ctx, b, "model.safetensors")
		if err != nil {
			t.Fatalf("%s: %v", address, err)
		}
		return whole == sumOf(files["model.safetensors"])
	}
	publish := func(name string) string { return "hf://" + name + "@" + hub.Publish(name, testhub.Model{Files: files}) }
	teacher := &job.Teacher{Model: publish("acme/first")}
	teacher.Second.Model = publish("acme/second")
	for _, want := range []struct {
		head          job.Head
		first, second bool
	}{{job.Head{}, false, false}, {job.Head{Prompt: "a {}"}, true, false}, {job.Head{Prompt: "a {}", Detect: true, Crops: 2}, true, true}} {
		teacher.Head = want.head
		spec := c.submission("a").Spec
		spec.Teacher = teacher
		_, copies, err := u.Inputs(ctx, spec, true)
		if err != nil {
			t.Fatal(err)
		}
		if first, second := reads(teacher.Model, copies.Teacher), reads(teacher.Second.Model, copies.Second); first != want.first || second != want.second {
			t.Errorf("text towers: %v and %v, want %+v", first, second, want)
		}
	}
}
