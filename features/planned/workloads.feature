@planned
Feature: The planned workloads have their volumes
  When this fails, files are copied between volumes, or settings are lost with a pod.
  Not covered: what the programs do with the files.

  @id:planned-shared-media
  Scenario Outline: <writer> and <reader> share their files
    Given the ready pods of <writer>
    Then each of them shares a volume with <reader>

    Examples:
      | writer      | reader   |
      | qBittorrent | Radarr   |
      | qBittorrent | Sonarr   |
      | Radarr      | Jellyfin |
      | Sonarr      | Jellyfin |

  @id:planned-keeps-settings
  Scenario Outline: <service> runs, and keeps its settings
    Given the ready pods of <service>
    Then each of them has a persistent volume

    Examples:
      | service  |
      | Prowlarr |
      | Bazarr   |
