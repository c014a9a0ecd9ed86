name: production
services:
  api:
    env_file: production/variables
    deploy: {replicas: 4}
