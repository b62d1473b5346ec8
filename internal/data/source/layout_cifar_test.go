package source_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/tools/testfile"
)

// The files of CIFAR's version for Python are pickles of protocol 2 that Python 2 wrote. These functions write the same instructions.

func pickledText(s string) string {
	if len(s) < 256 {
		return "U" + string([]byte{byte(len(s))}) + s
	}
	return "T" + string(binary.LittleEndian.AppendUint32(nil, uint32(len(s)))) + s
}

func pickledNumber(n int) string {
	return "J" + string(binary.LittleEndian.AppendUint32(nil, uint32(n)))
}

func pickledList[T any](write func(T) string, values ...T) string {
	out := "]("
	for _, v := range values {
		out += write(v)
	}
	return out + "e"
}

// pickledArray is numpy's array of so many rows of bytes.
func pickledArray(rows int, data string) string {
	return "cnumpy.core.multiarray\n_reconstruct\nq\x03cnumpy\nndarray\nq\x04K\x00\x85U\x01b\x87Rq\x05(K\x01" +
		pickledNumber(rows) + pickledNumber(len(data)/rows) + "\x86cnumpy\ndtype\nq\x06U\x02u1K\x00K\x01\x87Rq\x07(K\x03U\x01|NNN" +
		"J\xff\xff\xff\xffJ\xff\xff\xff\xffK\x00tb\x89" + pickledText(data) + "tb"
}

// pickledDict has keys and values in turn, the values pickled already.
func pickledDict(entries ...string) string {
	out := "\x80\x02}q\x01("
	for i := 0; i < len(entries); i += 2 {
		out += pickledText(entries[i]) + entries[i+1]
	}
	return out + "u."
}

// versions are the same images in both versions of CIFAR-10 or CIFAR-100, by file.
func versions(fine bool) (binaryFiles, pickles entries) {
	s := random.New(random.PurposeTest, 10)
	files, names := []string{"data_batch_1", "data_batch_2", "test_batch"}, []string{"airplane", "automobile", "bird"}
	if fine {
		files, names = []string{"train", "test"}, []string{"apple", "aquarium_fish", "baby"}
	}
	for k, file := range files {
		const count = 4
		var records, pixels []byte
		var labels []int
		for i := range count {
			label := (i + k) % len(names)
			if fine {
				records = append(records, 7) // the coarse class
			}
			records, labels = append(records, byte(label)), append(labels, label)
			for range 3072 {
				v := byte(s.IntN(256))
				records, pixels = append(records, v), append(pixels, v)
			}
		}
		key := "labels"
		if fine {
			key = "fine_labels"
		}
		binaryFiles = append(binaryFiles, file+".bin", string(records))
		pickles = append(pickles, file, pickledDict("batch_label", pickledText("batch 1 of 5"), key, pickledList(pickledNumber, labels...),
			"data", pickledArray(count, string(pixels)), "coarse_labels", pickledList(pickledNumber, 7, 7, 7, 7)))
	}
	if fine {
		binaryFiles = append(binaryFiles, "fine_label_names.txt", strings.Join(names, "\n")+"\n")
		return binaryFiles, append(pickles, "meta", pickledDict("coarse_label_names", pickledList(pickledText, "fish"),
			"fine_label_names", pickledList(pickledText, names...)))
	}
	binaryFiles = append(binaryFiles, "batches.meta.txt", strings.Join(names, "\n")+"\n\n")
	return binaryFiles, append(pickles, "batches.meta", pickledDict("label_names", pickledList(pickledText, names...)), "readme.html", "<meta>")
}

// contents are the classes and images of a place's splits.
func contents(t *testing.T, place string) (all [2]string) {
	t.Helper()
	splits, err := source.Splits(t.Context(), place)
	if err != nil || len(splits) != 2 || splits[0].Name != splitname.Train || splits[1].Name != splitname.Test {
		t.Fatalf("%s: %v, %v", place, splits, err)
	}
	for i, split := range splits {
		s := open(t, split.Place)
		all[i] = fmt.Sprintln(s.Classes)
		for k, name := range imageNames(s, s.Images) {
			all[i] += fmt.Sprintln(name, sha256.Sum256(read(t, s.Images[k])))
		}
	}
	return all
}

