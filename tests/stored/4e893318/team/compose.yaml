name: shop
services:
  web:
    image: localhost:5052/shop/web@sha256:36ce95d2a779ce6aaded2e91250c7e2bbb53f0c76fc10f827415cd1a4c467001
    command: [serve]
    ports: ["8000:80"]
    networks: [default, data]
    volumes: ["uploads:/uploads"]
  db:
    image: localhost:5052/shop/web@sha256:36ce95d2a779ce6aaded2e91250c7e2bbb53f0c76fc10f827415cd1a4c467001
    command: [store]
    networks: {data: {aliases: [postgres]}}
    volumes: ["rows:/rows", "uploads:/uploads"]
networks:
  data: {internal: true}
volumes:
  rows:
  uploads:
