include:
  - storage/compose.yaml
services:
  app:
    image: app
    environment: {CACHE: "cache:11211"}
    depends_on: [cache]
