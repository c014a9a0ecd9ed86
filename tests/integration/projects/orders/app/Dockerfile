FROM python
WORKDIR /app
COPY . .
HEALTHCHECK --interval=2s --timeout=60s --start-period=5m CMD test -e /tmp/connected
