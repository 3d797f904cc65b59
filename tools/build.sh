#!/bin/bash
# Builds the jars, the local Maven repository and the wheel, then prints their paths as one JSON line.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

if find_gradle >/dev/null; then
  say "build: jars and build/m2"
  run_gradle -q "-Dmaven.repo.local=$REPO/build/m2" assemble publishToMavenLocal >&2
else
  say "build: jars"
  .venv/bin/python tools/jars/from_source.py jars >&2
fi
say "build: wheel"
exec .venv/bin/python tools/package.py
