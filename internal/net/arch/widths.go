package arch

import (
	"fmt"
	"strconv"
	"strings"

	"pupil/internal/net/graph"
)

// Widths are the channels that a cut has left to the layers of a built-in network, as graph.Narrowed takes them, with spaces between them. They are text so
// that a Config stays comparable.
type Widths string

// WidthsOf writes some channels as Widths.
func WidthsOf(channels []int) Widths { return Widths(strings.Trim(fmt.Sprint(channels), "[]")) }

// narrow applies the widths to a network that has no decoder or projection yet.
func (w Widths) narrow(g *graph.Graph) (*graph.Graph, error) {
	var channels []int
	for word := range strings.FieldsSeq(string(w)) {
		n, err := strconv.Atoi(word)
		if err != nil {
			return nil, fmt.Errorf("widths has %.20q, but must be integers with spaces between them", word)
		}
		channels = append(channels, n)
	}
	narrowed, err := g.Narrowed(channels)
	if err != nil {
		return nil, fmt.Errorf("widths: %w", err)
	}
	return narrowed, nil
}
