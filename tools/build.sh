#!/bin/bash
# Builds the jars, the local Maven repository and the wheel, then prints their paths as one JSON line.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

say "build: jars and build/m2"
run_gradle -q "-Dmaven.repo.local=$REPO/build/m2" assemble publishToMavenLocal >&2
say "build: wheel"
exec .venv/bin/python tools/package.py
