"""The faults, by the chapter that they break; `clusterspec faults list` lists them.

Every constant of type Fault in a module of this package is found.

The lab cannot have a node with a wrong clock: its hosts share the clock of their machine. Every fault that makes a node
unreachable turns the comparison of the clocks red, libfaketime shifts the clock of the identity provider's pod, and the
incident node-clock-off reads every node's clock.
"""
