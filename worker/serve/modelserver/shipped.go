package modelserver

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"pupil/internal/base/system"
	"pupil/internal/learn/unsure"
	"pupil/internal/model/inference"
)

// This file follows a name that pupil ship moves from one model to another.

// resolve returns the folder that the model's name leads to through links, or else the name itself. All files of one model are read from there.
func (s *Service) resolve() string {
	plain, _ := filepath.Abs(s.Name) // Without a current folder, the name is none of a folder.
	if place := system.Resolve(s.Name); place != plain && inference.IsFolder(place) {
		return place
	}
	return s.Name
}

// attend looks after one model after the other, until ctx ends.
func (s *Service) attend(ctx context.Context, first *Service) {
	running := first.server
	for now := first; now != nil; {
		turn, end := context.WithCancel(ctx)
		var beside sync.WaitGroup
		beside.Go(func() { now.follow(turn, now.files) })
		for _, keeper := range []*unsure.Keeper{now.keepers.Unsure, now.keepers.Site} {
			if keeper != nil {
				beside.Go(func() { keeper.Run(turn) })
			}
		}
		next := s.await(ctx, now.place)
		if next != nil && running.HandOver(ctx, next.server) {
			s.Config.Logger.Info("switched to the shipped model", "model", next.place)
		}
		end()
		beside.Wait()
		now = next
	}
}

// await returns the service of the next model that the name leads to, or nil once ctx has ended. A model that cannot be served is logged and passed over.
func (s *Service) await(ctx context.Context, current string) *Service {
	again := time.NewTicker(s.ReloadEvery)
	defer again.Stop()
	for seen := current; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-again.C:
		}
		place, last := s.resolve(), seen
		if seen = place; place == last || place == current || !inference.IsFolder(place) || s.Config.Private { // Python has loaded one model for good.
			continue
		}
		next, err := s.succeed(ctx, place)
		if err == nil {
			return next
		}
		s.Config.Logger.Error("the shipped model cannot be served; keeping the previous one", "model", place, "err", err)
	}
}

// succeed is load with the tokens that the file has now, since some may have been revoked.
func (s Service) succeed(ctx context.Context, place string) (_ *Service, err error) {
	if s.Config.Tokens, err = readTokens(s.TokensFile); err != nil {
		return nil, err
	}
	return s.load(ctx, place)
}
