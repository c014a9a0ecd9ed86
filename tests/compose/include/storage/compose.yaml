services:
  cache:
    image: memcached:${CACHE_TAG}
    configs: [notes]
configs:
  notes: {file: notes.txt}
