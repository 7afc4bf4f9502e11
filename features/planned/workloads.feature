@planned
Feature: The planned workloads have their volumes
  When this fails, files are copied between volumes, or settings are lost with a pod.
  Not covered: writing and reading files; whether settings survive a restart.

  @id:planned-shared-media
  Scenario Outline: <writer> and <reader> have a volume in common
    Given the ready pods of <writer>
    Then each of them shares a volume with <reader>

    Examples:
      | writer      | reader   |
      | qBittorrent | Radarr   |
      | qBittorrent | Sonarr   |
      | Radarr      | Jellyfin |
      | Sonarr      | Jellyfin |

  @id:planned-keeps-settings
  Scenario Outline: <service> is Ready and has a persistent volume
    Given the ready pods of <service>
    Then each of them has a persistent volume

    Examples:
      | service  |
      | Prowlarr |
      | Bazarr   |
