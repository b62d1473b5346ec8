package export

import (
	"fmt"

	"pupil/internal/net/micro"
)

// lessHalf is Python for the input of an integer network.
const lessHalf = `(pixels.astype(int) - 128).astype("int8")`

func (c *Config) microUsage(_, _ string) string {
	text, _ := micro.Model{Name: c.Name}.Source("example.cc") // which does not depend on the network
	return string(text)
}

// readIntegers is Python that makes the task's variables of outputs, a list with the dequantized outputs of an integer network.
func (c *Config) readIntegers() string {
	outputs, m := c.Quantized.integer.Outputs, c.exported().Map
	if m.Masks {
		return "mask = outputs[0][0].argmax(2)  # coarser than the image"
	}
	if d := m.Detector; d != nil {
		return fmt.Sprintf(decodeBoxes, asJSON(outputs[0].Factors), -d.Prior, asJSON(c.thresholds()), d.Unit, d.Limit, d.Overlap)
	}
	return c.fetch(func(i int, _ string) string {
		if offset := outputs[i].Offset; offset != 0 {
			return fmt.Sprintf("outputs[%d][0] + %v", i, offset)
		}
		return fmt.Sprintf("outputs[%d][0]", i)
	})
}

const decodeBoxes = `cells = outputs[0][0] * %[1]s  # the classes' logits, then y, x, log height and log width
chances, boxes, scores, classes = 1 / (1 + np.exp(%[2]v - cells[..., :-4])), np.zeros((0, 4)), [], []
for y, x, i in sorted(np.argwhere(chances >= %[3]s), key=lambda at: -chances[tuple(at)]):
    centre, half = [x + 0.5, y + 0.5] + %[4]v * cells[y, x, [-3, -4]], %[4]v / 2 * np.exp(cells[y, x, [-1, -2]].clip(-%[5]v, %[5]v))
    low, high = (np.array([centre - half, centre + half]) / cells.shape[1::-1]).clip(0, 1)
    others, area = boxes[np.equal(classes, i)], (high - low).prod()
    shared = (np.minimum(high, others[:, 2:]) - np.maximum(low, others[:, :2])).clip(0).prod(1)
    if area > 0 and all(shared <= %[6]v * (area + (others[:, 2:] - others[:, :2]).prod(1) - shared)):
        boxes, scores, classes = np.vstack([boxes, [*low, *high]]), [*scores, chances[y, x, i]], [*classes, i]`
