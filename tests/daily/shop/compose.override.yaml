services:
  web:
    environment: {STAGE: override}
