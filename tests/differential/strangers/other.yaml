services:
  other: {image: probe-strangers, volumes: ["${OUT}:/out"], stop_grace_period: 1s, expose: [80], command: [meet, other]}
