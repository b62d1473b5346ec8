package torchfile_test

import (
	"fmt"
	"os"

	"pupil/internal/zoo/torchfile"
)

func Example() {
	data, err := os.ReadFile("testdata/checkpoint-zip.pth")
	if err != nil {
		fmt.Println(err)
		return
	}
	f, err := torchfile.Decode(data)
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, t := range f.Tensors[:2] {
		fmt.Println(t.Name, t.DType, t.Shape)
	}
	// Output:
	// body.0.weight F32 [2 1 3 3]
	// body.1.weight F32 [2]
}
