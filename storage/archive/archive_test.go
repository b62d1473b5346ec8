package archive_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"pupil/storage/archive"
)

func Example() {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	fmt.Fprint(z, "a text")
	z.Close()
	r, err := archive.Unpack(&packed)
	if err != nil {
		fmt.Println(err)
		return
	}
	text, err := io.ReadAll(r)
	fmt.Println(string(text), err)
	// Output: a text <nil>
}

// packed are texts in every kind of compression. The standard library does not write bzip2: the bytes are those of bzip2(1).
func packed(t testing.TB, text string) map[string][]byte {
	t.Helper()
	all := map[string][]byte{"none": []byte(text)}
	for name, open := range map[string]func(io.Writer) (io.WriteCloser, error){
		"gzip": func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil },
		"xz":   func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) },
		"zstd": func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) },
	} {
		var b bytes.Buffer
		w, err := open(&b)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		all[name] = b.Bytes()
	}
	return all
}

const bzipped = "425a68393141592653592b4997fd0000024180001000244200200030cd00c3450d8e2ee48a70a12056932ffa" // "pupil\n"

func TestUnpack(t *testing.T) {
	text := strings.Repeat("pictures of cats. ", 1000)
	for name, data := range packed(t, text) {
		r, err := archive.Unpack(bytes.NewReader(data))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, err := io.ReadAll(r); err != nil || string(got) != text {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
		if archive.Compressed(data) != (name != "none") {
			t.Errorf("%s: compressed is %v", name, archive.Compressed(data))
		}
	}
	data, err := hex.DecodeString(bzipped)
	if err != nil {
		t.Fatal(err)
	}
	r, err := archive.Unpack(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || string(got) != "pupil\n" {
		t.Errorf("bzip2: %q, %v", got, err)
	}
	huge := packed(t, text)["xz"]
	huge[bytes.IndexByte(huge[13:], 0x21)+13+2] = 40 // the dictionary: 4 GB
	if _, err := archive.Unpack(bytes.NewReader(huge)); err == nil || !strings.Contains(err.Error(), "dictionary of 4095 MB") {
		t.Errorf("a dictionary of 4 GB: %v", err)
	}
}

// zipped is an archive with the same text in files of several methods and names.
func zipped(t testing.TB) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	w.RegisterCompressor(93, zstd.ZipCompressor())
	for _, h := range []zip.FileHeader{
		{Name: "stored.txt"},
		{Name: "a/deflated.txt", Method: zip.Deflate},
		{Name: `b\windows.txt`, Method: 93},
		{Name: "caf\x82.txt", NonUTF8: true},
		{Name: "folder/"},
	} {
		f, err := w.CreateHeader(&h)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(h.Name, "/") {
			fmt.Fprint(f, "pupil")
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func sections(data []byte) func(offset, length int64) (io.ReadCloser, error) {
	return func(offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(io.NewSectionReader(bytes.NewReader(data), offset, length)), nil
	}
}

func TestZip(t *testing.T) {
	data := zipped(t)
	files, err := archive.Zip(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range files {
		r, err := f.Open(sections(data))
		if err != nil {
			t.Fatalf("%s: %v", f.Name, err)
		}
		if text, err := io.ReadAll(r); err != nil || string(text) != "pupil" || f.Size != 5 {
			t.Errorf("%s: %q, %v", f.Name, text, err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
		names = append(names, f.Name)
	}
	if got := strings.Join(names, " "); got != "stored.txt a/deflated.txt b/windows.txt caf\x82.txt" {
		t.Errorf("names %s", got)
	}

	damaged := bytes.Replace(data, []byte("pupil"), []byte("pupal"), 1)
	r, err := files[0].Open(sections(damaged))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(r); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("a damaged file: %v", err)
	}
	if _, err := archive.Zip(bytes.NewReader(data[:50]), 50); err == nil {
		t.Error("half an archive was read")
	}
	if !archive.IsZip(data) || archive.IsZip([]byte("P6")) {
		t.Error("zip archives are not told from others")
	}
}

func FuzzUnpack(f *testing.F) {
	for _, data := range packed(f, "pictures") {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := archive.Unpack(bytes.NewReader(data)); err == nil {
			content, _ := io.ReadAll(io.LimitReader(r, 1<<20))
			if !archive.Compressed(data) && !bytes.Equal(content, data[:min(len(data), 1<<20)]) {
				t.Error("a file that is not compressed has changed")
			}
		}
	})
}

func FuzzZip(f *testing.F) {
	f.Add(zipped(f))
	f.Fuzz(func(t *testing.T, data []byte) {
		files, _ := archive.Zip(bytes.NewReader(data), int64(len(data)))
		for _, file := range files {
			if r, err := file.Open(sections(data)); err == nil {
				if n, _ := io.Copy(io.Discard, io.LimitReader(r, 1<<20)); n > file.Size {
					t.Errorf("%s gives %d bytes, and is said to have %d", file.Name, n, file.Size)
				}
			}
		}
	})
}
