// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/buildkit/exporter/containerimage/exptypes"
	dockerfile "github.com/moby/buildkit/frontend/dockerfile/builder"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	gateway "github.com/moby/buildkit/frontend/gateway/client"
	"github.com/moby/buildkit/solver/pb"
)

// On the image's manifest: its inputs, as JSON. With them, a later `up` can tell
// without a builder whether anything that the image depends on has changed.
const inputsAnnotation = "agora.build.inputs"

// inputs are what the steps of a build read.
type inputs struct {
	// The patterns of the paths in each local context; "." for all.
	Paths map[string][]string `json:"paths"`
	// Whether a step reads a URL whose contents may change.
	Downloads bool `json:"downloads"`
}

// The names of Docker's own frontend, also in a mirror.
var dockerSyntax = regexp.MustCompile(`(^|/)docker/dockerfile(-upstream)?([:@]|$)`)

// checkSyntax refuses a file for another frontend, which the built-in one could
// take for a Dockerfile and build to a wrong image.
func checkSyntax(text string) error {
	if name, _, _, found := parser.DetectSyntax([]byte(text)); found && !dockerSyntax.MatchString(name) {
		return fmt.Errorf("`# syntax=%s` is not supported; only docker/dockerfile is", name)
	}
	return nil
}

// frontend has BuildKit translate the Dockerfile, which runs no step yet, and
// then gets the files that the steps name from the tool.
func (b *build) frontend(ctx context.Context, client gateway.Client) (*gateway.Result, error) {
	result, err := dockerfile.Build(ctx, baseResolver{client, b.bases})
	if err != nil {
		return nil, err
	}
	read, err := inputsOf(ctx, result)
	if err != nil {
		return nil, err
	}
	text, _ := json.Marshal(read)
	result.AddMeta(exptypes.AnnotationManifestKey(nil, inputsAnnotation), text)
	b.tool.write(map[string]string{"inputs": string(text)})
	select {
	case <-b.sources.received:
		return result, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func inputsOf(ctx context.Context, result *gateway.Result) (inputs, error) {
	read := inputs{Paths: map[string][]string{}}
	ref, err := result.SingleRef()
	if ref == nil || err != nil {
		return read, err
	}
	state, err := ref.ToState()
	if err != nil {
		return read, err
	}
	definition, err := state.Marshal(ctx)
	if err != nil {
		return read, err
	}
	for _, encoded := range definition.Def {
		var operation pb.Op
		if err := operation.UnmarshalVT(encoded); err != nil {
			return read, err
		}
		if source := operation.GetSource(); source != nil {
			read.add(source)
		}
	}
	return read, nil
}

func (in *inputs) add(source *pb.SourceOp) {
	switch scheme, name, _ := strings.Cut(source.Identifier, "://"); scheme {
	case "docker-image":
	case "local":
		var paths []string
		if json.Unmarshal([]byte(source.Attrs[pb.AttrFollowPaths]), &paths); len(paths) == 0 {
			paths = []string{"."}
		}
		paths = append(paths, in.Paths[name]...)
		slices.Sort(paths)
		in.Paths[name] = slices.Compact(paths)
	default:
		if source.Attrs[pb.AttrHTTPChecksum] == "" && source.Attrs[pb.AttrGitChecksum] == "" {
			in.Downloads = true
		}
	}
}
