services:
  web:
    image: registry.example/shop/web:${TAG:-1}
    ports:
      - "8000:80"
    environment:
      DATABASE_URL: postgres://shop:${DB_PASSWORD}@db/shop
      QUEUE: redis://queue:6380/0
    depends_on:
      db:
        condition: service_healthy
    deploy:
      replicas: 2
  worker:
    image: registry.example/shop/web:${TAG:-1}
    command: python -m shop.worker --queue "high priority" --api http://web/api
    restart: unless-stopped
  queue:
    image: redis:7-alpine
    command: ["redis-server", "--port", "6380"]
  db:
    image: postgres:16
    environment:
      - POSTGRES_USER=shop
      - POSTGRES_PASSWORD_FILE=/run/secrets/db_password
    secrets: [db_password]
    volumes:
      - db_data:/var/lib/postgresql/data
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -U $$POSTGRES_USER"]
      interval: 5s
      timeout: 3s
      retries: 5
volumes:
  db_data:
    x-muster: {size: 2g}
secrets:
  db_password:
    file: ./password.txt
