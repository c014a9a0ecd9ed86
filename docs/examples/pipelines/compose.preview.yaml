services:
  web:
    x-muster:
      expose: !override
        - port: 3000
          protocol: http
          host: ${PREVIEW_DOMAIN:?}
          basicAuth:
            user: team
            password: "${PREVIEW_PASSWORD:?}"
