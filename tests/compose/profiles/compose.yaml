services:
  app:
    image: app
    depends_on:
      debugger: {condition: service_started, required: false}
  adminer:
    image: adminer
    profiles: [tools, development]
  debugger:
    build: .
    profiles: [development]
