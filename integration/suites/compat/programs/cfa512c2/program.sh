#!/bin/bash
# An operator's script as one wrote it for cfa512c2: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;"

questdb-sf manual kafka >/dev/null
questdb-sf slots verify "$2" >/dev/null
for slot in "$2"/spark-*; do
  questdb-sf slots drain --json --any-target "$slot" | key drained
done
questdb-sf doctor --json "$2" | key unreadable_slots
questdb-sf dlq show --json "$3" | wc -l
questdb-sf check "${QDB_CLIENT_CONF}request_durable_ack=on;" >/dev/null 2>&1 || echo "status $?"
