// Command cluster stands in for apid and machined of several nodes: `cluster STATE CERTIFICATE AUTHORITY`.
//
// STATE is a JSON file (see `facts`), which is read again for every request. Each node listens on its address. The
// messages and resources are Talos' own types. A request to reboot adds the node's address to the file STATE.reboots.
package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"

	cosi "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/resource/meta"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/impl/inmem"
	"github.com/cosi-project/runtime/pkg/state/impl/namespaced"
	"github.com/cosi-project/runtime/pkg/state/protobuf/server"
	"github.com/cosi-project/runtime/pkg/state/registry"
	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

type node struct {
	Off         bool // it completes no handshake, and no other node reaches it
	Open        bool // it asks for no certificate, as in maintenance mode
	Version     string
	Stage       runtime.MachineStage
	Memory      uint64            // bytes
	Disk        uint64            // bytes of EPHEMERAL
	Services    map[string]string // the state of each
	Members     []string          // the addresses of etcd's members
	StaticPods  []string
	Extensions  []string
	Unmet       map[string]string
	Diagnostics map[string]runtime.DiagnosticSpec
}

type facts struct {
	Kubeconfig string
	Reader     bool // the client has only the role os:reader
	Nodes      map[string]node
}

var errRole = status.Error(codes.PermissionDenied, "not authorized")

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func read() (found facts) {
	check(json.Unmarshal(must(os.ReadFile(os.Args[1])), &found))
	return found
}

func host(address net.Addr) string { return address.(*net.TCPAddr).IP.String() }

// asked returns the nodes that a request is for: those of its metadata, or the one that it was sent to.
func asked(ctx context.Context) []string {
	for _, key := range []string{"nodes", "node"} {
		if found := metadata.ValueFromIncomingContext(ctx, key); len(found) > 0 {
			return found
		}
	}
	from, _ := peer.FromContext(ctx)
	return []string{host(from.LocalAddr)}
}

func reach(address string) (node, error) {
	if found, known := read().Nodes[address]; known && !found.Off {
		return found, nil
	}
	const words = `connection error: desc = "transport: Error while dialing: dial tcp %s:50000: connect: no route to host"`
	return node{}, status.Errorf(codes.Unavailable, words, address)
}

// each makes one message for each node, as apid does: that of an unreachable one has the error in its metadata.
func each[T any](ctx context.Context, message func(*common.Metadata, node) T) (all []T) {
	for _, address := range asked(ctx) {
		about := &common.Metadata{Hostname: address}
		found, err := reach(address)
		if err != nil {
			about.Error, about.Status = err.Error(), status.Convert(err).Proto()
		}
		all = append(all, message(about, found))
	}
	return all
}

type machines struct {
	machine.UnimplementedMachineServiceServer
}

func (machines) Version(ctx context.Context, _ *emptypb.Empty) (*machine.VersionResponse, error) {
	return &machine.VersionResponse{Messages: each(ctx, func(about *common.Metadata, n node) *machine.Version {
		return &machine.Version{
			Metadata: about,
			Version:  &machine.VersionInfo{Tag: n.Version},
			Platform: &machine.PlatformInfo{Name: "metal", Mode: "metal"},
		}
	})}, nil
}

func (machines) Memory(ctx context.Context, _ *emptypb.Empty) (*machine.MemoryResponse, error) {
	return &machine.MemoryResponse{Messages: each(ctx, func(about *common.Metadata, n node) *machine.Memory {
		return &machine.Memory{Metadata: about, Meminfo: &machine.MemInfo{Memtotal: n.Memory >> 10}}
	})}, nil
}

func (machines) ServiceList(ctx context.Context, _ *emptypb.Empty) (*machine.ServiceListResponse, error) {
	return &machine.ServiceListResponse{Messages: each(ctx, func(about *common.Metadata, n node) *machine.ServiceList {
		list := &machine.ServiceList{Metadata: about}
		for id, is := range n.Services {
			list.Services = append(list.Services, &machine.ServiceInfo{
				Id: id, State: is, Health: &machine.ServiceHealth{Healthy: is == "Running"},
				Events: &machine.ServiceEvents{Events: []*machine.ServiceEvent{{State: is, Msg: "its last event"}}},
			})
		}
		return list
	})}, nil
}

func (machines) EtcdMemberList(ctx context.Context, _ *machine.EtcdMemberListRequest) (*machine.EtcdMemberListResponse, error) {
	return &machine.EtcdMemberListResponse{Messages: each(ctx, func(about *common.Metadata, n node) *machine.EtcdMembers {
		list := &machine.EtcdMembers{Metadata: about}
		for number, address := range n.Members {
			list.Members = append(list.Members, &machine.EtcdMember{
				Id: uint64(number + 1), Hostname: fmt.Sprint("member", number), PeerUrls: []string{"https://" + address + ":2380"},
			})
		}
		return list
	})}, nil
}

