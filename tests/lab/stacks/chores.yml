---
# Services that are awkward to move.
version: "3.8"

services:
  # It has used up its attempts, and runs.
  shaky:
    image: ${IMAGE}
    environment: {WRITES: /data, CRASHES: "3"}
    volumes: ["shaky:/data"]
    deploy:
      restart_policy: {condition: on-failure, max_attempts: 3}
      placement:
        constraints: [node.hostname == node4]
      labels: {clusterctl.accept-downtime: "true"}

  # Only one node has its image.
  built:
    image: ${IMAGE}-local

  hourly:
    image: ${IMAGE}
    command: [/busybox, "true"]
    deploy:
      restart_policy: {delay: 1h}

volumes:
  shaky:
