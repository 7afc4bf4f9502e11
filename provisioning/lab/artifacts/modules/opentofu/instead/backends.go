// Package init offers the one backend that the lab's layers use: a state file on the local disk.
//
// It takes the place of the product's own table, which links the client of every cloud, and that of Kubernetes.
package init

import (
	"sync"

	"github.com/opentofu/opentofu/internal/backend"
	"github.com/opentofu/opentofu/internal/backend/local"
	"github.com/opentofu/opentofu/internal/encryption"
	"github.com/opentofu/svchost/disco"
)

// The rest of the product refers to these names.
var (
	RemovedBackends map[string]string
	backendsLock    sync.Mutex
	backends        = map[string]backend.InitFn{"local": onDisk}
)

func onDisk(cipher encryption.StateEncryption) backend.Backend { return local.New(cipher) }

// Init has nothing to prepare.
func Init(*disco.Disco) {}

// Backend returns the constructor of a backend, nil for an unknown one, and its name.
func Backend(name string) (backend.InitFn, string) { return backends[name], name }
