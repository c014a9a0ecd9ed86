# This site is down for as long as its host is.
services:
  pinned:
    build: .
    restart: unless-stopped
    expose: [8000]
    deploy:
      placement: {constraints: ["node.hostname == ${HOST}"]}
    x-muster:
      expose: [{host: pinned.example.org, protocol: http}]
