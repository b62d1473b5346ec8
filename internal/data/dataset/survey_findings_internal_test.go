package dataset

import "testing"

func TestRecordsComeBack(t *testing.T) {
	few, many, full := newFindings(10), newFindings(1000), newFindings(1000)
	if err := full.file.Close(); err != nil || few.file != nil {
		t.Fatalf("%v, or a few images have a file", err)
	}
	for name, f := range map[string]*findings{"few": few, "many": many, "without room": full} {
		want := map[int32]record{}
		for _, i := range []int32{7, 0, 3} {
			r := record{Checksum: uint32(i) + 1, Statistics: statistics{Coloured: true, Pixels: 1 << 40, Squares: [3]uint64{1, 2, uint64(i)}}}
			r.Signature[62] = -int8(i)
			want[i] = r
			f.set(i, &r)
		}
		for i := range want {
			if got, err := f.get(i); err != nil || got != want[i] {
				t.Errorf("%s: image %d has %+v, %v", name, i, got, err)
			}
		}
	}
}
