// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// Command agora-buildkit builds one image with BuildKit, which it embeds.
//
// `agora-fetch build` starts it in a builder's container, in mount and cgroup
// namespaces of its own. It talks to `agora up` on its standard streams, as
// runtime/images/build_protocol.hpp describes. Under the name of stepRunner, it
// is also what BuildKit calls in place of runc.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/moby/buildkit/solver/errdefs"
	"github.com/sirupsen/logrus"
	"golang.org/x/sys/unix"
)

const (
	// The project's cache, which the agent keeps between builds.
	cacheDir = "/cache"
	// A tmpfs that only this build sees.
	privateDir = "/run/build"
)

func main() {
	if os.Args[0] == stepRunner {
		os.Exit(runRunc(os.Args[1:]))
	}
	headroom, err := strconv.ParseFloat(os.Getenv("AGORA_BUILD_HEADROOM"), 64)
	if err != nil {
		// Elsewhere, it would empty a directory named /cache.
		fmt.Fprintln(os.Stderr, "agora-buildkit runs only in a builder's container")
		os.Exit(2)
	}
	logrus.SetLevel(logrus.FatalLevel)
	os.Exit(serve(headroom))
}

// serve answers one request, and returns the exit status.
func serve(headroom float64) int {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	tool := newToolStream(os.Stdin, os.Stdout)
	job := &build{tool: tool, sources: newSources()}
	err := tool.read(&job.request)
	if err == nil {
		err = errors.Join(job.request.check(), checkRoom(headroom))
	}
	if err == nil {
		err = prepareCache()
	}
	go guardDisk(ctx, cancel, headroom)
	closed := make(chan struct{})
	go func(isUsable bool) {
		if isUsable {
			if err := job.sources.receive(ctx, tool); err != nil {
				cancel(err)
			}
		}
		// The tool must be able to finish its upload, and then read why it failed.
		tool.drain()
		cancel(errors.New("the build was cancelled"))
		close(closed)
	}(err == nil)

	var image string
	if err == nil {
		image, err = job.run(ctx)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	tool.write(outcome(image, job.bases.needed(), err))
	job.trimCache()
	// The container must stay until the masters have the blobs.
	<-closed
	os.RemoveAll(exportDir)
	if err != nil {
		return 1
	}
	return 0
}

// outcome is the last message. It also prints the lines that an error is about.
func outcome(image string, needed []string, err error) map[string]any {
	if err == nil {
		return map[string]any{"image": image}
	}
	if len(needed) > 0 {
		return map[string]any{"needs": needed}
	}
	for _, source := range errdefs.Sources(err) {
		source.Print(os.Stderr)
	}
	return map[string]any{"error": err.Error()}
}

// prepareCache empties a cache that another builder has written, or that a
// power loss may have damaged: not all of it is synced.
func prepareCache() error {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return err
	}
	mark, markFile := "buildkit "+string(boot), filepath.Join(cacheDir, "boot")
	stale := []string{exportDir, os.TempDir()}
	if old, _ := os.ReadFile(markFile); string(old) != mark {
		stale, _ = filepath.Glob(cacheDir + "/*")
	}
	for _, path := range stale {
		err = errors.Join(err, os.RemoveAll(path))
	}
	for _, path := range []string{exportDir, os.TempDir(), sourcesDir} {
		err = errors.Join(err, os.MkdirAll(path, 0o755))
	}
	if err != nil {
		return err
	}
	return os.WriteFile(markFile, []byte(mark), 0o644)
}

func checkRoom(headroom float64) error {
	var disk unix.Statfs_t
	if unix.Statfs(cacheDir, &disk) != nil ||
		(float64(disk.Bavail) >= headroom*float64(disk.Blocks) &&
			float64(disk.Ffree) >= headroom*float64(disk.Files)) {
		return nil
	}
	return fmt.Errorf("the disk of the agent that builds is too full: %.3g %% must "+
		"stay free, which its --sandbox-disk-headroom decides", headroom*100)
}

// guardDisk ends the build before the agent would evict the data of apps.
func guardDisk(ctx context.Context, cancel context.CancelCauseFunc, headroom float64) {
	for range time.Tick(50 * time.Millisecond) {
		if err := checkRoom(headroom); err != nil || ctx.Err() != nil {
			cancel(err)
			return
		}
	}
}
