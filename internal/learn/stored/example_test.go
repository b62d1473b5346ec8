package stored_test

import (
	"context"
	"fmt"

	"pupil/internal/learn/feature"
	"pupil/internal/learn/stored"
	"pupil/storage/mem"
)

// One worker stores its piece of a pass. Another reads the whole pass, and computes only the rest.
func Example() {
	ctx, bucket, items := context.Background(), mem.New(), []uint64{1, 2, 3}
	square := func(_ context.Context, items []uint64, add stored.Add[uint64]) (err error) {
		fmt.Println("computing", items)
		for i := 0; err == nil && i < len(items); i++ {
			err = add(items[i], []float32{float32(items[i] * items[i])})
		}
		return err
	}
	worker := func() *stored.Pass[uint64] {
		store, _ := feature.NewStore(bucket, "square", feature.Layout{Width: 1})
		return &stored.Pass[uint64]{Store: store, Key: func(item uint64) uint64 { return item }, Compute: square}
	}
	fmt.Println(worker().Ensure(ctx, stored.Piece(items, 0, 2)))
	fmt.Println(worker().Read(ctx, nil, items...))
	// Output:
	// computing [1 2]
	// <nil>
	// computing [3]
	// [1 4 9] <nil>
}
