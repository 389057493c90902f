x-app: &app
  build:
    context: app
    args: { VERSION: '${VERSION}' }
  image: shop-app
  secrets: [db_password]
  networks: [back]

x-check: &check
  interval: 5s
  timeout: 5s
  start_period: 60s
  start_interval: 500ms

services:
  traefik:
    image: shop-base
    command:
      - /traefik
      - --global.checknewversion=false
      - --global.sendanonymoususage=false
      - --providers.swarm.endpoint=unix:///var/run/docker.sock
      - --providers.swarm.exposedbydefault=false
      - --providers.swarm.network=shop_front
      - --entrypoints.https.address=:443
      - --entrypoints.https.http.tls=true
    ports: ['443:443']
    # A mount avoids unpacking 250 MB on each host.
    volumes: ['${TRAEFIK}:/traefik:ro', '/var/run/docker.sock:/var/run/docker.sock:ro']
    networks: [front]
    depends_on:
      web: { condition: service_healthy }
    deploy:
      mode: global
      placement: { constraints: [node.role == manager] }

  web:
    <<: *app
    networks: [front, back]
    depends_on:
      migrate: { condition: service_completed_successfully }
    healthcheck:
      <<: *check
      test: [CMD, wget, -qO-, 'http://127.0.0.1:8000/health']
    deploy:
      replicas: 3
      endpoint_mode: vip
      update_config: { order: start-first, failure_action: rollback, monitor: 2s }
      labels:
        traefik.enable: 'true'
        # Otherwise Traefik sends requests to stopped tasks until its next poll.
        traefik.swarm.lbswarm: 'true'
        traefik.http.routers.shop.rule: Host(`shop.test`)
        traefik.http.services.shop.loadbalancer.server.port: '8000'

  worker:
    <<: *app
    command: [python3.11, -c, 'import shop; shop.work()']
    depends_on:
      migrate: { condition: service_completed_successfully }

  migrate:
    <<: *app
    command: [python3.11, -c, 'import shop; shop.migrate()']
    depends_on:
      db: { condition: service_healthy }
    deploy:
      mode: replicated-job
      restart_policy: { condition: on-failure, max_attempts: 2 }

  db:
    image: shop-postgres
    environment:
      POSTGRES_USER: shop
      POSTGRES_DB: shop
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ['pgdata:/var/lib/postgresql/data']
    networks: [back]
    healthcheck:
      <<: *check
      test: [CMD, pg_isready, -q, -h, 127.0.0.1, -U, shop]

  redis:
    image: shop-redis
    command: [redis-server, --protected-mode, 'no']
    networks: [back]

networks:
  front:
  back:
volumes:
  pgdata:
secrets:
  db_password: { environment: DB_PASSWORD }
