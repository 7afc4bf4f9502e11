# The subnet routes that the control-plane nodes advertise, so that the VPS reaches the VIPs.
advertiseRoutes: [10.0.3.0/27]
