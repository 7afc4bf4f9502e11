@planned
Feature: The planned services respond, and redirect public logins to authentik
  When this fails, users see an error page or a certificate warning, or anonymous users can access the service.
  Not covered: completing a login, stored data, the services' own functions.

  @id:planned-service
  Scenario Outline: <service> (<what for>) responds to an HTTP check inside its pod
    Given the ready pods of <service>
    Then inside its pod <service> returns a response that identifies the product

    Examples:
      | service       | what for           |
      | Jellyfin      | media streaming    |
      | Radarr        | films              |
      | Sonarr        | series             |
      | Prowlarr      | indexers           |
      | Bazarr        | subtitles          |
      | Overseerr     | requests for media |
      | InvenTree     | inventory          |
      | Guacamole     | remote desktops    |
      | Paperless-ngx | documents          |

  @id:planned-service-login
  @needs:acme @needs:internet @needs:services.identity.host
  Scenario Outline: <service> redirects logins to authentik
    Then from the public internet a login to <service> leads to authentik

    Examples:
      | service       |
      | Jellyfin      |
      | Radarr        |
      | Sonarr        |
      | Prowlarr      |
      | Bazarr        |
      | Overseerr     |
      | InvenTree     |
      | Guacamole     |
      | Paperless-ngx |
      | qBittorrent   |
      | Syncthing     |
