x-app: &app
  build: ./app
  restart: unless-stopped
  stop_grace_period: 1s
  volumes: ["receipts:/receipts"]

services:
  web:
    <<: *app
    command: python3 shop.py web
    ports: ["8000:8000"]
    networks: [front, back]
    depends_on: [db, queue]
  worker:
    <<: *app
    command: python3 shop.py worker
    networks: [back]
    depends_on: [db, queue]
  db:
    image: postgres
    restart: always
    networks: [back]
  queue:
    image: redis
    restart: always
    command: redis-server --protected-mode no --appendonly yes --dir /data
    volumes: ["./queue-data:/data"]
    networks: [back]

networks:
  front:
  back: {internal: true}

volumes:
  receipts:
