#!/bin/bash
# An operator's script as one wrote it for f8596ca6: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;"

for slot in "$2"/spark-*; do
  questdb-sf slots drain --json --any-target "$slot" | key rows_dropped
done | uniq
questdb-sf sql --json - 'SELECT count() FROM long_sequence(3)' | key rows
questdb-sf sql - 'SELECT * FROM absent' 2>/dev/null || echo "status $?"
