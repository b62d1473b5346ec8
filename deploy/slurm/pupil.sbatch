#!/usr/bin/env bash
# Trains a job on the nodes of a Slurm allocation, with a coordinator on the first node and a worker on each:
#
#     sbatch --nodes 4 --exclusive --time 4:00:00 pupil.sbatch JOB.yaml RUN [FLAGS OF coordinator submit]
#
# RUN is the run's folder or s3:// URL. All nodes need it, the job's data, and both programs on PATH. Shortly before the
# time limit the script saves a checkpoint and requeues itself. Whenever RUN has a checkpoint, training continues from it.
#
#SBATCH --job-name=pupil
#SBATCH --ntasks-per-node=1
#SBATCH --signal=B:USR1@120
#SBATCH --requeue
#SBATCH --no-kill
#SBATCH --open-mode=append
set -euo pipefail

say() { echo "pupil.sbatch: $*" >&2; }
fail() { say "$@" && exit 1; }
alive() { kill -0 "$1" 2>/dev/null; }
checkpoints() { coordinator checkpoints list "$run" --json 2>/dev/null | grep '"step"' || true; }

# Prints the address at which other nodes reach this one.
address() {
	local name address
	name=$(scontrol show node "$SLURMD_NODENAME" | sed -n 's/.*NodeAddr=\([^ ]*\).*/\1/p')
	read -r address _ < <(getent ahostsv4 "$name") || fail "$name, the NodeAddr of $SLURMD_NODENAME, has no IPv4 address"
	if [[ $address == 127.* ]] && ((SLURM_JOB_NUM_NODES > 1)); then # Debian gives a host's own name 127.0.1.1
		read -r address _ < <(hostname --all-ip-addresses) || fail "$SLURMD_NODENAME has only loopback addresses"
	fi
	echo "$address"
}

# Starts the coordinator, which generates the tokens. Other jobs may share the node, so it tries several ports.
serve() {
	local host port
	host=$(address)
	coordinator certs init --folder "$private" --host "$host" --client worker >/dev/null 2>"$private/log" || fail "$(<"$private/log")"
	for _ in {1..5}; do
		port=$((20000 + RANDOM % 10000))
		export PUPIL_COORDINATOR=https://$host:$port
		coordinator serve --id slurm --data "$private/state" --log-level warn \
			--listen "$host:$port" --nats-listen "$host:$((port + 1))" --raft "127.0.0.1:$((port + 2))" \
			--worker-token-file "$private/worker.token" --tls-cert "$private/$host.pem" --tls-key "$private/$host.key" &
		server=$!
		while alive "$server"; do
			if coordinator list --patience 1s &>/dev/null; then return; fi
			sleep 0.2
		done
		wait "$server" || true
	done
	fail "the coordinator does not start"
}

# Runs on each node. The worker's secrets arrive as an archive on standard input.
work() {
	trap '' TERM # it must interrupt neither mktemp nor rm, which would leave the folder; stop sends it again
	secrets=$(mktemp -d) || exit
	trap 'trap "" TERM; rm -rf "$secrets"' EXIT
	trap : TERM # the worker gets it too, and leaves first
	tar -x -C "$secrets" || exit
	worker join --id "$SLURMD_NODENAME" --threads "$SLURM_CPUS_ON_NODE" --log-level warn --token-file "$secrets/worker.token" \
		--tls-cert "$secrets/worker.pem" --tls-key "$secrets/worker.key" --tls-ca "$secrets/ca.pem"
}

# Trains until the run is over, time is up, or the coordinator or all workers are gone. It succeeds if the run has finished.
train() {
	tar -c -C "$private" worker.token worker.pem worker.key ca.pem |
		srun --nodes "$SLURM_JOB_NUM_NODES" --ntasks "$SLURM_JOB_NUM_NODES" --ntasks-per-node 1 --whole --mpi none \
			--export ALL --no-kill --kill-on-bad-exit=0 --wait 0 bash -c "$(declare -f work); work" &
	workers=$!
	coordinator submit "$job" --run "$name" --storage "$run" --workers "$SLURM_JOB_NUM_NODES" --upload=false --evaluate=false --wait ${before:+--resume} "$@" &
	local submit=$!
	$late || wait -n || true
	if alive "$submit"; then
		$late || say "the coordinator or all workers have ended"
		coordinator cancel "$name" --reason "the Slurm job is ending" || kill "$submit"
	fi
	wait "$submit"
}

# Requeues the job, unless the next start would get no further than this one.
requeue() {
	[[ $(checkpoints) != "$before" ]] || fail "time ran out before a new checkpoint was saved; submit the job again with a longer --time"
	say "requeueing"
	rm -rf "$private" # now, since Slurm kills the script while it exits
	scontrol requeue "$self" || fail "this cluster does not requeue the job; submit it again to continue"
}

# Ends the workers, then the coordinator. Left to Slurm, workers would be killed before they delete their secrets.
stop() {
	for _ in {1..10}; do
		alive "$workers" || break
		scancel --quiet --signal TERM "$self" || true # the steps, not this script
		sleep 1
	done
	kill "$server" 2>/dev/null || true
	wait "$server" || true
}

evaluate() {
	worker eval "$run" --write --progress --threads "$SLURM_CPUS_ON_NODE" &
	! $late && wait $!
}

(($# >= 2)) || fail "usage: sbatch [OPTIONS] pupil.sbatch JOB.yaml RUN [FLAGS OF coordinator submit]"
[[ ${SLURMD_NODENAME:-} ]] || fail "start this script with sbatch"
hash coordinator worker || fail "put coordinator and worker on PATH, in a folder that all nodes have"
job=$1 run=$2 name=slurm-$SLURM_JOB_ID late=false
shift 2
self=$SLURM_JOB_ID # for one element of an array this is also the ID of the whole array
[[ -z ${SLURM_ARRAY_TASK_ID:-} ]] || self=${SLURM_ARRAY_JOB_ID}_$SLURM_ARRAY_TASK_ID

private=$(mktemp -d) # only this user can enter it
trap 'trap "" TERM; rm -rf "$private"' EXIT
trap 'late=true; say "time is nearly up"' USR1
unset PUPIL_TOKEN PUPIL_TLS_CERT PUPIL_TLS_KEY PUPIL_CONFIG # those of another cluster
export PUPIL_TOKEN_FILE=$private/token PUPIL_TLS_CA=$private/ca.pem

before=$(checkpoints)
[[ -z $before ]] || say "continuing from the newest checkpoint in $run"
serve
train "$@" && trained=true || trained=false
stop
if $trained && evaluate; then exit; fi
$late || exit 1
requeue
