@planned
@needs:cluster.domain @needs:probe @needs:vantages.vps.address @needs:workers=1
Feature: qBittorrent reaches the internet only through a VPN
  When this fails, trackers, peers or name servers learn the home address.
  Not covered: IPv6, incoming peers. The tracker and the seed are opentracker and qbittorrent-nox on the VPS, on ports 6969 and 6899.

  Background:
    Given the ready pods of qBittorrent

  @id:planned-torrents-by-vpn
  @disruptive
  Scenario: A download reveals only the VPN address, and HTTP and DNS are blocked without the VPN
    When qBittorrent is given a torrent whose tracker and seed are on the internet
    Then a peer connects to the seed in time
    And the download completes in time
    And neither the tracker nor the seed has seen the public IP address that other pods use
    And qBittorrent's container reaches the tracker, and resolves a public name
    When its VPN tunnel is interrupted
    Then qBittorrent's container can neither reach the tracker nor look up a public name
