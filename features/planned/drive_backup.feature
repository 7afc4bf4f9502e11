@planned
Feature: Google Drive is copied to a volume
  When this fails, a file that is deleted from Google Drive cannot be recovered.
  Not covered: native Google formats, such as Docs. The backup is a CronJob with rclone, whose account may write one small file.

  @id:planned-drive-backup
  @disruptive
  Scenario: A new file is backed up, and stays in the backup after it is deleted
    Given the CronJob that copies Google Drive
    When a file is put into the Drive
    And the backup runs
    Then the backup's volume has the file
    When the file is deleted in the Drive
    And the backup runs
    Then the backup's volume still has the file
