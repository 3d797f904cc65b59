#!/bin/bash
# An operator's script as one wrote it for fb678d5: program.sh ADDR SF_DIR DEAD_LETTERS. Never adapt it to a later release.
set -euo pipefail
key() { python -c 'import json, sys; print(json.dumps(json.load(sys.stdin)[sys.argv[1]]))' "$1"; }
export QDB_CLIENT_CONF="ws::addr=$1;sf_min_free_bytes=0;"

questdb-sf --version | cut -d ' ' -f 1
questdb-sf slots verify --json "$2" | key newer
questdb-sf slots drain --json --any-target "$2"/spark-* | key drained
questdb-sf check - store_fb678d5 >/dev/null
questdb-sf doctor --json "$2" | key unreadable_slots
questdb-sf dlq show --json "$3" | wc -l
questdb-sf dlq replay "$3" --to - >/dev/null || echo "status $?" # the tables do not exist
questdb-sf slots shw --json >"$2/../error.json" || echo "status $?"
key error <"$2/../error.json" | key code
