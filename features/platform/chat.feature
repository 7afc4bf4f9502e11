@conformance
Feature: Users talk in private Matrix rooms
  The Matrix homeserver is Synapse.

  When this fails, users can sign in, but cannot find a room, get no messages, or cannot send a picture.
  Not covered: federation, encryption, calls, push notifications.

  @id:room-message-and-file
  @needs:acme @needs:application=matrix @needs:credentials.identity-admin @needs:internet
  Scenario: An invited user joins a room by its alias, and gets a file
    Given a user has created a private room with an alias, and another user has signed in
    Then the other user finds the room by its alias
    But the other user can neither read nor join the room
    When the other user is invited, and joins by the alias
    And the first user sends a file of 2 MB
    Then the other user gets the message, and downloads the same file
