package bounded_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"pupil/internal/base/bounded"
)

// A file comes whole if it is within the limit, whatever its size is said to be.
func TestRead(t *testing.T) {
	const most = 9 << 20
	all := bytes.Repeat([]byte("0123456"), most/7+1)
	l := bounded.Limit{Bytes: most}
	for _, n := range []int64{0, 1, 1<<20 - 1, 1 << 20, 1<<20 + 1, most, most + 1} {
		for _, said := range []int64{n, -1, n / 2, most} {
			got, err := l.Read(bytes.NewReader(all[:n]), said)
			if n > most && !errors.Is(err, bounded.ErrTooLarge) || n <= most && (err != nil || !bytes.Equal(got, all[:n])) {
				t.Errorf("%d bytes, said to be %d: got %d, %v", n, said, len(got), err)
			}
		}
	}
	if _, err := l.Read(iotest.ErrReader(io.ErrUnexpectedEOF), 5); !errors.Is(err, io.ErrUnexpectedEOF) || bounded.Refused(err) {
		t.Errorf("a file that is cut off: %v", err)
	}
}

func TestGrowth(t *testing.T) {
	for _, tt := range [][2]int64{{1, 64 << 20}, {1 << 20, 500<<20 + 499}, {5 << 20, 1 << 30}, {1 << 30, 50<<30 + 49}} {
		if packed, most := tt[0], tt[1]; bounded.Growth(packed, most) != nil || bounded.Growth(packed, most+1) == nil {
			t.Errorf("the limit of %d bytes is not %d", packed, most)
		}
	}
}
