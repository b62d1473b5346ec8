// Package modelserver runs the HTTP server of a model, reloads its files when they change, and switches to another model when one is shipped.
// It is what pupil serve does.
package modelserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"pupil/internal/base/charset"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/worker/serve"
)

// Options are the user's choices for a server.
type Options struct {
	inference.Choice // its Head may also be inference.NoHead

	Name string                                   // the model's place, as its user has given it
	Open func(place string) (*model.Model, error) // opens the model there

	Config           serve.Config
	Listen           string // host:port
	Gallery          string // file or URL; "": none
	Faces            inference.FaceChoice
	Keeping          inference.Keeping
	Certificate, Key string        // files for TLS; "": plain HTTP
	TokensFile       string        // "": anyone may ask
	Insecure         bool          // Listen may be beyond this machine without tokens
	ReloadEvery      time.Duration // how often the files are checked for changes

	// Chosen says which settings of Config stay as they are, whatever suits the model.
	Chosen struct{ Threads, Batch, Timeout, TeacherQueue bool }
}

// Service is a server with the files that it follows.
type Service struct {
	Options
	console inference.Console
	secure  *tls.Config // nil: plain HTTP
	pair    *atomic.Pointer[tls.Certificate]

	// Of one model:
	place   string // that Name has led to
	server  *serve.Server
	files   []*change
	keepers inference.Keepers
	present struct {
		classifier *model.Classifier // nil: none
		gallery    *gallery.Gallery  // nil: none
	}
}

// New checks the options and reads the tokens and the certificate, which is quicker than opening a model.
func New(console inference.Console, o Options) (s *Service, err error) {
	s = &Service{Options: o, console: console, pair: new(atomic.Pointer[tls.Certificate])}
	if o.Config.Private {
		s.liftLimits()
	}
	if s.Config.Tokens, err = readTokens(s.TokensFile); err == nil {
		err = s.Config.Validate()
	}
	if err == nil {
		s.secure, err = s.tls()
	}
	return s, usage.Mark(cmp.Or(err, s.checkAddress()))
}

// checkAddress refuses to let other machines ask without a token. An address that cannot be resolved is left to listen.
func (s *Service) checkAddress() error {
	if len(s.Config.Tokens) > 0 || s.Insecure || s.Config.Private {
		return nil
	}
	if address, err := net.ResolveTCPAddr("tcp", s.Listen); err == nil && !address.IP.IsLoopback() {
		return fmt.Errorf("anyone who can reach %s could use the model; make a token with openssl rand -hex 32 >tokens.txt and pass --tokens-file tokens.txt, "+
			"or pass --insecure on a trusted network", s.Listen)
	}
	return nil
}

// Run serves the model until ctx ends. It calls listening with the server's URL.
func (s *Service) Run(ctx context.Context, listening func(url string)) error {
	first, err := s.load(ctx, s.resolve())
	if err != nil {
		return err
	}
	l, url, err := s.listen()
	if err != nil {
		return usage.Mark(err)
	}
	listening(url)
	serving, end := context.WithCancel(context.WithoutCancel(ctx)) // images are still kept during the shutdown
	var beside sync.WaitGroup
	beside.Go(func() { s.attend(serving, first) })
	defer beside.Wait()
	defer end()
	return first.server.Run(ctx, l)
}

// load returns a copy of the service that is ready to answer with the model in a place.
func (s Service) load(ctx context.Context, place string) (*Service, error) {
	m, err := s.Open(place)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(s.Check(m), inference.NeedsFeatures(m, "gallery", s.Gallery != "")); err != nil {
		return nil, err
	}
	if m.Config.Transformer.Depth > 0 || m.Dense() {
		s.spread()
	}
	s.place, s.Words.Threads = place, s.Config.Threads
	if s.files, err = s.changes(ctx, m); err != nil {
		return nil, err
	}
	if s.present.classifier, err = s.classifier(ctx, m); err != nil {
		return nil, err
	}
	if s.present.gallery, err = s.openGallery(ctx, m); err != nil {
		return nil, err
	}
	if err := s.chooseFaces(ctx, m); err != nil {
		return nil, err
	}
	if s.keepers, err = s.prepareKeeping(m); err != nil {
		return nil, err
	}
	if s.server, err = serve.New(m, s.present.classifier, s.present.gallery, s.Config); err != nil {
		return nil, err
	}
	if memory := system.UsableMemory(); memory > 0 {
		s.server.LimitMemory(spare(memory))
	}
	return &s, nil
}

