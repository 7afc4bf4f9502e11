@planned
Feature: Google Drive is copied to a volume
  When this fails, a file that is lost in the Drive is lost for good.
  Not covered: Google's own documents. The backup is a CronJob with rclone, whose account may write one small file.

  @id:planned-drive-backup
  @disruptive
  Scenario: A new file is copied, and is still there after its deletion
    Given the CronJob that copies Google Drive
    When a file is put into the Drive
    And the backup runs
    Then the backup's volume has the file
    When the file is deleted in the Drive
    And the backup runs
    Then the backup's volume still has the file
