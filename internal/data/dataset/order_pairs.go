package dataset

import (
	"slices"

	"pupil/internal/base/random"
)

// pairedRow returns all samples of an epoch of an Order with Classes.
func (o Order) pairedRow(epoch int) []int {
	return o.paired(random.New(random.PurposeOrder, o.Seed, uint64(epoch), 0).Perm(o.Count), epoch)
}

// paired rearranges a shuffled row into pairs of one class, in random order. The samples that have no label or no partner are paired with each other.
// Without Classes it returns the row.
func (o Order) paired(row []int, epoch int) []int {
	if o.Classes == nil {
		return row
	}
	pairs, waiting := make([]int, 0, len(row)), map[int]int{} // by class, a sample without a partner
	var single []int
	for _, sample := range row {
		class := o.Classes[sample]
		if partner, found := waiting[class]; found {
			pairs = append(pairs, partner, sample)
			delete(waiting, class)
		} else if class >= 0 {
			waiting[class] = sample
		}
	}
	for _, sample := range row {
		if last, found := waiting[o.Classes[sample]]; o.Classes[sample] < 0 || found && last == sample {
			single = append(single, sample)
		}
	}
	pairs = slices.Concat(pairs, single)
	shuffled := make([]int, 0, len(row))
	for _, i := range random.New(random.PurposeOrder, o.Seed, uint64(epoch), 1).Perm(len(row) / 2) {
		shuffled = append(shuffled, pairs[2*i], pairs[2*i+1])
	}
	return append(shuffled, pairs[len(shuffled):]...)
}
