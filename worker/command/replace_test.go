package command

import (
	"fmt"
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
