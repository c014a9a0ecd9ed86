traffic_haproxy_sources = files('answers.c', 'certificates.c', 'commands.c', 'config.c', 'haproxy.c', 'metrics.c', 'model.c', 'process.c', 'requests.c', 'setup.c', 'socket.c', 'validity.c')
traffic_haproxy_sources += files('console.c', 'ejections.c', 'front.c', 'https.c', 'outlier.c', 'roles.c')
traffic_haproxy_sources += files('access_log.c', 'dead_peers.c', 'own_answers.c', 'pins.c', 'site_rules.c', 'site_value.c', 'trial.c')
