version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage:
  filesystem: {rootdirectory: {{ folder }}}
  # Every client on the public internet may pull; none may push.
  maintenance: {readonly: {enabled: true}, uploadpurging: {enabled: false}}
http:
  addr: {{ lab.inventory.lab.internet }}:443
  tls: {certificate: {{ certificate }}, key: {{ key }}}
