package studio

import "slices"

// classOrder returns the classes in the order of their digits, and stores it. A removed class leaves "", so that the others keep theirs.
func (s *Studio) classOrder() []string {
	if s.project.located.Load() { // its classes have their numbers
		return []string{}
	}
	s.ordering.Lock()
	defer s.ordering.Unlock()
	var before []string
	path := s.project.path(orderFile)
	_ = readJSON(path, &before) // without it the order is by name
	order := reorder(before, s.album.Listing().Classes)
	if !slices.Equal(order, before) {
		if err := writeJSON(path, order); err != nil {
			s.config.Logger.Warn("store the order of the classes", "err", err)
		}
	}
	return order
}

// reorder gives a new class the place of one that has just gone, since that is a rename, or else the first free one.
func reorder(before, classes []string) []string {
	unplaced := map[string]bool{}
	for _, class := range classes {
		unplaced[class] = true
	}
	order := make([]string, len(before))
	var vacated, free []int
	for i, class := range before {
		switch {
		case unplaced[class]:
			order[i], unplaced[class] = class, false
		case class == "":
			free = append(free, i)
		default:
			vacated = append(vacated, i)
		}
	}
	free = append(vacated, free...)
	for _, class := range classes {
		if unplaced[class] && len(free) > 0 {
			order[free[0]], free = class, free[1:]
		} else if unplaced[class] {
			order = append(order, class)
		}
	}
	return order
}
