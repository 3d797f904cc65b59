#!/bin/bash
# An operator's script as one wrote it for 82070a7: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
slot=$(echo "$2"/spark-*)

questdb-sf slots verify "$2" >/dev/null
questdb-sf slots show --json "$slot" | key verdict
questdb-sf slots repair --json "$slot" | key watermark
questdb-sf slots extract --json "$slot" "$2/../saved.jsonl" | key rows
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;"
questdb-sf slots drain --any-target "$slot" | tail -n 1 | key drained
questdb-sf doctor --json "$2" | key unacked_frames
frames=("$3"/*.qwp)
od -An -v -tx1 "${frames[0]}" | questdb-sf frame decode --json - | key flags
