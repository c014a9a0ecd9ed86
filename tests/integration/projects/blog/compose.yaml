services:
  nginx:
    image: nginx
    restart: always
    ports: ["8000:80"]
    volumes:
      - ./nginx/nginx.conf:/etc/nginx/nginx.conf:ro
      - ./site:/srv/site
    depends_on: [php]
  php:
    image: php
    restart: always
    volumes: ["./site:/srv/site"]
    depends_on: [db]
  db:
    image: mariadb
    restart: always
    volumes: ["db:/var/lib/mysql"]

volumes:
  db:
