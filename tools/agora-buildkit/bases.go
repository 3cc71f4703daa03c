// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/containerd/containerd/v2/core/remotes/docker"
	"github.com/containerd/platforms"
	"github.com/distribution/reference"
	"github.com/moby/buildkit/client/llb/sourceresolver"
	gateway "github.com/moby/buildkit/frontend/gateway/client"
	"github.com/moby/buildkit/util/imageutil"
	digest "github.com/opencontainers/go-digest"
)

const (
	// The images that the agent has pulled for this builder, in skopeo's format `dir`.
	pulledDir = "/base-images"
	pinsFile  = cacheDir + "/bases.json"
)

var errNotPulled = errors.New("the agent pulls this image first")

// baseImages decides which image a name means, and who pulls it.
type baseImages struct {
	*registries
	mutex sync.Mutex
	// As with Docker, a tag keeps its digest until --pull, so an edit needs no
	// registry. By name and platform.
	pins    map[string]digest.Digest
	usesPin bool
	// The agent's images that BuildKit has asked for, and if it lacks one of them.
	asked   map[string]bool
	lacksIt bool
}

func newBaseImages(asked request) (*baseImages, error) {
	known, err := readRegistries(asked.Network)
	bases := &baseImages{registries: known, pins: map[string]digest.Digest{}, usesPin: !asked.Pull, asked: map[string]bool{}}
	if text, err := os.ReadFile(pinsFile); err == nil {
		json.Unmarshal(text, &bases.pins)
	}
	return bases, err
}

// savePins follows a success, after which the cache has the pinned images.
func (b *baseImages) savePins() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	text, _ := json.Marshal(b.pins)
	os.WriteFile(pinsFile, text, 0o644)
}

// needed returns the images that the agent must pull before another attempt.
func (b *baseImages) needed() []string {
	if b == nil {
		return nil
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if !b.lacksIt {
		return nil
	}
	return slices.Sorted(maps.Keys(b.asked))
}

// choose returns the digest that `name` is to have; empty if its registry decides.
func (b *baseImages) choose(name reference.Named, key string) (digest.Digest, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	var pin digest.Digest
	if b.usesPin {
		pin = b.pins[key]
	}
	if !b.isPulledByAgent(reference.Domain(name)) {
		return pin, nil
	}
	pulled := name.String()
	// skopeo refuses a name with both a tag and a digest.
	if exact, hasDigest := name.(reference.Digested); hasDigest {
		pulled = name.Name() + "@" + exact.Digest().String()
	}
	directory := path.Join(pulledDir, digest.FromString(pulled).Encoded())
	if manifest, err := os.ReadFile(directory + "/manifest.json"); err == nil {
		return digest.FromBytes(manifest), nil
	}
	b.asked[pulled] = true
	if pin == "" {
		b.lacksIt = true
		return "", errNotPulled
	}
	return pin, nil
}

// baseResolver applies those decisions to the names in a Dockerfile.
type baseResolver struct {
	gateway.Client
	bases *baseImages
}

func (r baseResolver) ResolveImageConfig(ctx context.Context, ref string, options sourceresolver.Opt) (string, digest.Digest, []byte, error) {
	name, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return "", "", nil, err
	}
	key, platform := ref, platforms.DefaultSpec()
	if options.ImageOpt != nil && options.ImageOpt.Platform != nil {
		platform = *options.ImageOpt.Platform
		key += " " + platforms.Format(platform)
	}
	chosen, err := r.bases.choose(name, key)
	if err != nil {
		return "", "", nil, err
	}
	exact := ref
	if chosen != "" {
		exact = strings.Split(ref, "@")[0] + "@" + chosen.String()
	}
	resolved, found, config, err := r.Client.ResolveImageConfig(ctx, exact, options)
	// The cache was trimmed, and the registry has dropped the pinned image.
	if err != nil && chosen != "" && !r.bases.isPulledByAgent(reference.Domain(name)) {
		resolved, found, config, err = r.Client.ResolveImageConfig(ctx, ref, options)
	}
	if err == nil && r.bases.isPulledByAgent(reference.Domain(name)) {
		err = checkArchitecture(config, platform)
	}
	if err == nil {
		r.bases.mutex.Lock()
		defer r.bases.mutex.Unlock()
		r.bases.pins[key] = found
	}
	return resolved, found, config, err
}

// checkArchitecture refuses a base that the agent has pulled for its own
// architecture, if the build asks for another. BuildKit would only relabel it.
func checkArchitecture(config []byte, asked platforms.Platform) error {
	var pulled platforms.Platform
	if err := json.Unmarshal(config, &pulled); err != nil || pulled.Architecture == "" {
		return err
	}
	has, needs := platforms.Normalize(pulled).Architecture, platforms.Normalize(asked).Architecture
	if has == needs {
		return nil
	}
	return fmt.Errorf("the agent has pulled this image for %s, and the build needs %s; "+
		"build on an agent of that architecture, or name the digest of its image", has, needs)
}

// hosts tells BuildKit how to reach a registry.
func (b *baseImages) hosts(host string) ([]docker.RegistryHost, error) {
	if !b.isPulledByAgent(host) {
		return b.directHosts(host)
	}
	return []docker.RegistryHost{{
		Client: &http.Client{Transport: b}, Scheme: "http", Host: host, Path: "/v2",
		Capabilities: docker.HostCapabilityPull | docker.HostCapabilityResolve,
	}}, nil
}

// RoundTrip answers a registry's requests by digest from the agent's copies.
func (b *baseImages) RoundTrip(asked *http.Request) (*http.Response, error) {
	answer := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Request: asked}
	wanted := digest.Digest(path.Base(asked.URL.Path))
	directories, _ := filepath.Glob(pulledDir + "/*")
	for _, directory := range directories {
		if manifest, _ := os.ReadFile(directory + "/manifest.json"); digest.FromBytes(manifest) == wanted {
			kind, err := imageutil.DetectManifestBlobMediaType(manifest)
			answer.Header.Set("Content-Type", kind)
			answer.Header.Set("Docker-Content-Digest", wanted.String())
			answer.Body, answer.ContentLength = io.NopCloser(strings.NewReader(string(manifest))), int64(len(manifest))
			return answer, err
		}
		blob := path.Join(directory, strings.TrimPrefix(wanted.String(), "sha256:"))
		if info, err := os.Stat(blob); err == nil {
			answer.ContentLength = info.Size()
			answer.Body, err = os.Open(blob)
			return answer, err
		}
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.lacksIt = true
	return nil, errNotPulled
}
