@conformance
Feature: Members chat on Synapse
  When this fails, messages are rejected or lost, or a private room is readable without a login.

  @id:synapse-member-sends-message
  Scenario: A message appears in the timeline of a private room
    Given the base URL is "{extra.matrix.url}/_matrix/client/v3/rooms/{extra.matrix.room}"
    And the request header "Authorization" is "Bearer {credentials.matrix-token}"
    And afterwards, the client sends PUT to "/redact/{event}/{unique}" with the JSON:
      """
      {"reason": "The test has finished."}
      """
    When the client sends PUT to "/send/m.room.message/{unique}" with the JSON:
      """
      {"msgtype": "m.notice", "body": "Test {unique}"}
      """
    Then the response status is 200
    And the response field "event_id" is saved as "event"
    When the client sends GET to "/messages?dir=b"
    Then the response field "chunk[].content.body" contains "Test {unique}" within 10 seconds
    When an anonymous user sends GET to "/messages?dir=b"
    Then the response status is 401
