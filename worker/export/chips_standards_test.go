//go:build exports

package export_test

import (
	"bytes"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
)

// strict are the warnings that firmware is often built with. Some of them need the optimiser.
var strict = strings.Fields("-O2 -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wdouble-promotion -Wundef -Werror")

// isAligned compiles only if the network is declared as aligned. Its address would not tell, since a PC aligns all large arrays.
const isAligned = "#include \"%[1]s.c\"\ntypedef char is_aligned[__alignof__(%[1]s_data) >= 16 ? 1 : -1];\n"

// needCompilers fails the test unless GCC knows the newest standards.
func needCompilers(t *testing.T) {
	t.Helper()
	for _, words := range [][]string{{"gcc", "-xc", "-std=c23"}, {"g++", "-xc++", "-std=c++26"}} {
		if out, err := exec.CommandContext(t.Context(), words[0], append(words[1:], "-fsyntax-only", "-")...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v; install GCC 16 for C and C++\n%s", words, err, out)
		}
	}
}

// command returns what a program prints for some input.
func command(t *testing.T, folder string, input []byte, words ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir, cmd.Stdin = folder, bytes.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(words, " "), err, out)
	}
	return string(out)
}

// TestChipStandards builds each kind of export in the standards of old and new compilers, without a warning, and links it with the printed example.
// All must print the same answer.
func TestChipStandards(t *testing.T) {
	needCompilers(t)
	standIn, err := filepath.Abs("testdata/micro")
	check(t, err)
	for kind, c := range chips(t) {
		t.Run(kind, func(t *testing.T) {
			folder, name := t.TempDir(), "model"
			if kind == "tags" {
				name, c.config.Name = "cats", "cats"
			}
			files, usage := c.files(t, "micro")
			for _, f := range files {
				testfile.Write(t, filepath.Join(folder, f.Name), f.Data)
			}
			if written := string(testfile.Read(t, filepath.Join(folder, "example.cc"))); strings.TrimSpace(usage) != strings.TrimSpace(written) {
				t.Fatalf("the printed code is not example.cc:\n%s", usage)
			}
			compile := func(words ...string) { command(t, folder, nil, slices.Concat(words, strict)...) }
			compile("g++", "-std=c++11", "-fsyntax-only", "-I", standIn, "example.cc")
			compile("g++", "-std=c++26", "-c", "-I", standIn, "example.cc")
			testfile.Write(t, filepath.Join(folder, "aligned.c"), fmt.Appendf(nil, isAligned, name))
			var first string
			for _, standard := range []string{"c99", "c11", "c23", "c++11", "c++26"} {
				language := "-x" + strings.TrimRight(standard, "0123456789")
				compile("gcc", language, "-std="+standard, "-c", name+".c")
				compile("gcc", language, "-std="+standard, "-fsyntax-only", "aligned.c")
				command(t, folder, nil, "g++", "-o", "example", "example.o", name+".o")
				answer := command(t, folder, c.images[0], filepath.Join(folder, "example"))
				if first == "" {
					first = answer
				}
				if answer == "" || answer != first {
					t.Errorf("%s prints %q, and c99 prints %q", standard, answer, first)
				}
			}
		})
	}
}

// TestChipCompilerWithoutAlignment wants a compiler of C99 without GNU's attributes to stop with advice that works.
func TestChipCompilerWithoutAlignment(t *testing.T) {
	needCompilers(t)
	c, folder := fromONNX(t, testonnx.ResNet, true), t.TempDir()
	check(t, c.quantize(c.images[:1]))
	files, _ := c.files(t, "micro")
	for _, f := range files {
		testfile.Write(t, filepath.Join(folder, f.Name), f.Data)
	}
	testfile.Write(t, filepath.Join(folder, "plain.c"), []byte("#include <stdint.h>\n#include <stdio.h>\n#undef __GNUC__\n#include \"model.c\"\n"))
	out, err := exec.CommandContext(t.Context(), "gcc", "-std=c99", "-fsyntax-only", filepath.Join(folder, "plain.c")).CombinedOutput()
	if err == nil || !bytes.Contains(out, []byte("define PUPIL_ALIGNED")) {
		t.Errorf("error %v\n%s", err, out)
	}
	command(t, folder, nil, "gcc", "-std=c99", "-fsyntax-only", "-DPUPIL_ALIGNED=__attribute__((aligned(16)))", "plain.c")
}
