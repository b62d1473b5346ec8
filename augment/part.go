package augment

// Part is the part of img that its view shows before any flip, shift or rotation: left, top, right and bottom, as fractions of its width and height.
func (p *Pipeline) Part(img *Image, key Key) [4]float64 {
	c := &p.config
	r, width, height := c.Crop.draw(img.Width, img.Height, key), img.Width, img.Height
	if c.Resize > 0 {
		r, width, height = c.Cut.square(c.Size, img, c.Resize)
	}
	w, h := float64(width), float64(height)
	return [4]float64{float64(r.x) / w, float64(r.y) / h, float64(r.x+r.width) / w, float64(r.y+r.height) / h}
}
