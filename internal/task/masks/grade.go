package masks

import (
	"fmt"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Grade is the image's own mIoU. That stands still while a young student sees only background, so the loss is the Brier score of the cells instead, with
// equal weight for each class that the image has. An image without a pixel of a known class is right.
func (Task) Grade(p task.Prediction, out task.Outputs, truth task.Truth) (task.Grade, error) {
	s := newScorer()
	if err := s.Add(p, truth); err != nil || s.images == nil {
		return task.Grade{Right: 1}, err
	}
	label, err := target.DecodeMask(truth.Target)
	if err != nil {
		return task.Grade{}, err
	}
	iou := meanIoU(s.images[0])
	return task.Grade{Right: iou, Loss: cellLoss(out.Map, label.As(out.Names)), Answer: fmt.Sprintf("mIoU %.0f%%", 100*iou)}, nil
}

// cellLoss compares each cell with the label at its centre.
func cellLoss(m *task.Map, label target.Mask) float64 {
	sums, cells := make([]float64, m.Channels), make([]float64, m.Channels)
	for row := range m.Rows {
		line := label.Pixels[(2*row+1)*label.Height/(2*m.Rows)*label.Width:]
		for column := range m.Columns {
			if k := line[(2*column+1)*label.Width/(2*m.Columns)]; k != target.Unknown {
				sums[k], cells[k] = sums[k]+task.Brier(m.Cell(row, column), int(k)), cells[k]+1
			}
		}
	}
	var sum, classes float64
	for k, n := range cells {
		if n > 0 {
			sum, classes = sum+sums[k]/n, classes+1
		}
	}
	return sum / max(1, classes)
}
