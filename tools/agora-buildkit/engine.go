// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"net"
	"os"

	"github.com/containerd/containerd/v2/core/content"
	"github.com/containerd/containerd/v2/core/remotes/docker"
	"github.com/containerd/containerd/v2/core/snapshots"
	"github.com/containerd/containerd/v2/plugins/snapshots/overlay"
	"github.com/moby/buildkit/client"
	"github.com/moby/buildkit/control"
	"github.com/moby/buildkit/executor/oci"
	"github.com/moby/buildkit/frontend"
	gateway "github.com/moby/buildkit/frontend/gateway/client"
	"github.com/moby/buildkit/frontend/gateway/forwarder"
	"github.com/moby/buildkit/session"
	"github.com/moby/buildkit/solver"
	"github.com/moby/buildkit/solver/bboltcachestorage"
	"github.com/moby/buildkit/util/db/boltutil"
	"github.com/moby/buildkit/util/entitlements"
	"github.com/moby/buildkit/util/grpcerrors"
	_ "github.com/moby/buildkit/util/grpcutil/encoding/proto" // as buildkitd does
	"github.com/moby/buildkit/util/network/netproviders"
	"github.com/moby/buildkit/worker"
	"github.com/moby/buildkit/worker/base"
	"github.com/moby/buildkit/worker/runc"
	bolt "go.etcd.io/bbolt"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
)

const (
	engineDir    = cacheDir + "/buildkit"
	engineBlobs  = engineDir + "/runc-overlayfs/content/blobs/sha256"
	frontendName = "dockerfile.v0"
)

// engine is buildkitd within this process. It listens on no socket that a step
// could reach, and lacks the remote caches and workers that take long to compile.
type engine struct {
	*client.Client
	blobs content.Store
}

func newWorker(ctx context.Context, hosts docker.RegistryHosts, turns *semaphore.Weighted) (*base.Worker, error) {
	program, err := os.Executable()
	if err == nil {
		err = os.Symlink(program, stepRunner)
	}
	if err != nil {
		return nil, err
	}
	layers := runc.SnapshotterFactory{Name: "overlayfs", New: func(root string) (snapshots.Snapshotter, error) {
		return overlay.NewSnapshotter(root)
	}}
	// The container's /proc is masked, so the kernel allows a step no new one. To
	// BuildKit, the host's network is that of this container.
	const rootless = true
	options, err := runc.NewWorkerOpt(engineDir, layers, rootless, oci.NoProcessSandbox, nil, nil,
		netproviders.Opt{Mode: "host"}, nil, stepRunner, "", false, turns, "", "", nil)
	if err != nil {
		return nil, err
	}
	options.RegistryHosts = hosts
	options.Applier = layerApplier{options.Applier}
	return base.NewWorker(ctx, options)
}

// startEngine runs as many steps at once as `turns` admits; any number if it is nil.
func startEngine(ctx context.Context, hosts docker.RegistryHosts, translate gateway.BuildFunc, turns *semaphore.Weighted) (*engine, error) {
	only, err := newWorker(ctx, hosts, turns)
	if err != nil {
		return nil, err
	}
	workers := &worker.Controller{}
	if err := workers.Add(only); err != nil {
		return nil, err
	}
	sessions, err := session.NewManager()
	if err != nil {
		return nil, err
	}
	keys, err := bboltcachestorage.NewStore(engineDir + "/cache.db")
	if err != nil {
		return nil, err
	}
	history, err := boltutil.Open(privateDir+"/history.db", 0o600, &bolt.Options{})
	if err != nil {
		return nil, err
	}
	controller, err := control.NewController(control.Opt{
		SessionManager:   sessions,
		WorkerController: workers,
		Frontends:        map[string]frontend.Frontend{frontendName: forwarder.NewGatewayForwarder(workers.Infos(), translate)},
		CacheManager:     solver.NewCacheManager(ctx, "local", keys, worker.NewCacheResultStorage(workers)),
		Entitlements:     []string{entitlements.EntitlementNetworkHost.String()},
		HistoryDB:        history,
		CacheStore:       keys,
		LeaseManager:     only.LeaseManager(),
		ContentStore:     only.ContentStore(),
		GarbageCollect:   only.GarbageCollect,
	})
	if err != nil {
		return nil, err
	}
	const messageBytes = 16 << 20
	server := grpc.NewServer(grpc.MaxRecvMsgSize(messageBytes),
		grpc.UnaryInterceptor(grpcerrors.UnaryServerInterceptor),
		grpc.StreamInterceptor(grpcerrors.StreamServerInterceptor))
	controller.Register(server)
	listener := bufconn.Listen(1 << 20)
	go server.Serve(listener)
	connected, err := client.New(ctx, "", client.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return listener.DialContext(ctx)
	}))
	return &engine{connected, only.ContentStore()}, err
}
