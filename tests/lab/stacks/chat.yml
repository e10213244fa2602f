---
# An application whose two parts share their uploads.
version: "3.8"

services:
  app:
    image: ${IMAGE}
    environment: {WRITES: /storage}
    volumes: ["storage:/storage"]
    deploy:
      placement:
        constraints: [node.role == manager]

  jobs:
    image: ${IMAGE}
    environment: {WRITES: /storage}
    volumes: ["storage:/storage"]
    deploy:
      placement:
        constraints: [node.role == manager]

  db:
    image: ${IMAGE}
    environment: {WRITES: /var/lib/db}
    volumes: ["db:/var/lib/db"]
    healthcheck:
      test: [CMD, /busybox, "true"]
      interval: 10s
    deploy:
      update_config: {order: start-first, failure_action: rollback}

  sessions:
    image: ${IMAGE}
    environment: {WRITES: /data}
    volumes: ["sessions:/data"]
    deploy:
      restart_policy: {condition: on-failure}

  site:
    image: ${IMAGE}
    healthcheck:
      test: [CMD, /busybox, "true"]
      interval: 10s
    deploy:
      replicas: 2
      update_config: {order: start-first}

  mail:
    image: ${IMAGE}
    volumes:
      - {type: tmpfs, target: /spool}

volumes:
  storage:
  db:
  sessions:
