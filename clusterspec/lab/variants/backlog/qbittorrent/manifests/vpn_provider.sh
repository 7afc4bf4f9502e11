#!/bin/sh
# A VPN's server with one customer, whose packets leave with this machine's address.
set -eu
PATH=$PATH:{{ programs }}
echo 1 >/proc/sys/net/ipv4/ip_forward
rule="POSTROUTING -t nat -s {{ customer }} -j MASQUERADE"
iptables -C $rule 2>/dev/null || iptables -A $rule
mkdir -p /var/run/wireguard
rm -f /var/run/wireguard/vpn0.sock
(
    until [ -S /var/run/wireguard/vpn0.sock ]; do sleep 0.1; done
    wg set vpn0 listen-port {{ port }} private-key {{ key }} peer {{ customer_key }} allowed-ips {{ customer }}
    ip link set vpn0 up
    ip route add {{ customer }} dev vpn0
) &
exec wireguard-go -f vpn0
