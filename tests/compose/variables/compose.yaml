name: ${STAGE}-variables
services:
  app:
    image: busybox
    environment:
      PLAIN: $SET and ${SET}
      UNSET: <$MISSING>
      DEFAULTS: ${MISSING:-a} ${EMPTY:-b} ${MISSING-c} <${EMPTY-d}>
      OTHERS: ${SET:+a} <${EMPTY:+b}> ${EMPTY+c} <${MISSING+d}>
      NEEDED: ${SET:?give it} <${EMPTY?give it}>
      NESTED: ${MISSING:-${EMPTY:-${SET}}-x}
      BRACES: '${MISSING:-{"a": {"b": 1}}} ${SET} }'
      DOLLARS: $$SET $$$SET 5$ $1 $ $${SET}
      PROJECT: ${COMPOSE_PROJECT_NAME}
      PROCESS: ${FROM_PROCESS}
      SET:
      MISSING:
      $KEY: stays
      WORDS: no
      PAIR: 22:22
      NUMBER: 1.5
      FLAG: true
      NOTHING: ""
