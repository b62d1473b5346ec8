package target_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/target"
)

func TestMask(t *testing.T) {
	m := target.Mask{Width: 2, Height: 2, Classes: []string{"a", "b"}, Pixels: []uint8{0, 1, target.Unknown, 1}}
	if got, err := target.DecodeMask(m.Encode()); err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("%v, %v", got, err)
	}
	if got := m.As([]string{"b"}).Resized(4, 1).Pixels; !reflect.DeepEqual(got, []uint8{target.Unknown, target.Unknown, 0, 0}) {
		t.Errorf("the lower row, with only b, is %v", got)
	}
	for _, change := range [][2]string{{`"width":2`, `"width":3`}, {`"width":2`, `"width":99999`}, {`,"b"`, ""}, {"{", ""}} {
		if _, err := target.DecodeMask(strings.Replace(m.Encode(), change[0], change[1], 1)); err == nil {
			t.Errorf("a mask was read with %q", change)
		}
	}
}

func TestObjects(t *testing.T) {
	if o, err := target.DecodeObjects(target.Objects{}.Encode()); err != nil || len(o.Boxes) != 0 {
		t.Errorf("an image with nothing in it: %v, %v", o, err)
	}
	for _, text := range []string{"", "{}", `{"boxes":[{"box":[0,0,2,1]}]}`, `{"boxes":[{"box":[1,0,0,1]}]}`} {
		if _, err := target.DecodeObjects(text); err == nil {
			t.Errorf("%s was read", text)
		}
	}
}

func TestSizes(t *testing.T) {
	boxes := target.Objects{Boxes: []target.Box{{Class: "a", Box: target.Rect{0, 0, 0.25, 0.25}}, {Class: "b", Box: target.Rect{0, 0, 1, 0.25}}}}
	if small, large := target.Sizes(target.Boxes, []string{boxes.Encode()}); small != 0.25 || large != 0.5 {
		t.Errorf("boxes: %v and %v", small, large)
	}
	mask := target.Mask{Width: 4, Height: 4, Classes: []string{"ground", "dot"}, Pixels: make([]uint8, 16)}
	mask.Pixels[5] = 1
	if small, large := target.Sizes(target.Masks, []string{mask.Encode()}); small != 0.25 || large != 0 {
		t.Errorf("masks: %v and %v", small, large)
	}
}

func TestComplete(t *testing.T) {
	box := func(class string) target.Box { return target.Box{Class: class, Box: target.Rect{0, 0, 1, 1}} }
	old, fresh := target.Objects{Boxes: []target.Box{box("bee"), box("hornet")}}, target.Objects{Boxes: []target.Box{box("hornet")}}
	if got := target.Complete(target.Unsought(fresh.Encode(), []string{"bee"}), old.Encode()); got != old.Encode() || target.Partial(got) {
		t.Errorf("boxes: %s", got)
	}
	leaf := target.Mask{Width: 4, Height: 1, Classes: []string{"background", "leaf"}, Pixels: []uint8{0, 1, 1, target.Unknown}}
	rust := target.Mask{Width: 4, Height: 1, Classes: []string{"background", "rust"}, Pixels: []uint8{0, 0, 1, 0}}
	partial := target.Unsought(rust.Encode(), []string{"leaf"})
	got, err := target.DecodeMask(target.Complete(partial, leaf.Encode()))
	if err != nil || !target.Partial(partial) || got.Unsought != nil || !slices.Equal(got.As([]string{"background", "leaf", "rust"}).Pixels, []uint8{0, 1, 2, target.Unknown}) {
		t.Errorf("masks: %+v, %v", got, err)
	}
}
