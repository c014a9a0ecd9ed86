# A test suite that ends at once, beside the server that it tests.
x-all: &all {image: probe, init: true}
services:
  server: {<<: *all, command: sleep 600, restart: always}
  tests: {<<: *all, command: "sh -c 'echo result $$CODE; exit $$CODE'", env_file: suite.env, depends_on: [server]}
