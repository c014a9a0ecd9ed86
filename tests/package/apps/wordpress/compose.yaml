name: shop
services:
  web:
    image: registry.example.org/wordpress
    restart: unless-stopped
    depends_on: [db]
    expose: [80]
    env_file: settings.env
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD}
      GREETING: ${GREETING:-hello}
    volumes:
      - ./wp-content:/var/www/wp-content
      - ./uploads.ini:/etc/php/8.2/apache2/conf.d/uploads.ini:ro
    x-muster:
      expose: [{host: shop.example.org, protocol: http}]
      backup: {to: offsite}
  db:
    image: registry.example.org/mariadb
    restart: unless-stopped
    env_file: settings.env
    environment:
      MARIADB_PASSWORD: ${DB_PASSWORD}
    volumes:
      - ./db:/var/lib/mysql
    x-muster:
      backup: {to: offsite}
