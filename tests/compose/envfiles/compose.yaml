services:
  app:
    image: busybox
    env_file:
      - first.env
      - path: ./second.env
      - {path: missing.env, required: false}
      - {path: raw.env, format: raw}
    environment: [OWN=compose, "WITH=a=b", FROM_PROCESS]
    label_file: app.labels
    labels: {team: shop}
