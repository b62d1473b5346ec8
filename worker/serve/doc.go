// Package serve answers HTTP requests with a student: features, classes and identities of images.
//
//	s, err := serve.New(model, classifier, gallery, serve.DefaultConfig())
//	err = s.Run(ctx, listener)   // until ctx ends; then it finishes what it has begun
//
// Concurrent requests share batches (see batcher). Everything that a client can make grow has a bound: the body, the pixels, the images of a request,
// the requests at a time, and the time. openapi.json is the interface's description; a test checks it against the server.
//
// A cascade's unsure images go on to a queue of their own (see teacher). If that has no room or no time for one, the student's answer stands.
//
// The server also speaks the protocols of DeepStack (deepstack.go) and of Label Studio's backends (labelstudio.go), within the same bounds.
//
// Goroutines: Run owns the batch workers, those of a teacher and the HTTP server, and returns after all have ended. The server owns one for
// each connection; they decode, and wait for their batch.
package serve
