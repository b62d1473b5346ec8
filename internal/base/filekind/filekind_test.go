package filekind_test

import (
	"archive/zip"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/filekind"
	"pupil/internal/tools/testfile"
)

// zipped is an archive of files that have the same size.
func zipped(t *testing.T, size int, names ...string) string {
	t.Helper()
	var b strings.Builder
	w := zip.NewWriter(&b)
	for _, name := range names {
		f, err := w.CreateHeader(&zip.FileHeader{Name: name})
		if err == nil {
			_, err = f.Write(make([]byte, size))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestOf(t *testing.T) {
	for want, files := range map[filekind.Kind][]string{
		filekind.Unknown:     {"\x01\x02,a\nb,c"},
		filekind.Safetensors: {"\x00\x00\x01\x00\x00\x00\x00\x00{", "\x80\x02\x00\x00\x00\x00\x00\x00{"},
		filekind.Torch:       {zipped(t, 1, "a/data.pkl", "a/data/0", "a/version")},
		filekind.NPZ:         {zipped(t, 1, "x.npy", "y.npy")},
		filekind.Zip:         {zipped(t, 1, "x.npy", "a.png"), "PK\x03\x04"},
		filekind.Workbook:    {zipped(t, 1, "[Content_Types].xml", "xl/workbook.xml")},
		filekind.ONNX:        {"\x08\x08\x12\x07pytorch"},
		filekind.Table:       {"a,b\r\n1,2", "\ufeff;x\na;1", "a\tb\n1\t2", strings.Repeat("0.5,", 20_000)},
		filekind.JSON:        {"{\n \"a\": 1,\n \"b\": 2,", "\xff\xfe[\x001\x00]\x00"},
		filekind.JSONLines:   {"{\"a\":1}\n{\"a\":2}"},
		filekind.Job:         {"name: a\ndataset:\n  train: b"},
		filekind.YOLO:        {"train: images\nnames: [a, b]"},
		filekind.YAML:        {"a: [1, 2]\nb: [3, 4"},
		filekind.Key:         {"-----BEGIN EC PRIVATE KEY-----\n"},
		filekind.Text:        {"cat\ndog", "Hello, world"},
	} {
		for _, data := range files {
			if got := filekind.Of([]byte(data)); got != want {
				t.Errorf("%.40q is %q, want %q", data, got, want)
			}
		}
	}
}

func TestExplainFile(t *testing.T) {
	cause, file := io.ErrUnexpectedEOF, filepath.Join(t.TempDir(), "large")
	testfile.Write(t, file, []byte(zipped(t, 2<<20, "a/data.pkl", "a/version")))
	if err := filekind.ExplainFile(cause, file, filekind.AsDataset); !errors.Is(err, cause) || !strings.Contains(err.Error(), "large: it is a PyTorch file, not") {
		t.Errorf("a wrong file: %v", err)
	}
	for _, path := range []string{file, filepath.Dir(file), ""} {
		if err := filekind.ExplainFile(cause, path, filekind.AsModel); err != cause {
			t.Errorf("%q: %v, want the reader's own error", path, err)
		}
	}
}

func FuzzOf(f *testing.F) {
	for _, seed := range []string{"", "PK\x03\x04PK\x01\x02" + strings.Repeat("\xff", 50), "\xff\xff\xff\xff\x00\x00\x00\x00{", "\xff\xff\xff\xffftypheic"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if kind := filekind.Of(data); (kind == filekind.Image) != filekind.IsImage(data) {
			t.Errorf("Of says %q, and IsImage disagrees", kind)
		}
	})
}
