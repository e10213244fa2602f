---
# A reverse proxy that keeps its certificates in a volume, and a web console with an agent on each node.
version: "3.8"

services:
  edge:
    image: ${IMAGE}
    networks: [default, chat_default, chores_default, monitor_default, store_default, vote_default]
    ports:
      - {published: 8081, target: 80, mode: host}
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy:
      mode: global
      placement:
        constraints: [node.role == manager]

  certificates:
    image: ${IMAGE}
    environment: {WRITES: /certificates}
    volumes: ["certificates:/certificates", "/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy:
      placement:
        constraints: [node.labels.certificates == true]
      labels: {clusterctl.accept-downtime: "true"}

  agent:
    image: ${IMAGE}
    volumes: ["/var/run/docker.sock:/var/run/docker.sock", "/var/lib/docker/volumes:/var/lib/docker/volumes"]
    deploy:
      mode: global
      placement:
        constraints: [node.platform.os == linux]

  console:
    image: ${IMAGE}
    environment: {WRITES: /data}
    volumes: ["console:/data"]
    deploy:
      placement:
        constraints: [node.role == manager]

  scheduler:
    image: ${IMAGE}
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy:
      placement:
        constraints: [node.role == manager]

  errors:
    image: ${IMAGE}
    deploy:
      replicas: 4
      placement:
        max_replicas_per_node: 1

networks:
  chat_default: {external: true}
  chores_default: {external: true}
  monitor_default: {external: true}
  store_default: {external: true}
  vote_default: {external: true}

volumes:
  certificates:
  console:
