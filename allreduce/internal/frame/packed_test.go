package frame_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pupil/allreduce/internal/frame"
	"pupil/internal/base/random"
)

// ofWidth draws integers of so many bits, and often the extremes.
func ofWidth(rng *random.Stream, n, width int) []int32 {
	v := make([]int32, n)
	for i := range v {
		extremes := []int32{-1 << 31, 1<<31 - 1}
		if v[i] = int32(rng.Uint32()); rng.IntN(4) == 0 {
			v[i] = extremes[rng.IntN(2)]
		}
		if v[i] >>= 32 - width; width == 0 {
			v[i] = 0
		}
	}
	return v
}

// packed returns a message with some integers, or nil if packing saves nothing.
func packed(t testing.TB, v []int32, offset int) []byte {
	t.Helper()
	plain, payload := guarded(4*len(v), offset), guarded(4*len(v), 4-offset)
	frame.Put(plain, v)
	n := frame.Pack(payload, plain)
	checkGuard(t, payload)
	if n == 0 {
		return nil
	}
	f := frame.New(frame.Header{Kind: frame.Data, DType: frame.Packed, Size: 2, Count: uint32(len(v))}, n)
	copy(f.Payload(), payload)
	f.Seal()
	return f.Encode()
}

func TestPackedSumsAreExact(t *testing.T) {
	rng := random.New(random.PurposeTest, 6)
	for _, n := range []int{1, 2, 31, 32, 33, 64, 100, 1023, 1024, 1025, 3000} {
		for width := range 33 {
			v, offset := ofWidth(rng, n, width), rng.IntN(5)
			if n > 64 { // blocks of different widths
				copy(v[rng.IntN(n-64):], ofWidth(rng, 40, rng.IntN(33)))
			}
			message := packed(t, v, offset)
			if message == nil {
				if n >= 32 && width < 16 && n%32 == 0 {
					t.Errorf("%d elements of %d bits are not packed", n, width)
				}
				continue
			}
			f, err := frame.Decode(message)
			if err != nil {
				t.Fatalf("%d elements of %d bits: %v", n, width, err)
			}
			got, sums, own := make([]int32, n), guarded(4*n, offset), ofWidth(rng, n, 32)
			frame.Put(sums, own)
			frame.AddPacked(sums, f.Payload())
			frame.Get(got, sums)
			for i := range got {
				got[i] -= own[i]
			}
			if !slices.Equal(got, v) {
				t.Fatalf("%d elements of %d bits: %d were added for %d", n, width, got, v)
			}
			frame.Unpack(sums, f.Payload())
			if frame.Get(got, sums); !slices.Equal(got, v) {
				t.Fatalf("%d elements of %d bits: %d became %d", n, width, v, got)
			}
			checkGuard(t, sums)
		}
	}
}

// The layout is part of the protocol.
func TestPackedLayout(t *testing.T) {
	v := make([]int32, 96)
	v[0], v[1], v[2], v[95] = 1, -2, 3, -1
	want := []byte{3, 0, 1, 0b11_110_001, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x80}
	if got := packed(t, v, 0)[frame.HeaderSize:]; !slices.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

func TestPackedWidthsMustFitThePayload(t *testing.T) {
	for _, test := range []struct {
		count   uint32
		payload []byte
	}{
		{32, nil},
		{32, []byte{1, 0, 0, 0}},
		{33, []byte{0}},
		{1<<32 - 1, []byte{0}},
		{32, append([]byte{29}, make([]byte, 4*29)...)},
		{32, append([]byte{33}, make([]byte, 4*33)...)},
	} {
		f := frame.New(frame.Header{Kind: frame.Data, DType: frame.Packed, Size: 2, Count: test.count}, len(test.payload))
		copy(f.Payload(), test.payload)
		f.Seal()
		if _, err := frame.Decode(f.Encode()); !errors.Is(err, frame.ErrCorrupt) {
			t.Errorf("%d elements in %x: error %v", test.count, test.payload, err)
		}
	}
}

// BenchmarkPacked is a rank's work for a partial sum.
func BenchmarkPacked(b *testing.B) {
	for _, width := range []int{8, 19} {
		b.Run(fmt.Sprint(width, " bits"), func(b *testing.B) {
			const n = 32 << 10
			payload := packed(b, ofWidth(random.New(random.PurposeTest, 6), n, width), 0)[frame.HeaderSize:]
			sums, out := make([]byte, 4*n), make([]byte, 4*n)
			b.SetBytes(4 * n)
			for b.Loop() {
				clear(sums)
				frame.AddPacked(sums, payload)
				frame.Pack(out, sums)
			}
		})
	}
}
