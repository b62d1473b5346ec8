package wire

import (
	"fmt"
	"strconv"
	"strings"
)

// Limits are what a user lets a model cost. Zero means any.
type Limits Cost

// LimitsOf returns those among the settings of a Record.
func LimitsOf(settings []string) (l Limits) {
	for _, setting := range settings {
		flag, text, _ := strings.Cut(setting, "=")
		value, _ := strconv.ParseFloat(strings.TrimSuffix(text, "kB"), 64) // Other flags have other values.
		switch flag {
		case "--max-ms":
			l.Milliseconds = value
		case "--max-mb":
			l.Megabytes = value
		case "--flash":
			l.Flash = int(1000*value + 0.5)
		case "--ram":
			l.RAM = int(1000*value + 0.5)
		}
	}
	return l
}

// Broken says which limit a cost does not keep, or returns "". A time must be well over its limit, since it varies with the load and with a cluster's worker.
func (l Limits) Broken(c Cost) string {
	const noise = 2
	switch {
	case l.Megabytes > 0 && c.Megabytes > l.Megabytes:
		return fmt.Sprintf("it has %.2f MB, and --max-mb is %g", c.Megabytes, l.Megabytes)
	case l.Flash > 0 && c.Flash > l.Flash:
		return fmt.Sprintf("it takes %d bytes of flash, and --flash is %d", c.Flash, l.Flash)
	case l.RAM > 0 && c.RAM > l.RAM:
		return fmt.Sprintf("it takes %d bytes of RAM, and --ram is %d", c.RAM, l.RAM)
	case l.Milliseconds > 0 && c.Milliseconds > noise*l.Milliseconds:
		return fmt.Sprintf("it takes %.2f ms, and --max-ms is %g", c.Milliseconds, l.Milliseconds)
	}
	return ""
}
