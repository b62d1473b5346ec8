package command

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"image"
	"io"
	"math"
	"path/filepath"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
)

// exits runs a command as the program does, and returns its exit code and messages.
func exits(t testing.TB, args ...string) (code int, messages string) {
	t.Helper()
	root := &cobra.Command{Use: "worker"}
	addCommands(root)
	root.SetArgs(args)
	root.SetOut(io.Discard)
	var text bytes.Buffer
	root.SetErr(&text)
	return config.Execute(t.Context(), root, nil), text.String()
}

// enormous is a PNG that claims to have 30,000 x 30,000 pixels.
func enormous() []byte {
	head := append([]byte("IHDR"), 0, 0, 0x75, 0x30, 0, 0, 0x75, 0x30, 8, 2, 0, 0, 0)
	b := append([]byte("\x89PNG\r\n\x1a\n\x00\x00\x00\x0d"), head...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(head))
}

// What is wrong use, by flags or by the files that they name, ends with 2; what fails on the way, with 1.
func TestExitCodes(t *testing.T) {
	files := album(t, map[string][]byte{
		"text.png": []byte("no image"), "cut.png": square(t, 1)[:60], "point.png": testfile.PNG(t, image.NewGray(image.Rect(0, 0, 1, 1))), "huge.png": enormous(),
		"good.png": square(t, 2), "empty/.keep": nil,
	})
	file := func(name string) string { return filepath.Join(files, name) }
	modelFolder, images, people := copied(t), corners(t), filepath.Join(t.TempDir(), "people")
	for _, args := range [][]string{
		{"extract", teacher, file("point.png")},
		{"fit-head", modelFolder, images},
		{"enroll", modelFolder, images, "--gallery", people},
		{"classify", modelFolder, file("point.png")},
		{"identify", modelFolder, file("good.png"), "--gallery", people},
	} {
		if code, messages := exits(t, args...); code != config.ExitDone {
			t.Errorf("%q: exit code %d, %s", args, code, messages)
		}
	}

	nan, other := copied(t), copied(t)
	weights, err := safetensors.Decode(read(t, filepath.Join(nan, nn.WeightsFile)))
	if err != nil {
		t.Fatal(err)
	}
	binary.LittleEndian.PutUint32(weights.Tensors[0].Data, math.Float32bits(float32(math.NaN())))
	broken, err := weights.Encode()
	if err != nil {
		t.Fatal(err)
	}
	m, err := inference.Open(t.Context(), modelFolder)
	if err != nil {
		t.Fatal(err)
	}
	empty, err := gallery.New(m.Digest, 128).Encode()
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{
		filepath.Join(nan, nn.WeightsFile):        broken,
		filepath.Join(other, nn.ConfigFile):       append(read(t, filepath.Join(other, nn.ConfigFile)), '\n'),
		filepath.Join(other, model.HeadFile):      read(t, filepath.Join(modelFolder, model.HeadFile)),
		file("empty.gallery"):                     empty,
		filepath.Join(files, "empty", "notes.md"): nil,
	} {
		testfile.Write(t, name, data)
	}
	for _, c := range []struct {
		code int
		args []string
	}{
		{config.ExitFailed, []string{"extract", teacher, file("text.png")}},
		{config.ExitFailed, []string{"classify", teacher, file("cut.png")}},
		{config.ExitFailed, []string{"identify", modelFolder, file("huge.png"), "--gallery", people}},
		{config.ExitUsage, []string{"extract", teacher, file("missing.png")}},
		{config.ExitUsage, []string{"extract", teacher, file("empty")}},
		{config.ExitUsage, []string{"extract", file("empty"), file("good.png")}},
		{config.ExitUsage, []string{"inspect", file("empty")}},
		{config.ExitUsage, []string{"eval", file("empty")}},
		{config.ExitUsage, []string{"eval", file("empty"), "--train", images, "--test", images}},
		{config.ExitUsage, []string{"export", file("empty"), "--out", file("x.onnx")}},
		{config.ExitUsage, []string{"serve", file("empty")}},
		{config.ExitUsage, []string{"extract", nan, file("good.png")}},
		{config.ExitUsage, []string{"serve", nan}},
		{config.ExitUsage, []string{"classify", other, file("good.png")}},
		{config.ExitUsage, []string{"export", other, "--out", file("x.onnx")}},
		{config.ExitUsage, []string{"serve", other}},
		{config.ExitUsage, []string{"classify", modelFolder, file("good.png"), "--head", file("text.png")}},
		{config.ExitUsage, []string{"identify", other, file("good.png"), "--gallery", people}},
		{config.ExitUsage, []string{"enroll", other, images, "--gallery", people}},
		{config.ExitUsage, []string{"identify", modelFolder, file("good.png"), "--gallery", file("empty.gallery")}},
		{config.ExitUsage, []string{"identify", modelFolder, file("good.png"), "--gallery", file("text.png")}},
		{config.ExitUsage, []string{"enroll", modelFolder, images, "--gallery", file("text.png")}},
		{config.ExitUsage, []string{"serve", modelFolder, "--gallery", file("empty.gallery"), "--head", "none"}},
		{config.ExitUsage, []string{"serve", modelFolder, "--gallery", file("text.png")}},
		{config.ExitUsage, []string{"clasify", modelFolder}},
	} {
		if code, messages := exits(t, c.args...); code != c.code || messages == "" {
			t.Errorf("%q: exit code %d, want %d: %s", c.args, code, c.code, messages)
		}
	}
}
