package pretrained_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"pupil/internal/zoo/pretrained"
)

func TestQuickDownloadsSayLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		report := pretrained.Lines(func(line string) { lines = append(lines, line) })
		for _, size := range []int64{800e3, 88e6} {
			for tenth := range int64(10) {
				report((tenth+1)*size/10, size)
			}
		}
		if !slices.Equal(lines, []string{"downloading the weights: 8 of 88 MB"}) {
			t.Errorf("%q", lines)
		}
	})
}
