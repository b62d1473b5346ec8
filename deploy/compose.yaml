# Pupil on one host: a coordinator and two workers.
#
#   docker compose -f deploy/compose.yaml up --build -d
#   docker compose -f deploy/compose.yaml cp coordinator:/var/lib/pupil/secrets/token token
#   bin/coordinator submit job.yaml --token-file token --wait
#
# For more workers: docker compose -f deploy/compose.yaml up -d --scale worker=4.
# Datasets, teachers and runs are in $PUPIL_SHARED (default: shared/ next to this file), which jobs see as /shared. User 65532 must
# be able to write to it. Only this host can reach the coordinator. The containers use a private network, without TLS.

name: pupil

x-pupil: &pupil
  restart: unless-stopped
  read_only: true
  user: "65532:65532"
  cap_drop: [ALL]
  security_opt: [no-new-privileges:true]
  tmpfs: [/tmp]
  networks: [pupil]

services:
  coordinator:
    <<: *pupil
    image: pupil/coordinator
    build: {context: .., dockerfile: deploy/Containerfile, target: coordinator}
    command:
      - serve
      - --id=a
      - --data=/var/lib/pupil/coordinator
      - --listen=0.0.0.0:7070
      - --raft=127.0.0.1:7071
      - --nats-advertise=coordinator:4222
      - --token-file=/var/lib/pupil/secrets/token
      - --worker-token-file=/var/lib/pupil/worker/token
      - --storage=/shared/runs
      - --insecure
    ports: ["127.0.0.1:7070:7070"]
    volumes:
      - secrets:/var/lib/pupil/secrets
      - worker:/var/lib/pupil/worker
      - state:/var/lib/pupil/coordinator
      - ${PUPIL_SHARED:-./shared}:/shared

  worker:
    <<: *pupil
    image: pupil/worker
    build: {context: .., dockerfile: deploy/Containerfile, target: worker}
    command:
      - join
      - --coordinator=http://coordinator:7070
      - --token-file=/var/lib/pupil/worker/token
      - --grace=60s
    environment: {PUPIL_CACHE_DIR: /tmp/blocks}
    depends_on: [coordinator]
    stop_grace_period: 75s # more than --grace
    scale: 2
    volumes:
      - worker:/var/lib/pupil/worker:ro # only the worker token
      - ${PUPIL_SHARED:-./shared}:/shared

networks:
  pupil: {}

volumes:
  secrets: {}
  worker: {}
  state: {}
