services:
  api:
    image: api:${TAG}
    environment: ["LEVEL=${LEVEL:-debug}"]
