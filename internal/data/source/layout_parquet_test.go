package source_test

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

type embedded struct {
	Bytes []byte `parquet:"bytes,optional"`
	Path  string `parquet:"path,optional"`
}

type example[L any] struct {
	Image embedded `parquet:"image"`
	Label L        `parquet:"label"`
}

func parquetFile[R any](t testing.TB, rows ...R) []byte {
	var b bytes.Buffer
	features := `{"info":{"features":{"image":{"_type":"Image"},"label":{"names":["dog","cat"],"_type":"ClassLabel"}}}}`
	if _, numbers := any(rows).([]example[float64]); numbers {
		features = "{}"
	}
	if err := parquet.Write(&b, rows, parquet.KeyValueMetadata("huggingface", features), parquet.Compression(&parquet.Snappy), parquet.MaxRowsPerRowGroup(3)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func rowsOf[L any](t testing.TB, labels ...L) []byte {
	var rows []example[L]
	for i, label := range labels {
		rows = append(rows, example[L]{embedded{grey(t, 3, uint8(i)), []string{"", "x.png"}[i%2]}, label})
	}
	return parquetFile(t, rows...)
}

func TestParquet(t *testing.T) {
	type row struct {
		File  string `parquet:"file_name"`
		Label int    `parquet:"label"`
	}
	whole, image := rowsOf(t, 0, 1, 1, 0), grey(t, 3, 1)
	for name, tt := range map[string]struct {
		files      map[string][]byte
		want, says string
	}{
		"splits": {
			map[string][]byte{"data/train-00000-of-00002.parquet": rowsOf(t, 0, 0), "data/train-00001-of-00002.parquet": rowsOf(t, 1, 1), "data/test-0.parquet": whole},
			splitPets, "3 Parquet files",
		},
		"hidden labels": {map[string][]byte{"train/0.parquet": whole, "test/0.parquet": rowsOf(t, -1), "card.png": image}, "train " + pets + "; test ?=1", "left out"},
		"metadata":      {map[string][]byte{"metadata.parquet": parquetFile(t, row{"1.png", 1}, row{"2.png", 0}), "1.png": image, "2.png": image}, "cat=1 dog=1", "metadata"},
		"tags":          {map[string][]byte{"a.parquet": rowsOf(t, []int{0, 1}, []int{1})}, "error", `"dog" and "cat"`},
		"numbers":       {map[string][]byte{"a.parquet": rowsOf(t, 0.5, 2.25, 7.5)}, "error", "numbers to predict"},
		"cut off":       {map[string][]byte{"a.parquet": whole[:len(whole)-9]}, "error", "download it again"},
	} {
		root := filepath.Join(t.TempDir(), "set")
		for file, data := range tt.files {
			testfile.Write(t, filepath.Join(root, file), data)
		}
		for _, place := range []string{root, archives(t, root)[0]} {
			if got, said := understood(t, place, source.Options{}); got != tt.want || !strings.Contains(said, tt.says) {
				t.Errorf("%s: %s, and says %s; want %s and %q", name, got, said, tt.want, tt.says)
			}
		}
	}
	file := filepath.Join(t.TempDir(), "train.parquet")
	testfile.Write(t, file, whole)
	s := open(t, file)
	defer s.Close()
	for i, m := range s.Images {
		if class := []string{"dog", "cat", "cat", "dog"}[i]; s.Classes[m.Label] != class || !bytes.Equal(read(t, m), grey(t, 3, uint8(i))) {
			t.Errorf("row %d: %+v of %q; want its own image, and %s", i, m, s.Classes, class)
		}
	}
}

func TestDamagedParquet(t *testing.T) {
	whole := rowsOf(t, 1, 0, 0, 1)
	for name, data := range map[string][]byte{
		"empty":            nil,
		"only the magic":   whole[:4],
		"cut off":          whole[:len(whole)/2],
		"a damaged magic":  append([]byte("XXXX"), whole[4:]...),
		"a damaged header": append([]byte("PAR1\xff\xff\xff\xff"), whole[8:]...),
	} {
		file := filepath.Join(t.TempDir(), "train.parquet")
		testfile.Write(t, file, data)
		if _, err := source.Open(t.Context(), file, source.Options{}); err == nil || !strings.Contains(err.Error(), "Parquet file is damaged") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
