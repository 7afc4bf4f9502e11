@conformance @readonly
@needs:etcd
Feature: etcd has the expected members and requires client certificates
  When this fails, etcd loses its quorum earlier than planned, or any client reads every Secret.
  Not covered: peer connections, defragmentation.

  @id:etcd-members-planned @next-node
  Scenario: etcd has one member for each control-plane node
    Then the member list has exactly the control-plane nodes, and each member has started

  @id:etcd-client-certificate
  @needs:reach=etcd
  Scenario: etcd rejects clients without a certificate
    Then no member answers a client without a certificate, but each answers the operator
