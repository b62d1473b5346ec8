package trained_test

import (
	"context"
	"fmt"

	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

func Example() {
	m, err := trained.Open(context.Background(), "../../../deploy/examples/fashion-teacher", weights.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(m.Config.Architecture, m.Network.Features())
	// Output: resnet10_cifar 128
}
