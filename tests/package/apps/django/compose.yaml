name: shop
services:
  web:
    build: ./app
    command: sh -c "django-admin migrate && exec gunicorn --bind=:8000 --threads=8 notes.wsgi"
    restart: unless-stopped
    depends_on: [db, broker]
    expose: [8000]
    env_file: settings.env
    environment:
      DB_PASSWORD: ${DB_PASSWORD}
      GREETING: ${GREETING:-hello}
    volumes:
      - ./media:/media
    x-muster:
      expose: [{host: shop.example.org, protocol: http}]
      backup: {to: offsite}
  worker:
    build: ./app
    command: python3 -m celery --app=notes.tasks worker --concurrency=1 --without-mingle --without-gossip
    restart: unless-stopped
    depends_on: [db, broker]
    env_file: settings.env
    environment:
      DB_PASSWORD: ${DB_PASSWORD}
  broker:
    image: registry.example.org/rabbitmq
    restart: unless-stopped
    volumes:
      - queues:/var/lib/rabbitmq
    x-muster:
      backup: {to: offsite}
  db:
    image: registry.example.org/postgresql
    restart: unless-stopped
    env_file: settings.env
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes:
      - ./postgres:/var/lib/postgresql/data
    x-muster:
      backup: {to: offsite}

volumes:
  queues:
