services:
  writer:
    image: app
    volumes:
      - shared:/shared
      - {type: volume, source: own, target: /one, volume: {subpath: one}}
      - {type: volume, source: own, target: /all, read_only: true}
      - {type: tmpfs, target: /scratch, tmpfs: {size: 10m}}
      - /cache
  reader:
    image: app
    volumes:
      - shared:/shared:ro
      - old:/old
      - /srv/uploads:/uploads:z
volumes:
  own: {x-muster: {size: 100m}}
  old: {external: true, name: old_data}
  shared:
    driver_opts: {type: nfs, o: "addr=10.0.0.2,rw", device: ":/exports/shared"}
