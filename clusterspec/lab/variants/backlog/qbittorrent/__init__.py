"""qBittorrent, which reaches the internet only through a VPN."""
