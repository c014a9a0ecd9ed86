services:
  many:
    image: many
    ports:
      - 3000
      - "3001-3002"
      - 2222:22
      - "9090-9091:8080-8081"
      - "7000-7010:70"
      - "127.0.0.1:5432:5432"
      - "[::1]:6001:6001"
      - "0.0.0.0:8443:443"
      - "9443:443"
      - "53:53/udp"
      - "31053:54/udp"
      - {target: 25, published: 2525, mode: host, protocol: tcp, name: mail}
    expose: ["4000-4001", 4002/tcp]
  host:
    image: host
    network_mode: host
  closed:
    image: closed
    network_mode: none
