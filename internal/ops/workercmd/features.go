package workercmd

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"
)

// Network is a model, and how it looks at images.
type Network struct {
	Address   string // as worker extract takes it
	Size      int    // 0: its own
	Int8      bool
	Whole     bool // images are squashed, not cropped
	Projected bool // the features are those of its projection, not the pooled ones
}

// Features streams encoded images through worker extract and its feature cache. It calls visit in their order, with a slice that visit may keep.
// All images must be decodable.
func (c Command) Features(ctx context.Context, n Network, images iter.Seq2[[]byte, error], visit func(features []float32)) error {
	output := "pooled"
	if n.Projected {
		output = "projection"
	}
	c.Args = []string{ // each flag is given, since the environment may set others
		"extract", "--out=-", "--format=jsonl", "--json=false", "--broken=fail", "--output=" + output,
		"--int8=" + strconv.FormatBool(n.Int8), "--whole=" + strconv.FormatBool(n.Whole),
	}
	if n.Size != 0 {
		c.Args = append(c.Args, "--size="+strconv.Itoa(n.Size))
	}
	c.Args = slices.Concat(c.Args, []string{"--", n.Address, "-"})
	in, feed := io.Pipe()
	rows, out := io.Pipe()
	c.In, c.Out = in, out
	var group errgroup.Group
	var unfed error
	var sent, received int
	group.Go(func() error {
		sent, unfed = writeTar(feed, images)
		return feed.Close()
	})
	group.Go(func() error {
		defer rows.Close()
		return readRows(rows, func(features []float32) {
			received++
			visit(features)
		})
	})
	failed := c.Run(ctx)
	in.Close()
	out.Close()
	unread := group.Wait()
	if err := cmp.Or(unfed, unread, failed); err != nil || received == sent {
		return err
	}
	return fmt.Errorf("the worker returned features for %d of %d images", received, sent)
}

// writeTar returns only errors of the images. A failure to write is none: the worker has then ended, and says why.
func writeTar(to io.Writer, images iter.Seq2[[]byte, error]) (number int, err error) {
	archive := tar.NewWriter(to)
	defer archive.Close()
	for data, err := range images {
		if err != nil {
			return number, err
		}
		if err = archive.WriteHeader(&tar.Header{Name: fmt.Sprintf("%d.jpg", number), Size: int64(len(data))}); err == nil { // the content identifies the format
			_, err = archive.Write(data)
		}
		number++
		if err != nil {
			break
		}
	}
	return number, nil
}

func readRows(from io.Reader, visit func(features []float32)) error {
	for rows := json.NewDecoder(from); ; {
		var row struct{ Features []float32 }
		switch err := rows.Decode(&row); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // the worker says why
			return nil
		case err != nil:
			return fmt.Errorf("read the worker's features: %w", err)
		}
		visit(row.Features)
	}
}
