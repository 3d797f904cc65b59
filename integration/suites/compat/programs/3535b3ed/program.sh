#!/bin/bash
# An operator's script as one wrote it for 3535b3ed: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;sql_path=/exec;"

questdb-sf manual reading >/dev/null
for slot in "$2"/spark-*; do
  questdb-sf slots show --json "$slot" | key verdict
  questdb-sf slots drain --json --any-target --dead-letters --timestamp-unit us "$slot" | key drained
done
questdb-sf check - store_3535b3ed >/dev/null
questdb-sf doctor --json "$2" | key unreadable_slots
questdb-sf dlq show --json "$3" | wc -l
questdb-sf manual absent >/dev/null 2>&1 || echo "status $?"
