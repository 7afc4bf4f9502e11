@conformance
Feature: The music is served

  @id:music-plays
  Scenario: A listener gets the song through the Gateway and through the Ingress
    Then "http://music.home.example/" answers with "Now playing" from the workstation
    And "http://radio.home.example/" answers with "Now playing" from the workstation