// Both versions of CIFAR give the same datasets, unpacked and in archives.
func TestVersionsOfCIFAR(t *testing.T) {
	for _, fine := range []bool{false, true} {
		inBinary, inPickles := versions(fine)
		var want [2]string
		for i, files := range []entries{inBinary, inPickles} {
			folder, below := t.TempDir(), entries{}
			for k := 0; k < len(files); k += 2 {
				testfile.Write(t, filepath.Join(folder, files[k]), []byte(files[k+1]))
				below = append(below, "cifar/"+files[k], files[k+1])
			}
			packed := filepath.Join(t.TempDir(), "cifar.tar.gz")
			testfile.Write(t, packed, testfile.Gzip(t, tarred(t, below)))
			archived := filepath.Join(t.TempDir(), "cifar.zip")
			testfile.Write(t, archived, zipped(t, below))
			for _, place := range []string{folder, packed, archived} {
				got := contents(t, place)
				if i == 0 && place == folder {
					want = got
				}
				if got != want {
					t.Errorf("%s: got\n%s\nwant\n%s", place, got, want)
				}
			}
		}
		name := "airplane/"
		if fine {
			name = "aquarium_fish/"
		}
		if !strings.Contains(want[0], name) {
			t.Errorf("no class is named %s:\n%s", name, want[0])
		}
	}
}

// What is wrong with a pickle is reported, and nothing that is in it runs.
func TestPickledBatchRefuses(t *testing.T) {
	made := filepath.Join(t.TempDir(), "made")
	one := strings.Repeat("\x01", 3072)
	labels := func(n ...int) string { return pickledList(pickledNumber, n...) }
	good := pickledDict("labels", labels(1), "data", pickledArray(1, one))
	for want, data := range map[string]string{
		"download it again":                 good[:len(good)/2],
		`lacks CIFAR's "data" and "labels"`: pickledDict("state_dict", "}"),
		"not a dict":                        "\x80\x02].",
		"neither bytes nor a numpy array":   pickledDict("labels", labels(1), "data", "cos\nsystem\n"+pickledText("touch "+made)+"\x85R"),
		"for 2 labels":                      pickledDict("labels", labels(1, 1), "data", pickledArray(1, one)),
		"1000 values per image":             pickledDict("labels", labels(1), "data", pickledArray(1, one[:1000])),
		"-1, which is not a class index":    pickledDict("labels", labels(-1), "data", pickledArray(1, one)),
		"1999999999, which is not a class":  pickledDict("labels", labels(1999999999), "data", pickledArray(1, one)),
		"fewer elements":                    strings.Replace(good, pickledNumber(3072), pickledNumber(1<<30), 1),
	} {
		place := filepath.Join(t.TempDir(), "data_batch_1")
		testfile.Write(t, place, []byte(data))
		if _, err := source.Open(t.Context(), place, source.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := os.Stat(made); !errors.Is(err, os.ErrNotExist) {
		t.Error("a command was run")
	}
}

func FuzzPickledBatch(f *testing.F) {
	_, files := versions(true)
	for i := 1; i < len(files); i += 2 {
		f.Add([]byte(files[i]))
	}
	f.Add([]byte(pickledDict("labels", pickledArray(1, "\x01"), "data", pickledText(strings.Repeat("a", 12)))))
	f.Fuzz(func(t *testing.T, data []byte) {
		if !bytes.HasPrefix(data, []byte("\x80\x02")) {
			return
		}
		place := filepath.Join(t.TempDir(), "train")
		testfile.Write(t, place, data)
		s, err := source.Open(t.Context(), place, source.Options{})
		if err != nil {
			return
		}
		for _, m := range s.Images {
			if m.Label < 0 || m.Label >= len(s.Classes) {
				t.Errorf("%s has the label %d of %d classes", m.Origin, m.Label, len(s.Classes))
			}
			read(t, m)
		}
	})
}
