package sheet_test

import (
	"bytes"
	"image/png"
	"testing"

	"pupil/augment"
	"pupil/augment/sheet"
)

func TestASheetIsToldFromAPhotograph(t *testing.T) {
	var drawn, saved bytes.Buffer
	if err := sheet.WriteGrid(&drawn, []sheet.Cell{{Name: "a", Image: &augment.Image{Width: 1, Height: 1, Channels: 3, Pix: []uint8{1, 2, 3}}}}); err != nil {
		t.Fatal(err)
	}
	m, err := png.Decode(bytes.NewReader(drawn.Bytes()))
	if err == nil {
		err = png.Encode(&saved, m)
	}
	if err != nil || !sheet.Is(drawn.Bytes()) || sheet.Is(saved.Bytes()) || sheet.Is(nil) {
		t.Errorf("the sheet is one: %t, and the same pixels from another program: %t; %v", sheet.Is(drawn.Bytes()), sheet.Is(saved.Bytes()), err)
	}
}
