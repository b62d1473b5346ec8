package confidence

// Groups follows a measurement of images that may come in groups, such as patients or series. Its zero value is ready to use.
type Groups struct {
	all    moments
	index  map[string]int
	groups []moments
}

type moments struct{ count, sum, squares float64 }

func (m *moments) add(value float64) {
	m.count, m.sum, m.squares = m.count+1, m.sum+value, m.squares+value*value
}

// deviation returns the sum of the values' distances from a mean, and that of their squares.
func (m moments) deviation(mean float64) (sum, squares float64) {
	return m.sum - m.count*mean, m.squares - 2*mean*m.sum + m.count*mean*mean
}

// Add takes how well an image was answered, on any scale. An image with the group "" is on its own.
func (g *Groups) Add(group string, value float64) {
	if g.all.add(value); group == "" {
		return
	}
	at, known := g.index[group]
	if !known {
		if g.index == nil {
			g.index = map[string]int{}
		}
		at = len(g.groups)
		g.index[group], g.groups = at, append(g.groups, moments{})
	}
	g.groups[at].add(value)
}

// Count returns the number of groups, in which an image on its own is one. It is 0 if no two images share a group.
func (g *Groups) Count() int {
	shared := 0.0
	for _, m := range g.groups {
		shared += m.count - 1
	}
	if shared == 0 {
		return 0
	}
	return int(g.all.count - shared)
}

// Effect returns how many of the images are worth one independent image. This design effect (Kish 1965) grows with the groups' sizes, and with how
// alike the values within a group are.
//
// A few groups can all be easy by chance, and then look like independent images. Their likeness is therefore estimated as if there were three more
// groups, in each of which all images fare alike.
func (g *Groups) Effect() float64 {
	const imagined = 3
	mean := g.all.sum / g.all.count
	var pairs, squaredPairs, products float64
	for _, m := range g.groups {
		sum, squares := m.deviation(mean)
		own := m.count * (m.count - 1)
		pairs, squaredPairs, products = pairs+own, squaredPairs+own*own, products+sum*sum-squares
	}
	if pairs == 0 {
		return 1
	}
	likeness := 0.0
	if _, squares := g.all.deviation(mean); squares > 1e-9*g.all.squares {
		likeness = min(max(products/pairs/(squares/g.all.count), 0), 1)
	}
	seen := pairs * pairs / squaredPairs // as many groups of one size would show the likeness as well
	return 1 + pairs/g.all.count*(seen*likeness+imagined)/(seen+imagined)
}

// Worth returns the number of independent images that some images with a design effect are worth. An effect of 0 stands for 1.
func Worth(images int, effect float64) int {
	return max(min(images, 1), int(float64(images)/max(1, effect)+0.5))
}
