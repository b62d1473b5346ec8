package command

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/tools/testfile"
)

// A command replaces the user's file only if it is told to, and its own earlier output always.
func TestOwnWorkIsNotReplaced(t *testing.T) {
	const typed = "name,class\n1.png,up\n"
	photos := upsAndDowns(t)
	for _, c := range []struct {
		command func() *cobra.Command
		args    []string
		name    string // of the file that follows them
		file    string // that exists; "": that one
	}{
		{predictCommand, []string{photos, "--csv"}, "labels.csv", ""},
		{extractCommand, []string{photos, "--out"}, "labels.csv", ""},
		{extractCommand, []string{photos, "--out"}, "metadata.jsonl", ""},
		{extractCommand, []string{photos, "--out", filepath.Join(t.TempDir(), "f.npy"), "--names"}, "classes.txt", ""},
		{fitHeadCommand, []string{photos, "--out"}, "model.safetensors", ""},
		{exportCommand, []string{"--out"}, "model.onnx", ""},
		{exportCommand, []string{"--out"}, "model.safetensors", ""},
		{exportCommand, []string{"--for", "tflite", "--out"}, "model.tflite", ""},
		{exportCommand, []string{"--for", "browser", "--out"}, "site", "index.html"},
	} {
		out := filepath.Join(t.TempDir(), c.name)
		file, args := filepath.Join(out, c.file), append(append([]string{teacher}, c.args...), out)
		testfile.Write(t, file, []byte(typed))
		if err := fails(c.command(), args...); !strings.Contains(fmt.Sprint(err), "--replace") || string(read(t, file)) != typed {
			t.Errorf("%q: %v", args, err)
		}
		for _, args := range [][]string{append(args, "--replace"), args} {
			if err := fails(c.command(), args...); err != nil || string(read(t, file)) == typed {
				t.Errorf("%q: %v", args, err)
			}
		}
	}
}

func TestExportKeepsItsSource(t *testing.T) {
	file := filepath.Join(t.TempDir(), "model.safetensors")
	if err := fails(exportCommand(), teacher, "--out", file); err != nil {
		t.Fatal(err)
	}
	if err := fails(exportCommand(), file, "--head", "none", "--out", file); !strings.Contains(fmt.Sprint(err), "--replace") {
		t.Errorf("got %v", err)
	}
}

func TestCorrectedTableIsNotReplaced(t *testing.T) {
	photos := upsAndDowns(t)
	for flag, command := range map[string]func() *cobra.Command{"--csv": predictCommand, "--out": extractCommand} {
		file := filepath.Join(t.TempDir(), "answers.csv")
		for range 2 {
			if err := fails(command(), teacher, photos, flag, file); err != nil {
				t.Fatal(err)
			}
		}
		corrected := strings.Replace(string(read(t, file)), ".png,", ".png,x", 1)
		testfile.Write(t, file, []byte(corrected))
		if err := fails(command(), teacher, photos, flag, file); !strings.Contains(fmt.Sprint(err), "--replace") || string(read(t, file)) != corrected {
			t.Errorf("%s: %v", flag, err)
		}
	}
}

// A table is known by its content, wherever it lies and whatever its time is.
func TestOwnTableIsReplaced(t *testing.T) {
	photos := upsAndDowns(t)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	succeeds(t, fails(predictCommand(), teacher, photos, "--csv", filepath.Join(photos, "answers.csv")))
	copied := filepath.Join(t.TempDir(), "copy.csv")
	testfile.Write(t, copied, bytes.ReplaceAll(read(t, filepath.Join(photos, "answers.csv")), []byte("\n"), []byte("\r\n")))
	succeeds(t, fails(predictCommand(), teacher, photos, "--csv", copied))

	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // as on another machine
	moved := t.TempDir()
	succeeds(t, os.CopyFS(moved, os.DirFS(photos)))
	succeeds(t, fails(predictCommand(), teacher, moved, "--csv", filepath.Join(moved, "answers.csv")))
}

func TestExportSparesEdits(t *testing.T) {
	photos := upsAndDowns(t)
	for _, c := range []struct {
		target, out, edited string
		refused             bool
	}{
		{"browser", "", "index.html", false},
		{"browser", "", "student.js", true},
		{"browser", "", "model.js", true},
		{"micro", "", "example.cc", false},
		{"tflite", "model.tflite", "labelmap.txt", false},
		{"opencv", "model.onnx", "model.txt", false},
	} {
		folder := t.TempDir()
		file, args := filepath.Join(folder, c.edited), []string{teacher, "--for", c.target, "--out", filepath.Join(folder, c.out)}
		if c.target == "micro" {
			args = append(args, "--images", photos)
		}
		succeeds(t, fails(exportCommand(), append(args, "--rename", "Bag=Tasche")...))
		succeeds(t, fails(exportCommand(), args...))
		edit := append(read(t, file), "mine\n"...)
		testfile.Write(t, file, edit)
		if err := fails(exportCommand(), args...); (err != nil) != c.refused || !bytes.Equal(read(t, file), edit) || bytes.Contains(edit, []byte("Tasche")) {
			t.Errorf("%s of %s: %v", c.edited, c.target, err)
		}
		if filepath.Ext(file) == ".txt" { // The names no longer fit.
			failsWith(t, fails(exportCommand(), append(args, "--rename", "Bag=Sac")...), "--replace")
		}
	}
}