func (machines) Kubeconfig(_ *emptypb.Empty, stream grpc.ServerStreamingServer[common.Data]) error {
	now := read()
	if now.Reader {
		return errRole
	}
	var packed bytes.Buffer
	content, zipped := must(os.ReadFile(now.Kubeconfig)), gzip.NewWriter(&packed)
	archive := tar.NewWriter(zipped)
	check(archive.WriteHeader(&tar.Header{Name: "kubeconfig", Size: int64(len(content))}))
	must(archive.Write(content))
	check(errors.Join(archive.Close(), zipped.Close()))
	return stream.Send(&common.Data{Bytes: packed.Bytes()})
}

func (machines) Reboot(ctx context.Context, _ *machine.RebootRequest) (*machine.RebootResponse, error) {
	if read().Reader {
		return nil, errRole
	}
	file := must(os.OpenFile(os.Args[1]+".reboots", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer file.Close()
	return &machine.RebootResponse{Messages: each(ctx, func(about *common.Metadata, _ node) *machine.Reboot {
		must(fmt.Fprintln(file, about.Hostname))
		return &machine.Reboot{Metadata: about}
	})}, nil
}

func resourcesOf(n node) (all []resource.Resource) {
	now := runtime.NewMachineStatus()
	now.TypedSpec().Stage, now.TypedSpec().Status.Ready = n.Stage, len(n.Unmet) == 0
	for name, reason := range n.Unmet {
		unmet := &now.TypedSpec().Status.UnmetConditions
		*unmet = append(*unmet, runtime.UnmetCondition{Name: name, Reason: reason})
	}
	volume := block.NewVolumeStatus(block.NamespaceName, "EPHEMERAL")
	volume.TypedSpec().Size, volume.TypedSpec().Location = n.Disk, "/dev/sda6"
	for id, spec := range n.Diagnostics {
		one := runtime.NewDiagnostic(runtime.NamespaceName, id)
		*one.TypedSpec() = spec
		all = append(all, one)
	}
	for number, name := range n.Extensions {
		one := runtime.NewExtensionStatus(runtime.NamespaceName, strconv.Itoa(number))
		one.TypedSpec().Metadata.Name = name
		all = append(all, one)
	}
	for _, name := range n.StaticPods {
		all = append(all, k8s.NewStaticPodStatus(k8s.NamespaceName, "kube-system/"+name))
	}
	return append(all, now, volume)
}

// store returns COSI's own server, with the present resources of the asked node.
func store(ctx context.Context) (*server.State, error) {
	found, err := reach(asked(ctx)[0])
	if err != nil {
		return nil, err
	}
	kept, always := state.WrapCore(namespaced.NewState(inmem.Build)), context.Background()
	for _, kind := range []meta.ResourceWithRD{&runtime.MachineStatus{}, &runtime.Diagnostic{}, &runtime.ExtensionStatus{}} {
		check(registry.NewResourceRegistry(kept).Register(always, kind))
	}
	for _, one := range resourcesOf(found) {
		check(kept.Create(always, one))
	}
	return server.NewState(kept), nil
}

type resources struct{ cosi.UnimplementedStateServer }

func (resources) Get(ctx context.Context, in *cosi.GetRequest) (*cosi.GetResponse, error) {
	found, err := store(ctx)
	if err != nil {
		return nil, err
	}
	return found.Get(ctx, in)
}

func (resources) List(in *cosi.ListRequest, stream cosi.State_ListServer) error {
	found, err := store(stream.Context())
	if err != nil {
		return err
	}
	return found.List(in, stream)
}

func (resources) Watch(in *cosi.WatchRequest, stream cosi.State_WatchServer) error {
	found, err := store(stream.Context())
	if err != nil {
		return err
	}
	return found.Watch(in, stream)
}

func main() {
	pair, clients := must(tls.LoadX509KeyPair(os.Args[2], os.Args[2])), x509.NewCertPool()
	clients.AppendCertsFromPEM(must(os.ReadFile(os.Args[3])))
	secure := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		found, err := reach(host(hello.Conn.LocalAddr()))
		own := &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: clients, MinVersion: tls.VersionTLS13}
		if !found.Open {
			own.ClientAuth = tls.RequireAndVerifyClientCert
		}
		return own, err
	}}
	api := grpc.NewServer(grpc.Creds(credentials.NewTLS(secure)))
	machine.RegisterMachineServiceServer(api, machines{})
	cosi.RegisterStateServer(api, resources{})
	for address := range read().Nodes {
		listener := must(net.Listen("tcp", address+":50000"))
		go func() { log.Fatal(api.Serve(listener)) }()
	}
	select {}
}
