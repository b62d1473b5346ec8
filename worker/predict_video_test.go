package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestImagesInAPipeAreVideo(t *testing.T) {
	lines, _, err := perform(predictCommand(), bytes.Repeat(square(t, 1), 20), teacher, "-", "--fps", "0.1")
	if err != nil || !strings.Contains(lines, "\t1 frame: ") {
		t.Errorf("%s%v", lines, err)
	}
}
