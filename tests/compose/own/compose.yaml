x-hosts: &hosts
  constraints: [[rack, GROUP_BY, "2"]]
services:
  web:
    image: nginx
    x-notes: for people
    x-muster:
      <<: *hosts
      instances: ${WEBS:-3}
      mem: 256
      expose: [{host: shop.example.org}]
      release: {canary: 1, watchSeconds: 60}
      healthChecks: [{protocol: HTTP, path: /}]
      resourceLimits: null
