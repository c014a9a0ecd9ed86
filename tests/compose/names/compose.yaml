services:
  Front_End:
    image: front
    links: ["store:database"]
    environment:
      SEARCH: http://finder:7701/indexes
      MAIL_HOST: mailer
      LOGIN: amqp://store:1234@elsewhere.example
  store:
    image: registry.example:5000/mirror/mongo:7
  search:
    image: search
    networks:
      default:
        aliases: [finder]
  mailer:
    image: mailer
