@conformance @readonly
@needs:etcd
Feature: etcd has the expected members and requires client certificates
  When this fails, etcd tolerates fewer node failures than expected, or any client can read every Secret.
  Not covered: peer connections, defragmentation.

  @id:etcd-members-planned @next-node
  Scenario: etcd has one member for each control-plane node
    Then the member list has exactly the control-plane nodes, and each member has started

  @id:etcd-client-certificate
  @needs:reach=etcd
  Scenario: etcd rejects clients without a certificate
    Then every member answers a client with the operator's certificate, and none answers without a certificate