// spare returns how many of some bytes of memory the networks leave for requests. A quarter is kept back for garbage and for the program's code.
func spare(memory int64) int64 {
	const least = 32 << 20
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return max(least, memory/4*3-int64(m.HeapInuse))
}

func (s *Service) listen() (l net.Listener, url string, err error) {
	if s.Config.Private {
		return listenPrivately()
	}
	if l, err = net.Listen("tcp", s.Listen); err != nil {
		return nil, "", err
	}
	if s.secure != nil {
		return tls.NewListener(l, s.secure), "https://" + l.Addr().String(), nil
	}
	return l, "http://" + l.Addr().String(), nil
}

// prepareKeeping tells the server where to keep images, and returns those keepers. It refuses the choices for a cascade if the model is none.
func (s *Service) prepareKeeping(m *model.Model) (inference.Keepers, error) {
	c := s.present.classifier
	if s.Chosen.TeacherQueue && (c == nil || c.Cascade() == nil) {
		return inference.Keepers{}, usage.Errorf("--teacher-queue is for a cascade, which this model is not; leave it out")
	}
	keepers, err := s.Keeping.Open(c, s.Faces.Expects(m, nil), func(text string) { s.Config.Logger.Warn(text) })
	if keepers.Unsure != nil {
		s.Config.Keep = keepers.Unsure.Sink(s.Config.Private) // Python expects the files when its call returns
	}
	folder := ""
	if keepers.Site != nil {
		folder = keepers.Site.Folder()
	}
	s.Config.SiteKeeper, s.Config.SiteWarning = keepers.Site, learned.SiteWarning(s.Name, folder)
	if c == nil { // any other was adjusted as it was opened
		err = cmp.Or(err, s.Adjust(nil))
	}
	return keepers, err
}

// spread changes the defaults for a transformer, a dense network or a search for faces. These take long for an image and gain little from batches, so
// images are spread over all cores.
func (s *Service) spread() {
	if !s.Chosen.Threads {
		s.Config.Threads = min(system.Threads(), s.Config.Images)
	}
	if !s.Chosen.Batch {
		s.Config.Batch = 1
	}
	if !s.Chosen.Timeout {
		s.Config.Timeout = time.Minute
	}
}

// readTokens reads a file of tokens; "" is none.
func readTokens(name string) ([]string, error) {
	if name == "" {
		return nil, nil
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	tokens := strings.Fields(string(charset.Unmark(data)))
	if len(tokens) == 0 {
		return nil, fmt.Errorf("%s contains no token; add one per line, such as the output of openssl rand -hex 32", name)
	}
	return tokens, nil
}

func (s *Service) tls() (*tls.Config, error) {
	if s.Certificate == "" && s.Key == "" {
		return nil, nil
	}
	if err := s.readCertificate(); err != nil {
		return nil, err
	}
	current := func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.pair.Load(), nil }
	return &tls.Config{GetCertificate: current, MinVersion: tls.VersionTLS12}, nil
}

func (s *Service) readCertificate() error {
	pair, err := tls.LoadX509KeyPair(s.Certificate, s.Key)
	if err != nil {
		return fmt.Errorf("--tls-cert and --tls-key: %w", err)
	}
	s.pair.Store(&pair)
	return nil
}

// classifier returns nil if the server is to have none.
func (s *Service) classifier(ctx context.Context, m *model.Model) (*model.Classifier, error) {
	if s.Head == inference.NoHead {
		return nil, nil
	}
	p, err := s.console.OpenPredictor(ctx, m, s.Choice)
	if errors.Is(err, model.ErrNoClassifier) && s.Head == "" {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return p.Classifier, nil
}

// openGallery returns nil if the server is to have none.
func (s *Service) openGallery(ctx context.Context, m *model.Model) (*gallery.Gallery, error) {
	if s.Gallery == "" {
		return nil, nil
	}
	b, key, err := inference.OpenObject(ctx, s.Gallery)
	if err != nil {
		return nil, err
	}
	g, err := s.console.LoadGallery(ctx, b, key, m)
	if err != nil {
		return nil, err
	}
	return g, usage.Mark(g.Ready())
}
