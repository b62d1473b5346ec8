package wire_test

import (
	"testing"

	"pupil/internal/job/wire"
)

func TestLimits(t *testing.T) {
	limits := wire.LimitsOf([]string{"--small=true", "--max-ms=2", "--max-mb=10", "--flash=500kB", "--ram=256.5kB", "--set=seed=3"})
	for want, cost := range map[string]wire.Cost{
		"":                                     {Milliseconds: 3, Megabytes: 10, Flash: 500_000, RAM: 256_500},
		"it takes 47.00 ms, and --max-ms is 2": {Milliseconds: 47},
		"it has 13.40 MB, and --max-mb is 10":  {Megabytes: 13.4},
		"it takes 500001 bytes of flash, and --flash is 500000": {Flash: 500_001},
		"it takes 256501 bytes of RAM, and --ram is 256500":     {RAM: 256_501},
	} {
		if got := limits.Broken(cost); got != want || wire.LimitsOf(nil).Broken(cost) != "" {
			t.Errorf("%+v: %q, want %q", cost, got, want)
		}
	}
}
