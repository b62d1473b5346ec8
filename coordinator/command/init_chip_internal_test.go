package command

import "testing"

func TestMemoryFlag(t *testing.T) {
	for text, want := range map[string]memoryFlag{
		"500kB": 500_000, "256 KB": 256_000, "256K": 256_000, "256KiB": 262_144, "1.5MB": 1_500_000, "2mib": 2 << 20, "65536": 65_536,
		"500": 0, "0": 0, "-1MB": 0, "NaN": 0, "1,5MB": 0, "1.2.3MB": 0, "9GB": 0, "4Mbit": 0, "": 0,
	} {
		var got, again memoryFlag
		err := got.Set(text)
		if _ = again.Set(got.String()); got != want || again != want || (err != nil) != (want == 0) {
			t.Errorf("%q is %d, written as %s: %v; want %d", text, got, &got, err, want)
		}
	}
}
