services:
  other: {image: probe-strangers, volumes: ["${OUT}:/out"], stop_grace_period: 1s, expose: [80], sysctls: {net.ipv4.tcp_syn_retries: 1}, command: [meet, other]}
