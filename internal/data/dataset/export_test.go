package dataset

// PackedStamp is what an interrupted import compares.
func (m Image) PackedStamp() string { return m.stamp() }
