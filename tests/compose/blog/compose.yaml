version: "3.8"
services:
  wordpress:
    image: wordpress
    restart: always
    ports: [8080:80]
    environment:
      WORDPRESS_DB_HOST: blog_db
      WORDPRESS_DB_NAME: wordpress
    volumes: ["pages:/var/www/html"]
  blog_db:
    image: mariadb:11
    container_name: Blog_Database
    restart: always
    expose: [3306, "33060"]
    environment: {MARIADB_DATABASE: wordpress, MARIADB_RANDOM_ROOT_PASSWORD: "1"}
    volumes: ["database:/var/lib/mysql/"]
volumes: {pages: , database: {}}
