package augment

import "time"

// Taken returns when a photograph was taken by its camera's clock, read as UTC: EXIF's DateTimeOriginal. It is zero for a file that does not say.
func Taken(data []byte) time.Time {
	const (
		exifDirectory, long     = 0x8769, 4
		dateTimeOriginal, ascii = 0x9003, 2
		layout                  = "2006:01:02 15:04:05"
	)
	f, err := sniff(data)
	if err != nil {
		return time.Time{}
	}
	exif := f.exif(data)
	order, at := exifHeader(exif)
	for _, entry := range [][2]uint16{{exifDirectory, long}, {dateTimeOriginal, ascii}} {
		value := exifValue(exif, order, at, entry[0], entry[1])
		if value == nil {
			return time.Time{}
		}
		at = order.Uint32(value)
	}
	if uint64(at)+uint64(len(layout)) > uint64(len(exif)) {
		return time.Time{}
	}
	taken, _ := time.Parse(layout, string(exif[at:][:len(layout)])) // zero for the blanks of a clock that was never set
	return taken
}
