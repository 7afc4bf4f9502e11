@planned
@needs:acme @needs:internet
Feature: The planned services answer from the public internet
  When this fails, users see an error page or a certificate warning.
  Not covered: the end of a login, stored data.

  @id:planned-service
  Scenario Outline: <service> (<what for>) is reachable
    Then from the public internet <service> answers over HTTPS as itself

    Examples:
      | service            | what for                |
      | Jellyfin           | media streaming         |
      | Radarr             | films                   |
      | Sonarr             | series                  |
      | Prowlarr           | indexers                |
      | Bazarr             | subtitles               |
      | Overseerr          | requests for media      |
      | qBittorrent        | torrents                |
      | InvenTree          | inventory               |
      | Syncthing          | file synchronisation    |
      | Bazel Remote Cache | distributed build cache |
      | Guacamole          | remote desktops         |
      | Paperless-ngx      | documents               |
      | ActivityWatch      | how time is spent       |

  @id:planned-service-login
  @needs:services.identity.host
  Scenario Outline: <service> sends its visitors to the identity provider
    Then from the public internet a login to <service> leads to the identity provider

    Examples:
      | service       |
      | Jellyfin      |
      | Radarr        |
      | Sonarr        |
      | Prowlarr      |
      | Bazarr        |
      | Paperless-ngx |
