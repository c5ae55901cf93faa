# The shell in which guide-runner.ts follows a page, and the helpers for a page's hidden blocks.

# eventually COMMAND...: repeats the command until it succeeds.
eventually() {
  local deadline=$((SECONDS + 120))
  until "$@"; do
    ((SECONDS < deadline)) || return
    sleep 0.2
  done
}

# wait_for TEXT FILE
wait_for() {
  eventually grep -qs -- "$1" "$2" || { cat "$2"; false; }
}

# spawn NAME COMMAND...: runs the command in the background, with NAME.log and NAME.pid.
spawn() {
  local name=$1
  shift
  : >"$name.log"
  (set -m; "$@" </dev/null >"$name.log" 2>&1 & echo $! >"$name.pid")
}

# ready NAME...: waits until these spawned members serve clients.
ready() {
  local name
  for name; do wait_for "ready to serve client requests" "$name.log" || return; done
}

# kill_member NAME [SIGNAL]: ends what was spawned, and waits until it is gone.
kill_member() {
  local group=-$(<"$1.pid")
  kill -s "${2:-KILL}" -- "$group" && eventually eval "! kill -0 -- $group 2>/dev/null"
}

# start_member [FLAG...]: m1 on the default ports.
start_member() {
  spawn m1 etcd --name m1 "$@" && ready m1
}

# start_cluster SIZE [FLAG...]: m1 on 10.0.0.1, m2 on 10.0.0.2, and so on.
start_cluster() {
  local size=$1 i
  shift
  for i in $(seq "$size"); do
    spawn "m$i" etcd --name "m$i" --election-timeout 3000 \
      --{listen,advertise}-client-urls="http://10.0.0.$i:2379" \
      --{listen,initial-advertise}-peer-urls="http://10.0.0.$i:2380" \
      --initial-cluster "$(seq "$size" | sed 's|.*|m&=http://10.0.0.&:2380|' | paste -sd,)" "$@"
  done
  export ETCDCTL_ENDPOINTS=$(seq -s, -f 'http://10.0.0.%g:2379' "$size")
  ready $(seq -f m%g "$size")
}

if ((EUID == 0)); then sudo() { "$@"; }; fi
# The defaults are too short for an overloaded machine.
export ETCDCTL_COMMAND_TIMEOUT=30s ETCDCTL_DIAL_TIMEOUT=30s
stty cols 80 rows 24 -onlcr
set -o pipefail -o errtrace
trap 'step_status=$?' ERR
while IFS= read -r -d '' -u 3 step_script; do
  step_status=0
  eval "$step_script" 3<&-
  printf '␞%d␞' "$step_status"
done
