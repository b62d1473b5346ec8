package workercmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
)

// Described is the answer of worker describe.
type Described struct {
	Vectors   [][]float32 `json:"vectors"`   // of each text. The product with an image's features, scaled to length 1, is the text's logit
	Projected bool        `json:"projected"` // those features are the projected ones
}

// Describe embeds texts with the text tower of a model. Without texts it only checks that there is one.
func (c Command) Describe(ctx context.Context, model string, texts []string) (d Described, err error) {
	in, err := json.Marshal(texts)
	if err != nil {
		return d, err
	}
	var out bytes.Buffer
	c.Args, c.In, c.Out = []string{"describe", "--", model}, bytes.NewReader(in), &out
	if err := c.Run(ctx); err != nil {
		return d, err
	}
	if err = json.Unmarshal(out.Bytes(), &d); err == nil && len(d.Vectors) != len(texts) {
		err = fmt.Errorf("the worker embedded %d of %d texts", len(d.Vectors), len(texts))
	}
	return d, err
}
