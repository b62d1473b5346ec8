package exporter

import (
	"image"
	"strings"
	"testing"

	"pupil/internal/model/inference"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
)

func TestFilesForLargeImagesAskForTiles(t *testing.T) {
	for resize, want := range map[int]string{
		2048: "0.6 times as large as it has learned them, which costs accuracy; give the file tiles of 56% of an image's width and 100% of its height",
		1216: "", // whose objects lose only a twentieth
		640:  "",
	} {
		var said strings.Builder
		e := Exporter{console: inference.Console{Err: &said}}
		var c nn.ModelConfig
		c.Resize, c.Aspect = resize, 16.0/9
		if e.noteTiles(image.Pt(arch.MaxSize, arch.MaxSize), ownShape(c)); !strings.Contains(said.String(), want) || want == "" && said.Len() > 0 {
			t.Errorf("a student of %d rows: %q", resize, said.String())
		}
	}
}
