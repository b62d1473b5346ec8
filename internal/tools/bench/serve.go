package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"pupil/internal/base/random"
	"pupil/internal/model"
	"pupil/worker/serve"
)

// loadTest measures a server with two threads, whose connections are always busy.
func loadTest(ctx context.Context, m *model.Model, requests int) error {
	const connections = 64
	c := serve.DefaultConfig()
	c.Threads, c.Timeout = 2, time.Minute
	s, err := serve.New(m, nil, nil, c)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx, l) }()

	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}}
	photo, latencies, start := noisyJPEG(256), make([]float64, requests), time.Now()
	err = inParallel(connections, func(first int) (err error) {
		for i := first; i < requests && err == nil; i += connections {
			sent := time.Now()
			err = post(client, "http://"+l.Addr().String()+"/v1/features", photo)
			latencies[i] = 1e3 * time.Since(sent).Seconds()
		}
		return err
	})
	seconds := time.Since(start).Seconds()
	client.CloseIdleConnections()
	stop()
	if err := cmp.Or(<-ended, err); err != nil {
		return err
	}
	slices.Sort(latencies)
	fmt.Printf("\nworker serve: %.0f JPEGs/s, median latency %.0f ms, p99 %.0f ms\n", float64(requests)/seconds, median(latencies), latencies[requests*99/100])
	return nil
}

// inParallel runs n calls at once, and returns the first of their errors.
func inParallel(n int, work func(i int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = work(i) })
	}
	all.Wait()
	return cmp.Or(errs...)
}

// noisyJPEG stands in for a photograph: smooth colours with some noise.
func noisyJPEG(side int) []byte {
	r := random.New(random.PurposeTest, 2)
	img := image.NewRGBA(image.Rect(0, 0, side, side))
	for y := range side {
		for x := range side {
			n := r.IntN(24)
			img.Set(x, y, color.RGBA{uint8(x/2 + n), uint8(y/2 + n), uint8((x+y)/4 + n), 255})
		}
	}
	var b bytes.Buffer
	_ = jpeg.Encode(&b, img, nil) // a buffer cannot fail
	return b.Bytes()
}

func post(client *http.Client, url string, photo []byte) error {
	response, err := client.Post(url, "image/jpeg", bytes.NewReader(photo))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the server answered %s", response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}
