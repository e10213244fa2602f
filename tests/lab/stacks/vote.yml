---
# A small application with a queue and a database.
version: "3.8"

services:
  front:
    image: ${IMAGE}
    deploy:
      replicas: 2

  result:
    image: ${IMAGE}

  worker:
    image: ${IMAGE}
    environment: {NEEDS: db}
    deploy:
      restart_policy: {condition: on-failure, delay: 10s, max_attempts: 3, window: 120s}

  queue:
    image: ${IMAGE_WITH_VOLUME}

  db:
    image: ${IMAGE_WITH_VOLUME}
    environment: {WRITES: /data}
    volumes: ["db:/data"]

volumes:
  db:
