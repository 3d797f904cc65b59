#!/bin/bash
# An operator's script as one wrote it for 65f47a63: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;"

questdb-sf manual json >/dev/null
for slot in "$2"/spark-*; do
  questdb-sf slots drain --json --any-target "$slot" | key rows_dropped
done | uniq
questdb-sf doctor --json "$2" | key unacked_rows
mkdir none
questdb-sf dlq replay --json --time-precision truncate --to - none
questdb-sf dlq replay --time-precision round --to - "$3" >/dev/null 2>&1 || echo "status $?"
