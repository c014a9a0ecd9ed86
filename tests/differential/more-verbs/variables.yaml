# Only `config` reads this file. Its variables are in places whose form depends on their values.
services:
  app:
    image: "probe:${TAG:-latest}"
    command: echo $$HOME $WORDS ${EXTRA:+--more}
    ports: ["${PORT:-8474}:80", "8475:81"]
    volumes: ["${DATA:-./data}:/data", "./static:${TARGET:-/static}"]
    env_file: variables.env
    environment: ["A=${NEEDED:?give it}", "BARE", "N=${OUTER:-${INNER:-x}}"]
    labels: ["router.${ROUTER-web}.rule=all"]
    extra_hosts: ["${HOST:-db:192.0.2.9}"]
    read_only: ${LOCKED:-true}
    mem_limit: ${MEMORY:-64m}
  tool: {image: probe, profiles: [tools], environment: {B: "${OF_PROFILE}"}}
