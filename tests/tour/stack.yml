---
# The tour's application. The lab's kernel may lack IPVS, so each task publishes its port on its own node, and haproxy finds it there.
version: "3.8"

services:
  web:
    image: ${REGISTRY}/shop:1
    # It needs five seconds to start, and a tenth of a second for each answer.
    command: [/busybox, sh, -c, "/busybox sleep 5; exec /busybox httpd -f -h /www"]
    healthcheck:
      test: [CMD, /busybox, wget, -qO-, "http://127.0.0.1/greeting"]
      interval: 3s
      timeout: 20s
      retries: 10
    ports:
      - {published: 30080, target: 80, mode: host}
    secrets: [word]
    configs:
      - {source: greeting, target: /www/greeting}
    stop_grace_period: 1s
    deploy:
      replicas: 2
      endpoint_mode: dnsrr

  store:
    image: ${REGISTRY}/shop:1
    command: [/busybox, httpd, -f, -h, /data]
    volumes: ["data:/data"]
    stop_grace_period: 1s
    deploy:
      mode: global
      endpoint_mode: dnsrr
      placement:
        constraints: [node.labels.disk == data]

volumes:
  data: {}
secrets:
  word: {external: true}
configs:
  greeting: {external: true}
