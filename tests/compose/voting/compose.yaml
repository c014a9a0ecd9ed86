services:
  vote:
    image: example/vote
    ports: ["5000:80"]
    deploy:
      replicas: ${VOTERS:-3}
      update_config: {parallelism: 1, order: stop-first, failure_action: pause, monitor: 20s, delay: 10s}
      restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3}
  result:
    image: example/result
    ports: [{target: 80, published: "5001", app_protocol: http}]
    deploy:
      replicas: 6
      update_config: {parallelism: 2, order: start-first, failure_action: continue}
  worker:
    image: example/worker
    deploy:
      replicas: 2
      placement: {max_replicas_per_node: 1}
  redis:
    image: redis:alpine
