// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/containerd/containerd/v2/core/content"
	"github.com/containerd/errdefs"
	"github.com/moby/buildkit/client"
	"github.com/moby/buildkit/exporter/containerimage/exptypes"
	"github.com/moby/buildkit/session"
	"github.com/moby/buildkit/session/secrets/secretsprovider"
	"github.com/moby/buildkit/util/entitlements"
	"github.com/moby/buildkit/util/progress/progressui"
	"github.com/tonistiigi/fsutil"
	"golang.org/x/sync/semaphore"
)

// The agent serves the masters the blobs in here.
const exportDir = cacheDir + "/export/blobs"

// build is the work for one request.
type build struct {
	request request
	tool    *toolStream
	sources *sources
	bases   *baseImages
	engine  *engine
}

// run returns the name of the image's manifest.
func (b *build) run(ctx context.Context) (string, error) {
	var err error
	if b.bases, err = newBaseImages(b.request); err != nil {
		return "", err
	}
	// Steps see each other's processes, and through /proc each other's secrets.
	var turns *semaphore.Weighted
	if len(b.request.Secrets) > 0 {
		turns = semaphore.NewWeighted(1)
	}
	if b.engine, err = startEngine(context.WithoutCancel(ctx), b.bases.hosts, b.frontend, turns); err != nil {
		return "", err
	}
	options, err := b.solveOptions()
	if err != nil {
		return "", err
	}
	display, err := progressui.NewDisplay(os.Stderr, progressui.PlainMode)
	if err != nil {
		return "", err
	}
	updates, shown := make(chan *client.SolveStatus), make(chan struct{})
	go func() {
		display.UpdateFrom(context.WithoutCancel(ctx), b.fromFirstStep(updates))
		close(shown)
	}()
	solved, err := b.engine.Solve(ctx, nil, options, updates)
	<-shown
	if err != nil {
		return "", err
	}
	b.bases.savePins()
	return strings.TrimPrefix(solved.ExporterResponse[exptypes.ExporterImageDigestKey], "sha256:"), nil
}

// fromFirstStep holds BuildKit's progress back until the sources have arrived.
// It would break into the tool's line about the upload, and show an attempt that
// only lacks a base image as a failure.
func (b *build) fromFirstStep(updates chan *client.SolveStatus) chan *client.SolveStatus {
	passed := make(chan *client.SolveStatus)
	go func() {
		defer close(passed)
		var held []*client.SolveStatus
		for update := range updates {
			held = append(held, update)
			select {
			case <-b.sources.received:
				for _, update := range held {
					passed <- update
				}
				held = nil
			default:
			}
		}
	}()
	return passed
}

func (b *build) solveOptions() (client.SolveOpt, error) {
	options := client.SolveOpt{
		Frontend:      frontendName,
		FrontendAttrs: b.request.Options,
		LocalMounts:   map[string]fsutil.FS{},
		SharedKey:     b.request.Name,
		Session:       []session.Attachable{b.bases.registries, secretsprovider.FromMap(b.request.Secrets)},
		// A first build waits for the compression, so it is the fastest. umoci cannot
		// flatten zstd, so such layers are converted; those in gzip keep their digests.
		Exports: []client.ExportEntry{{
			Type: client.ExporterOCI, OutputStore: linkingStore{b.engine.blobs},
			Attrs: map[string]string{
				"tar": "false", "compression": "gzip", "compression-level": "1", "force-compression": "true",
			},
		}},
		// It keeps no history.
		Internal: true,
	}
	// With this, `# syntax=` fetches no frontend from a registry.
	options.FrontendAttrs["cmdline"] = "builtin"
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"} {
		if _, isGiven := options.FrontendAttrs["build-arg:"+name]; !isGiven && os.Getenv(name) != "" {
			options.FrontendAttrs["build-arg:"+name] = os.Getenv(name)
		}
	}
	if b.request.Network == "host" {
		options.AllowedEntitlements = []string{entitlements.EntitlementNetworkHost.String()}
	}
	for _, name := range b.request.Contexts {
		options.LocalMounts[name] = localContext{b.sources, name}
	}
	if b.request.Dockerfile == nil {
		return options, nil
	}
	const directory = privateDir + "/dockerfile"
	err := errors.Join(checkSyntax(*b.request.Dockerfile), os.Mkdir(directory, 0o700),
		os.WriteFile(directory+"/Dockerfile", []byte(*b.request.Dockerfile), 0o600))
	if err == nil {
		options.FrontendAttrs["dockerfilekey"] = "dockerfile"
		options.LocalMounts["dockerfile"], err = fsutil.NewFS(directory)
	}
	return options, err
}

// linkingStore exports each of BuildKit's blobs by a hard link, so a layer is
// neither copied nor compressed again, and keeps its digest.
type linkingStore struct {
	content.Store
}

func (linkingStore) Writer(_ context.Context, options ...content.WriterOpt) (content.Writer, error) {
	var wanted content.WriterOpts
	for _, apply := range options {
		if err := apply(&wanted); err != nil {
			return nil, err
		}
	}
	name := wanted.Desc.Digest.Encoded()
	if err := os.Link(path.Join(engineBlobs, name), path.Join(exportDir, name)); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return nil, errdefs.ErrAlreadyExists
}

// trimCache removes what was least recently used. The agent would drop the
// whole cache if it exceeded the limit, so a tenth stays free for the databases.
func (b *build) trimCache() {
	const timeout = 5 * time.Minute
	limit, err := strconv.ParseInt(os.Getenv("AGORA_BUILD_CACHE_BYTES"), 10, 64)
	if b.engine == nil || err != nil {
		return
	}
	trimSources(limit / 10 * 2)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	b.engine.Prune(ctx, nil, client.PruneAll, client.WithKeepOpt(0, 0, max(limit/10*7, 1), 0))
}
