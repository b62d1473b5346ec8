package hubref_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/hubref"
)

var spellings = map[string]hubref.Ref{
	"hf://timm/resnet18.a1_in1k":    {Repo: "timm/resnet18.a1_in1k"},
	"hf://a/b/":                     {Repo: "a/b"},
	"hf://models/a/b@v1.0":          {Repo: "a/b", Revision: "v1.0"},
	"hf://a/b@refs/pr/12/sub/x.pth": {Repo: "a/b", Revision: "refs/pr/12", Path: "sub/x.pth"},
	"hf://a/b@new%2Fidea":           {Repo: "a/b", Revision: "new/idea"},
	"hf://a/b/my%20file.pth":        {Repo: "a/b", Path: "my file.pth"},
	"hf-hub:a/b@main":               {Repo: "a/b", Revision: "main"},
	"hf_hub:a/b":                    {Repo: "a/b"},
	"timm/b":                        {Repo: "timm/b"},
	"a/b@v2":                        {Repo: "a/b", Revision: "v2"},
	"https://huggingface.co/a/b?library=timm#usage":              {Repo: "a/b"},
	"huggingface.co/a/b/":                                        {Repo: "a/b"},
	"https://hf.co/a/b/tree/v1":                                  {Repo: "a/b", Revision: "v1"},
	"https://huggingface.co/a/b/tree/refs%2Fpr%2F3":              {Repo: "a/b", Revision: "refs/pr/3"},
	"https://www.huggingface.co/a/b/blob/main/model.safetensors": {Repo: "a/b", Revision: "main", Path: "model.safetensors"},
	"https://huggingface.co/a/b/resolve/main/x.bin?download=1":   {Repo: "a/b", Revision: "main", Path: "x.bin"},
}

func TestSpellings(t *testing.T) {
	for address, want := range spellings {
		if got, err := hubref.Parse(address); err != nil || got != want || !hubref.Names(address, t.TempDir()) {
			t.Errorf("%s: got %+v, %v", address, got, err)
		}
	}
}

func TestBadNames(t *testing.T) {
	for address, want := range map[string]string{
		"hf://":                                  "an owner and a name",
		"hf://resnet":                            "an owner and a name",
		"hf://a/b@":                              "no revision",
		"hf://a/..":                              "letters",
		"hf://a--b/c":                            "letters",
		"hf://a/b@..%2F..%2Fx":                   "not a valid revision",
		"hf://a/b/../c":                          "not a valid revision or path",
		"hf://datasets/a/b":                      "datasets",
		"https://huggingface.co/spaces/a/b":      "spaces",
		"https://huggingface.co/a/b/discussions": "neither",
		"https://huggingface.co/a?token=secret":  "an owner and a name",
	} {
		if _, err := hubref.Parse(address); !errors.Is(err, hubref.ErrName) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

func TestPathsAreNoNames(t *testing.T) {
	folder := t.TempDir()
	testfile.Write(t, filepath.Join(folder, "runs", "two"), nil)
	for _, path := range []string{
		"runs/one", "cars/best", "acme/net", "timm/student", "run/student", "a/b.pth", "a/b.SafeTensors", "a/job.yaml", "a/b/", "a/b/c", "a", "./a", "../a", "/a/b", "~/a", "a b/c", `a\b`, "C:/a",
		"models/a/b", "s3://a/b", "https://huggingface.co.example/a/b",
	} {
		if hubref.Names(path, folder) {
			t.Errorf("%s is taken for a name", path)
		}
	}
}

func TestWithin(t *testing.T) {
	const address = "hf://ours/net@v1/sub/x.pth"
	for prefix, want := range map[string]bool{
		"hf://": true, "hf://ours": true, "hf://ours/": true, "hf://ours/net": true, "hf://ours/net@v1": true, "hf://ours/net/sub": true, address: true,
		"hf://our": false, "hf://ours/ne": false, "hf://ours/net@v2": false, "hf://ours/net/su": false, "hf://theirs": false,
	} {
		if hubref.Within(address, prefix) != want {
			t.Errorf("%s: want %v", prefix, want)
		}
	}
	for _, other := range []string{"ours/net", "hf://ours/../theirs/net", "s3://ours/net", "file:///ours/net"} {
		if hubref.Within(other, "hf://ours") || hubref.Within(other, "hf://") {
			t.Errorf("%s is within", other)
		}
	}
}

// TestMutatedNames: whatever is accepted stays inside of the cache, and its canonical form means the same.
func TestMutatedNames(t *testing.T) {
	pieces := []string{"/", "@", "..", ".", "%2F", "%2e", "%", "\\", ":", "\x00", "?", "#", " ", "é", "refs/pr/1", "models/", "--"}
	for address := range spellings {
		s := random.New(random.PurposeTest, uint64(len(address)))
		for range 500 {
			text := address
			for range 1 + s.IntN(3) {
				at := s.IntN(len(text) + 1)
				text = text[:at] + pieces[s.IntN(len(pieces))] + text[min(len(text), at+s.IntN(3)):]
			}
			r, err := hubref.Parse(text)
			if err != nil {
				continue
			}
			if again, err := hubref.Parse(r.String()); err != nil || again != r {
				t.Fatalf("%q is %+v, and %s is %+v, %v", text, r, r, again, err)
			}
			for _, part := range []string{r.Repo, r.Revision, r.Path} {
				if part != "" && !filepath.IsLocal(part) {
					t.Fatalf("%q is %+v", text, r)
				}
			}
		}
	}
}
