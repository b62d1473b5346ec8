package main

import (
	"context"
	"errors"
	"fmt"
	"image"
	"slices"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/cli/config"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/task/boxes"
)

func regionsCommand() *cobra.Command {
	var heights []int
	cmd := &cobra.Command{
		Use: "regions MODEL.onnx IMAGES", Short: "Compare a detector's recall in Frigate's regions with that in whole frames",
		Long: "Regions takes a file of export --for yolo, and annotated images as a camera's frames. Each annotated object stands for motion,\n" +
			"around which it cuts squares as Frigate does. An object is found if a box of its class overlaps it by half.",
		Args: config.Args(2, "a file for yolo and a folder of annotated images"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return measureRegions(cmd.Context(), args[0], args[1], heights)
		},
	}
	cmd.Flags().IntSliceVar(&heights, "cameras", []int{480, 960}, "shorter sides of the cameras' frames, in pixels")
	return cmd
}

// camera is a way to show frames to a detector, with the counts of what it has found.
type camera struct {
	name    string
	shorter int     // side of its frames; 0: as the images are
	margin  float64 // of its regions; 0: it shows whole frames

	objects, found, kept int // kept: still found after Frigate's own filters
	boxes, right         int
}

func measureRegions(ctx context.Context, file, images string, heights []int) error {
	m, err := model.Open(ctx, file)
	if err != nil {
		return err
	}
	width, height := arch.Frame(max(m.Config.Resize, m.Config.Size), m.Config.Aspect)
	if !m.Dense() || width != height {
		return fmt.Errorf("%s is not a square detector; export the student with --for yolo, and without --shape", file)
	}
	s, err := dataset.OpenSourceWith(ctx, images, dataset.SourceOptions{Task: target.Boxes})
	if err != nil {
		return err
	}
	cameras := []camera{{name: "whole frames"}}
	for _, shorter := range heights {
		cameras = append(cameras,
			camera{name: fmt.Sprintf("%dp, around motion", shorter), shorter: shorter, margin: aroundMotion},
			camera{name: fmt.Sprintf("%dp, around tracked objects", shorter), shorter: shorter, margin: aroundTracked})
	}
	w := watcher{m, m.NewMapper(), width}
	defer w.mapper.Close()
	for _, sample := range s.Images {
		if err := w.watch(ctx, sample, cameras); err != nil {
			return fmt.Errorf("%s: %w", sample.Origin, err)
		}
	}
	if cameras[0].objects == 0 {
		return errors.New("no image has a box of the detector's classes")
	}
	header(fmt.Sprintf("%d objects, at %d pixels", cameras[0].objects, width), "recall", "precision", "recall after Frigate's suppression")
	for _, c := range cameras {
		share := func(n, of int) float64 { return 100 * float64(n) / float64(max(1, of)) }
		fmt.Printf("| %s | %.1f | %.1f | %.1f |\n", c.name, share(c.found, c.objects), share(c.right, c.boxes), share(c.kept, c.objects))
	}
	return nil
}

// watcher runs a detector whose input is a square of some side.
type watcher struct {
	model  *model.Model
	mapper *model.Mapper
	side   int
}

// watch shows an image through each camera.
func (w watcher) watch(ctx context.Context, sample dataset.Image, cameras []camera) error {
	data, err := sample.Read(ctx)
	if err != nil {
		return err
	}
	img, err := augment.Decode(data, 3)
	if err != nil {
		return err
	}
	label, err := target.DecodeObjects(sample.Target)
	if err != nil {
		return err
	}
	label.Boxes = slices.DeleteFunc(label.Boxes, func(b target.Box) bool { return b.Crowd || !slices.Contains(w.model.Config.Classes, b.Class) })
	for i := range cameras {
		frame, c := img, &cameras[i]
		if shorter := min(img.Width, img.Height); c.shorter > 0 {
			frame = img.Resized(img.Width*c.shorter/shorter, img.Height*c.shorter/shorter)
		}
		if err := w.count(ctx, c, frame, label.Boxes); err != nil {
			return err
		}
	}
	return nil
}

// count adds what a camera finds in one frame.
func (w watcher) count(ctx context.Context, c *camera, frame *augment.Image, labels []target.Box) error {
	var objects []target.Rect
	for _, b := range labels {
		objects = append(objects, b.Box.Scaled(float64(frame.Width), float64(frame.Height)))
	}
	size := image.Pt(frame.Width, frame.Height)
	regions := []image.Rectangle{{Max: size}}
	if c.margin > 0 {
		regions = newCutter(size, w.side).regions(objects, c.margin)
	}
	found, kept := map[int]bool{}, map[int]bool{}
	for _, region := range regions {
		ranked, err := w.detect(ctx, frame, region)
		if err != nil {
			return err
		}
		shown, stay := target.Rect{float64(region.Min.X), float64(region.Min.Y), float64(region.Max.X), float64(region.Max.Y)}, filtered(ranked)
		for _, f := range ranked {
			box, right := f.Box.Scaled(shown.Width(), shown.Height()), false
			box = target.Rect{box[0] + shown[0], box[1] + shown[1], box[2] + shown[0], box[3] + shown[1]}.Within(target.Rect{0, 0, float64(size.X), float64(size.Y)})
			for k, o := range objects {
				same := labels[k].Class == w.model.Config.Classes[f.Class]
				if right = right || same && o.Within(shown).IoU(box) >= 0.5; same && o.IoU(box) >= 0.5 { // a part at the region's edge is no mistake
					found[k] = true
					if slices.Contains(stay, f) {
						kept[k] = true
					}
				}
			}
			if c.boxes++; right {
				c.right++
			}
		}
	}
	c.objects, c.found, c.kept = c.objects+len(objects), c.found+len(found), c.kept+len(kept)
	return nil
}

// detect returns the boxes in a region that reach Frigate's min_score. What lies beyond the frame is black.
func (w watcher) detect(ctx context.Context, frame *augment.Image, region image.Rectangle) ([]boxes.Found, error) {
	const minScore = 0.5
	pixels, inside := make([]byte, 3*region.Dx()*region.Dy()), region.Intersect(image.Rect(0, 0, frame.Width, frame.Height))
	for y := range inside.Dy() {
		copy(pixels[3*y*region.Dx():], frame.Pix[3*((inside.Min.Y+y)*frame.Width+inside.Min.X):][:3*inside.Dx()])
	}
	s, err := w.model.DecodeScene(append(fmt.Appendf(nil, "P6 %d %d 255\n", region.Dx(), region.Dy()), pixels...), augment.Interpolated)
	if err != nil {
		return nil, err
	}
	m, err := w.mapper.Map(ctx, s)
	if err != nil {
		return nil, err
	}
	return boxes.Decode(m, len(w.model.Config.Classes), minScore), nil
}
