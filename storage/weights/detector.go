package weights

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/yolox"
)

// cocoNames are the classes of COCO (Lin et al., 2014), in the order of their ids.
const cocoNames = "person,bicycle,car,motorcycle,airplane,bus,train,truck,boat,traffic light,fire hydrant,stop sign,parking meter,bench,bird,cat,dog,horse," +
	"sheep,cow,elephant,bear,zebra,giraffe,backpack,umbrella,handbag,tie,suitcase,frisbee,skis,snowboard,sports ball,kite,baseball bat,baseball glove," +
	"skateboard,surfboard,tennis racket,bottle,wine glass,cup,fork,knife,spoon,bowl,banana,apple,sandwich,orange,broccoli,carrot,hot dog,pizza,donut,cake," +
	"chair,couch,potted plant,bed,dining table,toilet,tv,laptop,mouse,remote,keyboard,cell phone,microwave,oven,toaster,sink,refrigerator,book,clock,vase," +
	"scissors,teddy bear,hair drier,toothbrush"

// openYOLOX takes a file's network as a student for boxes, and reports whether it is a YOLOX. A config.json next to it can name its classes.
func (m *Model) openYOLOX(f *onnxfile.File, config []byte) (is bool, err error) {
	net, tensors, err := yolox.Import(f)
	if errors.Is(err, yolox.ErrOther) {
		return false, nil
	} else if err != nil {
		return true, mark{fmt.Errorf("%w\n%s", err, otherDetectors), ErrUnknown}
	}
	m.Tensors, m.Config = tensors, Config{
		Architecture: net.Architecture, Width: net.Width, Outputs: net.Outputs, Size: net.Size, Channels: net.Channels, Decoder: net.Decoder,
		Normalize: &Normalize{Mean: []float64{0, 0, 0}, Std: []float64{1, 1, 1}},
	}
	names, err := classesIn(config)
	if err != nil {
		return true, err
	}
	return true, m.nameObjects(names, anchor.Pyramid.Classes(net.Outputs))
}

// classesIn returns the classes that a detector's config.json names, if it has one.
func classesIn(config []byte) ([]string, error) {
	var given Config
	if config != nil {
		if _, err := given.overlay(unmarked(config)); err != nil {
			return nil, fmt.Errorf("%s: %w", ConfigFile, err)
		}
	}
	if given.Normalize != nil || given.BGR {
		return nil, fmt.Errorf("%s says how images are prepared, but a detector's layout settles that; keep only its classes", ConfigFile)
	}
	return given.Classes, nil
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
	m.Config.Task, m.Config.Classes = target.Boxes, names
	return nil
}
