#!/bin/bash
# server.sh [OPTION...]
# Runs `questdb-sf server` on QUESTDB_ADDR (default localhost:9000), with its data in build/server.
# Options are passed to the server's jar; see --help.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

.venv/bin/python tools/package.py --jars 2>/dev/null || tools/build.sh >/dev/null
addr=${QUESTDB_ADDR:-localhost:9000}
exec .venv/bin/questdb-sf server --json --port "${addr##*:}" --dir build/server -- --host "${addr%:*}" "$@"
