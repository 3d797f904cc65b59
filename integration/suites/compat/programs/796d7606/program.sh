#!/bin/bash
# An operator's script as one wrote it for 796d7606: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;"

questdb-sf manual rerunning >/dev/null
for slot in "$2"/spark-*; do
  questdb-sf slots drain --json --any-target "$slot" | key drained
done | uniq
questdb-sf doctor --json "$2" | key unacked_rows
questdb-sf dlq list --json "$3" | python -c 'import json, sys; print(*(one["kind"] for one in json.load(sys.stdin)))'
questdb-sf check "${QDB_CLIENT_CONF}request_durable_ack=local,replicated;" >/dev/null 2>&1 || echo "status $?"
