services:
  app:
    image: app
    secrets:
      - token
      - {source: key, target: tls.key, mode: 0400, uid: "1000"}
      - {source: company, target: /etc/company/licence}
    configs:
      - greeting
      - {source: motd, target: /etc/motd}
secrets:
  token: {environment: FROM_PROCESS}
  key: {file: key.txt}
  company: {external: true, name: company/licence}
configs:
  greeting:
    content: |
      Hello from ${COMPOSE_PROJECT_NAME}, for $$5.
  motd: {environment: MOTD}
