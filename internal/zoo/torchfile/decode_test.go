package torchfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/torchfile"
	"pupil/storage/safetensors"
)

func read(t testing.TB, name string) []byte {
	t.Helper()
	return testfile.Read(t, filepath.Join("testdata", name))
}

// value is a tensor as PyTorch shows it: type, shape and elements.
type value [3]any

var types = map[string]safetensors.DType{
	"float32": safetensors.F32, "float16": safetensors.F16, "bfloat16": safetensors.BF16, "float64": safetensors.F64,
	"int64": safetensors.I64, "int8": safetensors.I8, "bool": safetensors.Bool,
}

func elements(t *testing.T, x safetensors.Tensor) []float64 {
	t.Helper()
	if v, err := x.Float64(); err == nil {
		return v
	}
	v, err := x.Int64()
	if err != nil {
		t.Fatal(err)
	}
	var out []float64
	for _, i := range v {
		out = append(out, float64(i))
	}
	return out
}

// TestFilesOfPyTorch compares what is read with what PyTorch wrote: testdata/make.py makes both.
func TestFilesOfPyTorch(t *testing.T) {
	var want map[string]map[string]value
	testfile.JSON(t, read(t, "values.json"), &want)
	for name, of := range map[string]string{
		"state-zip.pth": "state", "state-legacy.pth": "state", "protocol4.pth": "state", "checkpoint-zip.pth": "net",
		"checkpoint-legacy.pth": "net", "module-zip.pth": "net", "module-legacy.pth": "net", "averaged.pth": "net",
	} {
		f, err := torchfile.Decode(read(t, name))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if len(f.Tensors) != len(want[of]) {
			t.Errorf("%s has %d tensors, want %d", name, len(f.Tensors), len(want[of]))
		}
		for _, x := range f.Tensors {
			w := want[of][x.Name]
			var shape, data []float64
			for _, d := range w[1].([]any) {
				shape = append(shape, d.(float64))
			}
			for _, v := range w[2].([]any) {
				data = append(data, v.(float64))
			}
			same := slices.EqualFunc(x.Shape, shape, func(a int, b float64) bool { return float64(a) == b })
			if x.DType != types[w[0].(string)] || !same || !slices.Equal(elements(t, x), data) {
				t.Errorf("%s: %s is %s %v %v, want %v", name, x.Name, x.DType, x.Shape, elements(t, x), w)
			}
		}
		if _, err := f.Encode(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	whole, old := read(t, "state-zip.pth"), read(t, "state-legacy.pth")
	for want, data := range map[string][]byte{
		"neither a zip":    []byte("version https://git-lfs.github.com/spec/v1\n"),
		"TorchScript":      read(t, "program.pt"),
		"not a state_dict": read(t, "list.pth"),
		"truncated or damaged; download it again": whole[:len(whole)/2],
		"ends inside the tensors":                 old[:len(old)-8],
		"the pickle is truncated":                 old[:len(old)/2],
	} {
		if _, err := torchfile.Decode(data); !errors.Is(err, torchfile.ErrFormat) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// pickled is a file of the older format around a pickle without storages.
func pickled(body string) []byte {
	const begin = "\x80\x02\x8a\x0a\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19.\x80\x02M\xe9\x03.\x80\x02}."
	return []byte(begin + "\x80\x02" + body + ".\x80\x02].")
}

// TestNothingRuns: a pickle that calls a function of the system gives an object that nobody looks into.
func TestNothingRuns(t *testing.T) {
	file := filepath.Join(t.TempDir(), "made")
	body := "cos\nsystem\nX" + string([]byte{byte(len(file) + 6), 0, 0, 0}) + "touch " + file + "\x85R"
	if _, err := torchfile.Decode(pickled(body)); err == nil || !strings.Contains(err.Error(), "an object of os.system") {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
		t.Error("the command was run")
	}
}

// TestMemoryIsBounded: a tensor of one element, repeated 2^60 times, is not written out; a dict that holds itself ends.
func TestMemoryIsBounded(t *testing.T) {
	huge := "\xff\xff\xff\x7f"
	storage := "(X\x07\x00\x00\x00storagectorch\nFloatStorage\nX\x01\x00\x00\x000X\x03\x00\x00\x00cpuK\x01NtQ"
	body := "}X\x01\x00\x00\x00wctorch._utils\n_rebuild_tensor_v2\n(" + storage + "K\x00J" + huge + "J" + huge + "\x86K\x00K\x00\x86\x89}tRs"
	data := pickled(body)
	data = append(data[:len(data)-4], "\x80\x02]X\x01\x00\x00\x000a.\x01\x00\x00\x00\x00\x00\x00\x00abcd"...)
	if _, err := torchfile.Decode(data); err == nil || !strings.Contains(err.Error(), "larger than the file") {
		t.Errorf("got %v", err)
	}
	self := "}q\x00X\x0a\x00\x00\x00state_dicth\x00s"
	if _, err := torchfile.Decode(pickled(self)); err == nil {
		t.Error("a dict that holds itself has weights")
	}
}

func FuzzDecode(f *testing.F) {
	files, err := filepath.Glob("testdata/*.p*t*")
	if err != nil || len(files) < 9 {
		f.Fatal(files, err)
	}
	for _, name := range files {
		f.Add(read(f, filepath.Base(name)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := torchfile.Decode(data)
		if err != nil {
			return
		}
		for _, x := range file.Tensors {
			n, err := x.Len()
			if err != nil || n*x.DType.Size() != len(x.Data) {
				t.Fatalf("%s %v %v has %d bytes", x.Name, x.DType, x.Shape, len(x.Data))
			}
		}
	})
}

// From protocol 4 on, the older format has a frame around its magic number.
func TestFramedMagic(t *testing.T) {
	const number = "\x8a\x0a\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19."
	_, rest, _ := strings.Cut(string(read(t, "state-legacy.pth")), number)
	file := []byte("\x80\x04\x95\x0d\x00\x00\x00\x00\x00\x00\x00" + number + rest)
	if _, err := torchfile.Decode(file); err != nil || !torchfile.Is(file[:32]) {
		t.Errorf("not read: %v", err)
	}
}
