#!/bin/bash
# bench.sh [OPTIONS]
# Builds what the benchmark needs, and runs it. --help lists the options.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

say "bench: jars"
run_gradle -q fatJar :questdb-sf-bench:contenders >&2
.venv/bin/python tools/package.py --jars >/dev/null
export XDG_CACHE_HOME=$REPO/build/cache
exec .venv/bin/python -m integration.bench.run "$@"
