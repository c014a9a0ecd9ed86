services:
  reader:
    image: mounts-filled
    command: sh -c 'files conf /etc/conf.d; files key /key; files missing /missing; files mnt /mnt; files nest /nest; exec ready reader'
    volumes: ["${OUT}:/out", "./conf:/etc/conf.d:ro", "./key:/key:ro", "./missing:/missing:ro", "./nest/inner:/mnt:ro",
              "./nest:/nest:ro", "./conf/sub:/nest/inner:ro", "./key:/nest/file:ro", "/dev/null:/nest/null"]
  declared:
    image: probe
    command: sh -c 'see declared stat -c "%n %u:%g %a %s" /run/secrets/* /c-*; files folder /folder; exec ready declared'
    volumes: ["${OUT}:/out"]
    secrets: [password, {source: password, target: ids, uid: "1", gid: "2", mode: 0444}, variable, {source: variable, target: group, gid: "3", mode: 0040}]
    configs: [{source: text, target: /c-text, uid: "4", gid: "5", mode: 0750}, {source: key, target: /c-key}, {source: large, target: /c-large}, folder]
  user:
    image: probe
    user: app
    command: sh -c 'see user stat -c "%n %u:%g %a" /key /conf/site /run/secrets/*; exec ready user'
    volumes: ["${OUT}:/out", "./key:/key:ro", "./conf:/conf:ro"]
    secrets: [password, variable]
  writer:
    image: mounts-filled
    command: sh -c 'files site /etc/conf.d; files text /text; files frame /frame; files roz /roz; files large /large; files half /half; files other /other; exec ready writer'
    volumes: ["${OUT}:/out", "./site:/etc/conf.d:rwz", "./text:/text", "./frame:/frame", "./site/sub:/roz:roz", "./large:/large:ro", "./half:/half:ro", "./other:/other:ro"]
  twins:
    image: probe
    scale: 2
    command: sh -c 'mktemp -p /own; mktemp -p /v; until [ $$(ls /v | wc -l) = 2 ]; do sleep 0.2; done; say twins $$(ls /own | wc -l); exec ready _twins'
    volumes: ["${OUT}:/out", "shared:/v", "/own"]
volumes:
  shared:
secrets:
  password: {file: conf/password}
  variable: {environment: WORD}
configs:
  text: {content: text}
  key: {file: key}
  large: {file: large}
  folder: {file: conf/sub}
