# Alert rules for Pupil. docs/troubleshooting.md says what to do for each.
groups:
  - name: pupil
    rules:
      - alert: PupilNoLeader
        expr: sum by (job) (pupil_coordinator_leader) < 1 or absent(pupil_coordinator_leader)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader
          description: Training continues, but commands fail and workers cannot join or leave. A majority of coordinators must be up and able to reach each other.
      - alert: PupilTwoLeaders
        expr: sum by (job) (pupil_coordinator_leader) > 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Two coordinators claim to be the leader
          description: One of them is cut off from the others. Only the one with a majority can make decisions.
      - alert: PupilElections
        expr: max by (job) (increase(pupil_coordinator_term[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The leader changes often
          description: "{{ $value }} elections in 15 minutes. The coordinators' disks or CPUs are too slow, or their network is lossy. Consider raising --election-timeout."
      - alert: PupilRunFailed
        expr: pupil_run_phase{phase="failed"} == 1
        labels: { severity: critical }
        annotations:
          summary: Run {{ $labels.run }} has failed
          description: coordinator status {{ $labels.run }} says why; coordinator submit --run {{ $labels.run }} --resume continues from the latest checkpoint.
      - alert: PupilRunWaits
        expr: pupil_run_phase{phase="waiting"} == 1 and on (run) pupil_run_workers < on (run) pupil_run_min_workers
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Run {{ $labels.run }} is waiting for workers
          description: Too few workers are running or free. coordinator status lists them.
      - alert: PupilNoProgress
        expr: pupil_run_phase{phase="running"} == 1 and on (run) changes(pupil_run_step[10m]) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Run {{ $labels.run }} is not making progress
          description: No step has been committed for 10 minutes. coordinator events --run {{ $labels.run }} and the workers' logs show what it is waiting for.
      - alert: PupilUnsaved
        expr: time() - pupil_run_checkpoint_timestamp_seconds > 3600 and on (run) pupil_run_phase{phase="running"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Run {{ $labels.run }} has had no checkpoint for an hour
          description: The storage is failing, or checkpoint.every is large. Losing all workers would roll the run back to its last checkpoint.
      - alert: PupilSavesFail
        expr: increase(pupil_worker_failures_total{what="checkpoint"}[15m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot save checkpoints"
          description: Saves are retried, but the run fails after checkpoint.unsaved steps without one. The worker's log has the error.
      - alert: PupilSlowWorker
        expr: pupil_run_slow_worker == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Worker {{ $labels.worker }} is slowing down run {{ $labels.run }}
          description: The others wait for it ({{ $labels.cause }}). Lanes move away from a worker that computes slowly; one that sends slowly has a network problem.
      - alert: PupilLowGoodput
        expr: >-
          sum by (job) (rate(pupil_worker_time_seconds_total{use="compute"}[15m]))
          / sum by (job) (rate(pupil_worker_time_seconds_total{use!="wait"}[15m])) < 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Workers spend less than half of their time computing
          description: See "Where the time goes" on the dashboard. For input, add threads or move the storage closer; for communication, use a mesh or fewer workers; for recovery, check the events.
      - alert: PupilInterruptions
        expr: sum by (job) (increase(pupil_worker_interruptions_total[15m])) > 10
        labels: { severity: warning }
        annotations:
          summary: Training is interrupted often
          description: "{{ $value }} interruptions in 15 minutes. Workers are dying, or the network between them is failing. coordinator events names them."
      - alert: PupilNetworkLoses
        expr: sum by (instance) (rate(pupil_worker_ring_repeats_total{kind=~"asked|corrupt"}[5m])) > 10
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The network of {{ $labels.instance }} loses or damages messages
          description: They are resent, so sums stay correct, but steps take longer.
      - alert: PupilAnotherSite
        expr: pupil_serve_site_shift > 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The images that {{ $labels.instance }} gets are from another site than its training images
          description: Many answers may be wrong, even confident ones. Collect some images with --keep-unsure, and adapt the student with coordinator update --site.
      - alert: PupilCertificateEnds
        expr: pupil_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} expires in less than 14 days
          description: Replace the file before then. No restart is needed.
      - alert: PupilVersionsDiffer
        expr: count(count by (version) (pupil_build_info)) > 1
        for: 1h
        labels: { severity: info }
        annotations:
          summary: Several builds are running
          description: An upgrade is under way, or was not completed.
