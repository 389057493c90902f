# The stack that `npm start` deploys. `web` responds with the name of its task and the address of the client.
services:
  web:
    image: ${WEB_IMAGE:-skep/web:latest}
    hostname: '{{.Task.Name}}'
    environment:
      NODE_NAME: '{{.Node.Hostname}}'
    ports:
      - '${WEB_PORT:-8080}:8080'
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:8080/healthz']
      interval: 5s
      timeout: 3s
      retries: 3
    deploy:
      replicas: 3
      update_config:
        order: start-first
        parallelism: 1
  clock:
    image: ${SAMPLE_IMAGE:-skep/sample:latest}
    command: ['sh', '-c', 'trap exit TERM; while :; do date; sleep 1 & wait $$!; done']
