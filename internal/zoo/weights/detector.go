package weights

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"pupil/internal/net/anchor"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/yolo"
	"pupil/internal/net/yolox"
)

// cocoNames are the classes of COCO (Lin et al., 2014), in the order of their ids.
const cocoNames = "person,bicycle,car,motorcycle,airplane,bus,train,truck,boat,traffic light,fire hydrant,stop sign,parking meter,bench,bird,cat,dog,horse," +
	"sheep,cow,elephant,bear,zebra,giraffe,backpack,umbrella,handbag,tie,suitcase,frisbee,skis,snowboard,sports ball,kite,baseball bat,baseball glove," +
	"skateboard,surfboard,tennis racket,bottle,wine glass,cup,fork,knife,spoon,bowl,banana,apple,sandwich,orange,broccoli,carrot,hot dog,pizza,donut,cake," +
	"chair,couch,potted plant,bed,dining table,toilet,tv,laptop,mouse,remote,keyboard,cell phone,microwave,oven,toaster,sink,refrigerator,book,clock,vase," +
	"scissors,teddy bear,hair drier,toothbrush"

// openYOLOX takes a file's network as a student for boxes, and reports whether it is a YOLOX. A config.json next to it can give its classes, its size
// and its normalisation.
func (m *Model) openYOLOX(f *onnxfile.File, config []byte) (is bool, err error) {
	given, unreadable := detectorConfig(config) // another network's may have any keys
	net, tensors, err := yolox.Import(f, given.Normalize != nil)
	switch {
	case errors.Is(err, yolox.ErrOther):
		return false, nil
	case err != nil:
		return true, mark{fmt.Errorf("%w\n%s", err, otherDetectors), ErrUnknown}
	case unreadable != nil:
		return true, unreadable
	}
	m.Convention, m.Tensors, m.Config = yolo.X, tensors, Config{
		Architecture: net.Architecture, Width: net.Width, Outputs: net.Outputs, Size: cmp.Or(given.Size, net.Size), Channels: net.Channels, Decoder: net.Decoder,
		Normalize: cmp.Or(given.Normalize, &Normalize{Mean: []float64{0, 0, 0}, Std: []float64{1, 1, 1}}), BGR: given.BGR && given.Normalize != nil,
	}
	if height, width := f.Inputs[0].Dims[2], f.Inputs[0].Dims[3]; min(height, width) > 0 && height != width {
		m.Config.Aspect = float64(width) / float64(height)
	} else if min(height, width) == 0 && given.Size == 0 {
		m.noteSize()
	}
	if warning := m.Config.normalisationWarning(); warning != "" {
		m.Notes = append(m.Notes, warning)
	}
	return true, m.nameObjects(given.Classes, anchor.Pyramid.Classes(net.Outputs))
}

// detectorConfig reads a detector's config.json, if it has one.
func detectorConfig(config []byte) (given Config, err error) {
	if config == nil {
		return given, nil
	}
	if _, err := given.overlay(unmarked(config)); err != nil {
		return given, fmt.Errorf("%s: %w", ConfigFile, err)
	}
	return given, nil
}

// noteSize says that a detector's size is only the usual one.
func (m *Model) noteSize() {
	m.Notes = append(m.Notes, fmt.Sprintf(`%s takes any size, and the default is %d pixels; if it was trained at another, give --size, or put it in a folder as %s, `+
		`with {"size": N} in a %s`, m.File, m.Config.Size, onnxFile, ConfigFile))
}

// nameObjects gives a detector its task, and names its classes: as they are given, or else as in COCO, or else by their numbers.
func (m *Model) nameObjects(names []string, classes int) error {
	switch coco := strings.Split(cocoNames, ","); {
	case names != nil && len(names) != classes:
		return fmt.Errorf("its classes have %d names, but the network has %d", len(names), classes)
	case names != nil:
	case classes == len(coco):
		names, m.Notes = coco, append(m.Notes, m.File+" has 80 classes without names, which are taken to be COCO's")
	default:
		for k := range classes {
			names = append(names, strconv.Itoa(k))
		}
		m.Notes = append(m.Notes, fmt.Sprintf(`%s does not name its classes; to name them, put it in a folder as %s, with {"classes": [...]} in a %s`,
			m.File, onnxFile, ConfigFile))
	}
	m.Config.Task, m.Config.Classes = anchor.Task, names
	return nil
}
