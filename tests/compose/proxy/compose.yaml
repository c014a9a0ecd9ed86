services:
  proxy:
    image: nginx:1.27
    volumes:
      - type: bind
        source: ./nginx.conf
        target: /etc/nginx/conf.d/default.conf
        read_only: true
      - ./site:/srv/site:ro
    ports: ["80:80"]
    depends_on: [backend]
  backend:
    build: {context: backend, target: release}
    image: registry.example/backend
