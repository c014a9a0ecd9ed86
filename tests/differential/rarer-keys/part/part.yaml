services:
  included: {image: probe, volumes: ["${OUT}:/out", "./Steps:/steps:ro"], command: sh -c 'files included /steps; exec ready included'}
