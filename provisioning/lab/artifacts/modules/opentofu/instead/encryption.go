// This file takes the place of the product's own, which links the key services of three clouds.

package encryption

import "github.com/opentofu/opentofu/internal/encryption/registry/lockingencryptionregistry"

// DefaultRegistry is empty: the lab's layers do not encrypt their state.
var DefaultRegistry = lockingencryptionregistry.New()
