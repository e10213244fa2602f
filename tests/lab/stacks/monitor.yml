---
# Metrics, dashboards and alerts.
version: "3.8"

services:
  metrics:
    image: ${IMAGE}
    environment: {WRITES: /metrics}
    volumes: ["metrics:/metrics"]
    deploy:
      placement:
        constraints: [node.role == manager]
      resources:
        reservations: {memory: 128M}

  dashboards:
    image: ${IMAGE}
    environment: {WRITES: /var/lib/dashboards}
    volumes: ["dashboards:/var/lib/dashboards", "/etc/os-release:/etc/os-release:ro"]
    deploy:
      placement:
        constraints: [node.role == manager]

  alerts:
    image: ${IMAGE}
    environment: {WRITES: /alerts}
    volumes: ["/srv/alerts:/alerts"]

  exporter:
    image: ${IMAGE}
    volumes: ["/proc:/host/proc:ro", "/sys:/host/sys:ro", "/etc/hostname:/etc/nodename:ro"]
    deploy:
      mode: global

  logs:
    image: ${IMAGE}
    environment: {WRITES: /positions}
    volumes: ["positions:/positions", "/var/log:/var/log:ro"]
    deploy:
      mode: global

  gateway:
    image: ${IMAGE}
    volumes: ["/etc/ssl/certs:/etc/ssl/certs:ro"]
    healthcheck:
      test: [CMD, /busybox, "true"]
      interval: 10s

volumes:
  metrics:
  dashboards:
  positions:
